"""Rows whose caller isn't known still connect their systems, and no page guesses who depends on whom."""

import csv

import pytest
from django.urls import reverse

from registry.authoring import integrations
from tests.console.browsing import sign_in, text
from tests.console.document.blocks import parse
from tests.inventory.sheet import import_sheet

HEADER = "ID,Source,Target,Protocol,Topic,Status\n"
pytestmark = pytest.mark.long("importing")
SHEET = HEADER + "one,Shop,Bank,REST,,Live\ntwo,Bank,Shop,REST,,Live\nthree,Shop,Tax,,rates,Live"


@pytest.fixture
def browser(catalog, ann):
    import_sheet(SHEET.encode(), ann)
    return sign_in(ann)


@pytest.mark.parametrize(("query", "others"), [({}, ["bank", "tax"]), ({"system": "bank"}, ["bank"])])
def test_the_map_has_one_plain_line_for_each_pair(browser, query, others):
    page = parse(browser.get("/landscape/", query).content)
    lines = page.select("[data-line].is-undirected")
    assert [{line["data-from"], line["data-to"]} for line in lines] == [{"shop", other} for other in others]
    assert not page.select(".is-call[data-line], .is-undirected .map-arrow")
    assert lines[0].title.text == "Bank exchanges with Shop: Unsigned"
    assert "Direction not known" in page.select(".legend")[0].text and "Not drawn" not in page.text


def test_nobody_is_said_to_depend_on_the_other(browser):
    for slug in ("bank", "shop"):
        view = browser.get("/landscape/", {"system": slug}).context["map_view"]
        assert view.dependents == view.dependencies == ()
        assert "don't say for certain" in text(browser.get(f"/systems/{slug}/down/"))


def test_the_page_of_a_system_names_the_other(browser):
    page = text(browser.get("/systems/bank/"))
    assert "Used by Not known" in page and "Depends on Not known" in page
    assert "Shares an integration with Shop" in page and "Bank exchanges with Shop" in page


def test_the_list_and_its_csv_name_both(browser):
    assert "Shop exchanges with Tax" in text(browser.get("/integrations/"))
    export = browser.get(reverse("integrations-export", args=["csv"]), {"spreadsheet": "1"})
    rows = csv.DictReader(export.getvalue().decode().splitlines())
    assert {row["Systems"] for row in rows} == {"Bank exchanges with Shop", "Shop exchanges with Tax"}


def test_three_systems_are_named_but_not_paired(catalog, ann):
    import_sheet(f"{HEADER}one,Shop; Tax,Bank,REST,,Live".encode(), ann)
    browser = sign_in(ann)
    page = browser.get("/landscape/")
    assert not parse(page.content).select("[data-line]")
    assert "Not drawn, because it isn't stated which systems are connected: Shop to Bank" in text(page)
    assert "Shares an integration with Shop and Tax" in text(browser.get("/systems/bank/"))
    assert "Bank, Shop and Tax" in text(browser.get("/integrations/"))


def test_a_contract_replaces_the_plain_line(catalog, ann):
    contract = {"name": "pay", "protocol": "rest", "consumer": "shop", "provider": "bank"}
    document = {"parties": [{"system": "shop"}, {"system": "bank"}], "contracts": [contract]}
    integrations.create(name="One", slug="one", document=document, by=ann)
    browser = sign_in(ann)
    for path in ("/landscape/", "/systems/bank/", "/integrations/"):
        page = text(browser.get(path))
        assert "shop calls bank" in page and "exchanges with" not in page and "Shares an" not in page
