"""A sheet and its pages are chosen together, and become an inventory without a signature."""

import io
import zipfile

import pytest
from django.core.files.uploadedfile import SimpleUploadedFile

from registry.importers.reading import archives
from registry.models import Integration, SignOff
from tests.console.browsing import form, sign_in, text
from tests.console.visitors import Visitor
from tests.inventory.sheet import SYSTEMS, build_rows, find_dependents, format_sheet, import_sheet, load_documents

pytestmark = pytest.mark.usefixtures("catalog")
SHEET = b"Ref,Consumer,Provider,Protocol,Status\nIF-1,Shop,Ledger,REST,Live\nIF-2,Shop,Stock,Kafka,Live\n"


def write_page(slug):
    return f"# {slug.upper()}\n\nRemarks on {slug}."


def zip_pages(slugs):
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w") as archive:
        for slug in slugs:
            archive.writestr(f"wiki/{slug}.md", write_page(slug))
    return SimpleUploadedFile("wiki.zip", content.getvalue())


@pytest.mark.long("importing")
def test_thirty_rows_and_ten_pages_are_an_inventory_in_five_screens(ann):
    rows = build_rows(0)
    described = [row.slug for row in rows[:10]]
    visitor = Visitor(ann, [])
    visitor.open("/")
    visitor.press(
        "Preview import", {"file": [SimpleUploadedFile("list.csv", format_sheet(rows)), zip_pages(described)]}
    )
    visitor.press("Create 30 drafts", form(visitor.page, "assignments"))
    visitor.press("Import the documents", form(visitor.page, "documents"))
    assert "10 filled drafts from wiki.zip" in text(visitor.page) and "See the map" in text(visitor.page)
    visitor.follow("See each team's progress")
    assert len(visitor.screens) == 5
    assert f"0 of {sum(row.runs for row in rows)} running" in text(visitor.page)
    documents = load_documents()
    assert len(documents) == 30 and not SignOff.objects.exists()
    assert sorted(slug for slug in documents if f"Remarks on {slug}." in str(documents[slug])) == described
    for system in SYSTEMS:
        hits = visitor.browser.get(f"/systems/{system}/down/").context["hits"]
        assert {hit.system for hit in hits} == find_dependents(rows, system)[1]


@pytest.mark.long("importing")
@pytest.mark.parametrize("url", ["/landscape/import/", "/integrations/new/"])
def test_one_page_follows_its_sheet_also_if_no_row_is_new(ann, url):
    import_sheet(SHEET, ann)
    files = [SimpleUploadedFile("list.csv", SHEET), SimpleUploadedFile("a.md", write_page("if-1").encode())]
    visitor = Visitor(ann, [])
    visitor.send({"file": files}, url)
    visitor.follow("Skip to the pages")
    visitor.press("Import the documents", form(visitor.page, "documents"))
    assert "Remarks on if-1." in str(load_documents()["if-1"])


@pytest.mark.parametrize("url", ["/integrations/", "/integrations/if-2/design/", "/systems/stock/", "/landscape/"])
def test_events_without_a_topic_are_no_call(ann, url):
    import_sheet(SHEET, ann)
    page = sign_in(ann).get(url).text
    assert "Stock sends to Shop" in page and "Shop uses Stock" not in page


@pytest.mark.parametrize(("answers", "slugs"), [({}, {"if-1"}), ({"status:decommissioned": "no"}, {"if-1", "if-2"})])
def test_a_row_that_has_ended_is_no_plan(ann, answers, slugs):
    plan = import_sheet(SHEET.replace(b"Kafka,Live", b"Kafka,Decommissioned"), ann, answers)
    assert set(load_documents()) == slugs and ("stock" in plan.contents.systems) == ("if-2" in slugs)
    losses = [left_out.text for left_out in plan.left_out]
    assert losses == ([] if answers else ["Not created: 1 row with the status “Decommissioned”."])


@pytest.mark.long("importing")
def test_a_later_sheet_unmarks_what_has_ended_and_names_what_it_lacks(ann):
    import_sheet(SHEET, ann)
    later = SHEET.partition(b"IF-2")[0].replace(b"Live", b"Retired")
    import_sheet(later, ann)
    assert Integration.objects.get(slug="if-1").is_marked_running
    plan = import_sheet(later, ann, corrects=True)
    stages = {integration.slug: integration.stage for integration in Integration.objects.with_stage()}
    assert stages == {"if-1": "planned", "if-2": "unsigned"}
    assert plan.notes == ["Not in this file, and left as they are: 1 integration (Shop to Stock)."]
    import_sheet(SHEET, ann, corrects=True)
    assert Integration.objects.with_stage().get(slug="if-1").stage == "unsigned"


def test_pages_in_the_folder_of_a_sheet_are_not_dropped_silently(ann):
    plan = import_sheet(archives.pack([("all/list.csv", SHEET), ("all/a.md", b"# IF-1")]), ann)
    assert [note for note in plan.notes if note.startswith("Pages aren't read") and "a.md" in note]


def test_a_sheet_retires_nothing_that_is_signed(approved, ann):
    sheet = f"ID,Consumer,Provider,Status\n{approved.slug},Order Service,Payment Service,Retired\n"
    assert import_sheet(sheet.encode(), ann, corrects=True).new_marks == []
    assert Integration.objects.get().state == "active"


@pytest.mark.long("importing")
def test_a_second_team_of_a_system_stays_a_note_and_teamless_providers_are_counted(ann):
    rows = ["ID,Consumer,Provider,Provider team,Status", "A-1,Shop,Hub,Checkout,Live", "A-2,Till,Hub,Payments,Live"]
    import_sheet("\n".join([*rows, "A-3,Shop,Ledger,,Live"]).encode(), ann)
    assert ["Provider team: Payments" in str(load_documents()[slug]) for slug in ("a-1", "a-2")] == [False, True]
    visitor = Visitor(ann, [])
    visitor.open("/teams/")
    visitor.follow("1 integration has none")
    assert [row.slug for row in visitor.page.context["page"].rows] == ["a-3"]


@pytest.mark.long("importing")
def test_what_runs_in_production_is_no_plan_in_staging(ann):
    import_sheet(SHEET, ann)
    words = text(sign_in(ann).get("/systems/ledger/down/?environment=staging"))
    assert "1 use is not known to run in staging" in words and "runs unsigned in production" in words
    assert "planned" not in words.lower()


def test_data_flows_count_what_runs_unsigned(ann):
    import_sheet(SHEET, ann)
    browser = sign_in(ann)
    assert "1 integration has unclassified data" in text(browser.get("/data-flows/"))
    assert "0.1 Unsigned" in text(browser.get("/data-flows/?classification=unclassified"))
    export = browser.get("/data-flows/export.json")
    assert '"status": "unsigned"' in b"".join(export).decode()


@pytest.mark.long("importing")
@pytest.mark.parametrize("pasted", ["", "# Keys\n\nGET /keys/{id}\n"])
def test_a_new_integration_is_ticked_as_running(ann, pasted):
    visitor = Visitor(ann, [])
    fields = {"start": "rest", "consumer": "order-service", "provider": "payment-service", "is_running": "on"}
    visitor.send(fields | {"text": pasted, "format": "markdown" if pasted else ""}, "/integrations/new/")
    if pasted:
        visitor.press("Create", form(visitor.page))
    assert Integration.objects.with_stage().get().stage == "unsigned"
