"""A new user creates an integration from a file and submits it, in a real browser."""

import re
from collections.abc import Callable
from pathlib import Path

import pytest
from playwright.sync_api import Page, expect

from registry.models import Organisation
from tests.console.importing.imported import get_current_draft
from tests.e2e.conftest import NARROW
from tests.e2e.writing import Author
from tests.registry.importers.corpus import LARGE_API, PUBLIC, SAMPLES_DIR, if_public, sample

pytestmark = [pytest.mark.browser, pytest.mark.long("browser")]
Visit = Callable[..., Page]
Picture = Callable[[Page, str], None]
Violations = Callable[[Page], list[str]]


def upload_file(page: Page, path: Path, start: str = "/") -> None:
    """Upload a file, starting at the home page or a draft, and wait for its preview."""
    page.goto(start)
    if start != "/":
        page.locator(".page-head summary", has_text="More").click()
    page.get_by_role("link", name="New integration" if start == "/" else "Import a file").click()
    page.get_by_label("Choose files").set_input_files(path)
    page.get_by_role("button", name="Preview import").click()
    expect(page.get_by_role("heading", name=re.compile(path.name))).to_be_visible()


def wait_for_preview(page: Page) -> None:
    """Wait until the preview is updated."""
    page.wait_for_load_state("networkidle")


def test_asyncapi_file_reaches_submission_in_three_forms(
    visit: Visit, picture: Picture, violations: Violations
) -> None:
    """Only the file, the answers to the questions and a change note are required."""
    Organisation.objects.update(requires_completeness=False, requires_details=False)
    page = visit("ann")
    upload_file(page, SAMPLES_DIR / "van-positions.asyncapi3.yaml")
    picture(page, "import-preview")
    assert violations(page) == []
    expect(page.get_by_role("combobox", name="Provider", exact=True)).to_have_value("van-tracker")
    page.get_by_label("Name", exact=True).fill("App to vans")
    page.get_by_role("combobox", name="Consumer", exact=True).fill("customer-app")
    page.get_by_label("Criticality").select_option("medium")
    page.get_by_label("Which envelope").select_option("none")
    page.get_by_text("Optional details").click()
    page.get_by_label("What is the impact of an outage?").fill("Customers see no van on the map, and call.")
    page.get_by_label("How long may an outage last?").select_option("PT4H")
    page.get_by_label("How much data may be lost?").select_option("PT15M")
    page.get_by_label("How much data may be lost?").blur()
    expect(page.locator("#missing")).to_have_count(0)
    picture(page, "import-answered")
    page.get_by_role("button", name="Create the draft").click()

    expect(page).to_have_url(re.compile("/integrations/app-to-vans/design/$"))
    page.locator("#draft-bar").get_by_role("link", name="Submit…").click()
    expect(page.get_by_label("What changed, and why")).to_be_visible()
    expect(page.locator("#errors, #warnings")).to_have_count(0)
    page.get_by_label("What changed, and why").fill("First version, from the tracker's own description.")
    page.get_by_role("button", name="Submit, and sign later").click()
    expect(page).to_have_url(re.compile("/integrations/app-to-vans/review/"))
    expect(page.get_by_text("van.ARRIVED").first).to_be_attached()


@pytest.mark.parametrize(
    "path",
    [SAMPLES_DIR / "lockers.asyncapi.yaml", *if_public(Path(PUBLIC or "", "asyncapi3-streetlights-kafka.yml"))],
    ids=lambda path: path.name,
)
def test_a_sparse_file_asks_only_for_what_it_does_not_say(visit: Visit, picture: Picture, path: Path) -> None:
    """The file has no partitions, retention or dead letters. Once they are entered, it can be submitted."""
    Organisation.objects.update(requires_completeness=True)
    page = visit("ann")
    upload_file(page, path)
    expect(page.locator(".new-system")).to_contain_text("is new")
    page.get_by_role("combobox", name="Provider", exact=True).fill("van-tracker")
    page.get_by_role("combobox", name="Consumer", exact=True).fill("delivery-planner")
    page.get_by_label("Criticality").select_option("high")
    page.get_by_label("Which envelope").select_option("none")
    page.get_by_text("Optional details").click()
    page.get_by_label("What is the impact of an outage?").fill("Streets stay dark.")
    page.get_by_label("How long may an outage last?").select_option("PT1H")
    page.get_by_label("How much data may be lost?").select_option("PT15M")
    page.get_by_label("How much data may be lost?").blur()
    expect(page.locator(".new-system")).to_have_count(0)
    page.get_by_role("button", name="Create the draft").click()

    expect(page.get_by_text("Before you submit it, fix what its margin shows.")).to_be_visible()
    expect(page.locator("[name='topics.0.partitions']")).to_be_focused()
    picture(page, "import-first-missing")
    author = Author(page)
    for number in range(4):
        author.fill(f"topics.{number}", partitions="6", retention="7 days", dead_letter="lockers.dead")
        author.write(f"topics.{number}.consumer_groups", "planners")
    author.insert_usual("ordering", "deduplication", "testing.scenarios", "monitoring.metrics")
    author.fill("monitoring.metrics", **{"1.threshold": "5", "3.threshold": "1000"})
    author.write("deduplication.window", "30 days")
    author.fill("monitoring.alert_routes.0", condition="Any alert", channel="email", target="vans@example.com")
    author.finish()
    page.locator("#draft-bar").get_by_role("link", name="Submit…").click()
    expect(page.get_by_role("dialog")).to_be_visible()
    expect(page.locator("#submit .is-error p")).to_have_text([])
    for reason in page.locator("textarea[name^='why:']").all():
        reason.fill("To be agreed before the first release.")
    page.get_by_label("What changed, and why").fill("First version, from the public description.")
    page.get_by_role("button", name="Submit, and sign later").click()
    expect(page).to_have_url(re.compile("/review/"))


def test_operations_are_chosen_on_the_first_screen(visit: Visit, violations: Violations, tmp_path: Path) -> None:
    (tmp_path / LARGE_API).write_text(sample(LARGE_API))
    page = visit("ann")
    page.set_viewport_size({"width": 1366, "height": 768})
    upload_file(page, tmp_path / LARGE_API)
    chooser = page.get_by_role("region", name="Which operations")
    expect(chooser).to_be_in_viewport(ratio=1)
    page.get_by_label("All of Audit").check()
    page.get_by_label("Filter the operations").fill("analytics /7")
    expect(chooser.locator("label:visible")).to_have_count(1)
    page.get_by_label("All of Analytics").click()
    expect(chooser.locator("header")).to_contain_text("6 of 604")
    expect(page.get_by_text("Taken from the file")).to_be_visible()
    assert violations(page) == []
    page.get_by_role("button", name="Create the draft").click()
    page.wait_for_url("**/design/**")
    assert len(get_current_draft("large").record.contracts[0].operations) == 6


def test_source_view_explains_each_imported_line(visit: Visit, picture: Picture, violations: Violations) -> None:
    page = visit("ann")
    upload_file(page, SAMPLES_DIR / "orders.openapi.yaml")
    page.get_by_text("Taken from the file").click()
    page.locator(".ledger summary", has_text="Contracts").click()
    page.get_by_role("combobox", name="Consumer", exact=True).fill("customer-app")
    page.get_by_role("combobox", name="Consumer", exact=True).blur()
    expect(page.get_by_text("customer-app", exact=False).first).to_be_attached()
    wait_for_preview(page)
    page.get_by_role("link", name="line 32").click()
    expect(page.locator("tr.is-meant")).to_contain_text("A row of the error table.")
    picture(page, "import-source")
    assert violations(page) == []


def test_pasted_text_is_imported_without_javascript(visit: Visit) -> None:
    page = visit("ann", java_script_enabled=False)
    page.goto("/integrations/new/")
    page.get_by_text("Paste text", exact=True).click()
    page.get_by_label("Pasted text").fill("openapi: 3.1.0\npaths: *x")
    page.get_by_role("button", name="Preview import").click()
    expect(
        page.locator("#bring-problem").get_by_text(
            "line 2, column 8: *x refers to an anchor (&) that is not defined before it"
        )
    ).to_be_visible()
    page.get_by_label("Pasted text").fill((SAMPLES_DIR / "orders.openapi.yaml").read_text())
    page.get_by_role("button", name="Preview import").click()
    page.get_by_role("combobox", name="Consumer", exact=True).fill("customer-app")
    page.get_by_role("button", name="Update preview").click()
    expect(page.get_by_role("combobox", name="Consumer", exact=True)).to_have_value("customer-app")
    page.get_by_label("Name", exact=True).fill("App to orders")
    page.get_by_role("button", name="Create the draft").click()
    expect(page.get_by_text("Draft 0.1 of App to orders was created from pasted text.")).to_be_visible()


def test_file_is_imported_into_a_draft_field_by_field(visit: Visit, picture: Picture, violations: Violations) -> None:
    page = visit("ann")
    upload_file(page, SAMPLES_DIR / "orders.openapi.yaml", "/integrations/delivery-slots/design/")
    picture(page, "import-into-draft")
    assert violations(page) == []
    purpose = page.get_by_role("group", name="Overview › Purpose")
    purpose.get_by_label("Use the file's").check()
    wait_for_preview(page)
    expect(purpose.get_by_label("Use the file's")).to_be_checked()
    page.get_by_role("button", name="Add to draft").click()
    expect(
        page.get_by_text(re.compile(re.escape("changes from orders.openapi.yaml are in the draft.")))
    ).to_be_visible()
    expect(page.locator("[data-address='overview.purpose']")).to_contain_text("Place and read orders.")


@pytest.mark.parametrize("theme", ["light", "dark"])
def test_import_pages_fit_a_narrow_window(visit: Visit, picture: Picture, violations: Violations, theme: str) -> None:
    page = visit("ann", color_scheme=theme)
    page.set_viewport_size(NARROW)  # type: ignore[arg-type]
    page.goto("/integrations/new/")
    for name in ("new", "preview"):
        picture(page, f"import-{name}-narrow-{theme}")
        assert violations(page) == []
        assert not page.evaluate("document.documentElement.scrollWidth > document.documentElement.clientWidth"), name
        if name == "new":
            page.get_by_label("Choose files").set_input_files(SAMPLES_DIR / "van-positions.asyncapi3.yaml")
            page.get_by_role("button", name="Preview import").click()
            page.get_by_role("region", name="Questions").wait_for()


def test_a_file_replaces_only_the_preselected_protocol(visit: Visit) -> None:
    page = visit("ann")
    for is_clicked in (False, True):
        page.goto("/integrations/new/")
        if is_clicked:
            page.get_by_label("REST", exact=True).click()
        page.get_by_label("Choose files").set_input_files(SAMPLES_DIR / "stock.proto")
        expect(page.get_by_label("REST", exact=True)).to_be_checked(checked=is_clicked)
    page.get_by_role("button", name="Preview import").click()
    expect(page.locator("#outcome")).to_contain_text("You chose “REST”, but the file describes: gRPC.")
