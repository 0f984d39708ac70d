"""The list of integrations says how much is signed, has one filter for that, and exports what it shows."""

import csv
import io

import pytest

from console.authoring import integrations as list_page
from console.lists.listings import INTEGRATIONS, STATUSES
from registry.authoring import integrations, labels
from registry.models import Integration
from tests.console.browsing import sign_in
from tests.console.document.blocks import parse

LIST = "/integrations/"


@pytest.fixture
def browser(approved, ann):
    """One integration is signed. Two others run and one is planned, all three without a team."""
    for name in ("Old feed", "Old report", "Idea"):
        integrations.create(name=name, slug=name.lower().replace(" ", "-"), by=ann)
    Integration.objects.filter(name__startswith="Old").update(is_marked_running=True)
    return sign_in(ann)


def read_words(element):
    return " ".join(element.get_text().split())


def list_names(page):
    return [read_words(cell) for cell in page.select("tbody th")]


def test_the_bar_counts_the_results_and_its_links_keep_the_filters(browser):
    bar = parse(browser.get(LIST).content).select_one(".progress")
    assert read_words(bar) == "1 of 3 running integrations are signed Signed 1 Unsigned 2 Not running 1"
    bar = parse(browser.get(LIST, {"q": "feed"}).content).select_one(".progress")
    assert read_words(bar) == "0 of 1 running integrations are signed Unsigned 1"
    assert list_names(parse(browser.get(bar.a["href"]).content)) == ["Old feed"]


def test_more_results_than_are_counted_get_no_bar(browser, monkeypatch):
    monkeypatch.setattr(list_page, "MAX_COUNT", 3)
    page = parse(browser.get(LIST).content)
    assert not page.select(".progress") and page.select(".tally-line a[href='/teams/']")


@pytest.mark.long("authoring")
def test_each_status_finds_what_its_older_parameter_does_and_shows_as_chosen(browser):
    counts = []
    for status in STATUSES:
        name, value = status.split(":")
        page = parse(browser.get(LIST, {name: value}).content)
        assert list_names(parse(browser.get(LIST, {"status": status}).content)) == list_names(page)
        assert page.select_one("#filter-status [selected]")["value"] == status
        assert not page.select(f".list-bar [role=search] [name={name}]"), "another choice would have to match it too"
        counts.append(len(list_names(page)))
    assert counts == [3, 0, 1, 0, 2, 1, 3, 0, 0, 0]


def test_a_saved_filter_that_the_menu_lacks_stays(browser):
    page = parse(browser.get(LIST, {"state": "active", "stage": "signed"}).content)
    assert list_names(page) == ["Orders to payments"]
    assert page.select_one("[role=search] [type=hidden][name=state]")["value"] == "active"


def test_the_csv_for_spreadsheets_has_the_words_of_the_list(browser, approved, ann, cora):
    labels.set_owner([approved.pk], cora, by=ann)
    labels.tag([approved.pk], ["pci"], by=ann)
    query = {"q": "payments", "columns": ",".join(column.name for column in INTEGRATIONS.columns)}
    page = parse(browser.get(LIST, query).content)
    file = browser.get("/lists/integrations/export.csv", query | {"spreadsheet": 1}).getvalue().decode("utf-8-sig")
    [row] = csv.DictReader(io.StringIO(file))
    shown = dict(zip(row, map(read_words, page.select("tbody tr > :not(.choose)")), strict=True))
    assert list(row) == [read_words(head) for head in page.select("thead th")]
    day = str(approved.created_at.date())
    written_otherwise = {"Created": day, "Changed": day, "Version": "v1.0", "Findings": "0"}
    assert row.pop("Systems").replace("(", "").replace(")", "").replace(";", "") == shown.pop("Systems")
    assert row == shown | written_otherwise
