"""Several documents become several drafts."""

import json

import pytest
from bs4 import BeautifulSoup

from registry.authoring import integrations
from registry.background import acting
from registry.catalog import entries
from registry.design.writing.essentials import Essentials
from registry.importers.reading import archives
from registry.importing import document_batches, document_drafts, runs
from registry.models import Integration, Organisation, Review, SignOff, System, Team, Upload
from registry.support.errors import NotAllowed
from tests.background import finish_imports
from tests.change_sets import steps
from tests.change_sets.chosen_drafts import choose
from tests.console.browsing import form, sign_in, text
from tests.console.importing.document_table import press, upload
from tests.console.importing.wiki_pages import answer_systems, write_page
from tests.queries import QueryLimit

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("catalog")]
API = (
    "api.json",
    json.dumps({"openapi": "3.1.0", "info": {"title": "Pets"}, "paths": {"/pets": {"get": {}}}}).encode(),
)
PIXEL = bytes.fromhex(
    "89504e470d0a1a0a0000000d49484452000000010000000108060000001f15c489"
    "0000000d49444154789c6360000002000001e221bc330000000049454e44ae426082"
)


def write_prose(title):
    return f"# {title}\n\nSome words about {title}.\n".encode()


def read_rows(page):
    rows = BeautifulSoup(page.content, "lxml").select(".set-documents tbody tr")
    return {row.select("th")[0].text.strip(): " ".join(row.select("td")[0].text.split()) for row in rows}


def load_record(name):
    return Integration.objects.get(name=name).revisions.latest("number").record


def test_the_table_has_only_what_the_documents_state(ann):
    page = upload(sign_in(ann), *map(write_page, range(3)))
    fields = form(page, "documents")
    assert [fields[f"name-{number}"] for number in range(3)] == ["Interface 000", "Interface 001", "Interface 002"]
    assert (fields["consumer-0"], fields["provider-0"]) == ("Web Shop", "Warehouse")
    assert {fields[name] for name in ("consumer-2", "provider-2", "protocol-2", "protocol-all", "criticality-all")} == {
        ""
    }
    assert not {"protocol-0", "criticality-0"} & fields.keys()
    assert "when Billing first had to talk to CRM" in read_rows(page)["page-002.md"]
    assert not Integration.objects.exists()


def test_one_button_creates_the_drafts_and_lists_only_them(ann, integration):
    browser = sign_in(ann)
    page = upload(browser, *map(write_page, range(3)))
    typed = {"team": "Checkout", "protocol-all": "grpc", "criticality-all": "low", "criticality-2": "medium"}
    listed = press(browser, page, **answer_systems(form(page, "documents")), **typed, **{"external-billing": "on"})
    assert "3 new drafts from 3 files" in text(listed)
    assert [row.name for row in listed.context["page"].rows] == ["Interface 000", "Interface 001", "Interface 002"]
    records = [load_record(f"Interface 00{number}") for number in range(3)]
    assert [record.overview.criticality for record in records] == ["high", "low", "medium"]
    assert [record.contracts[0].protocol for record in records] == ["rest", "grpc", "grpc"]
    assert [(party.system, party.team) for party in records[2].parties] == [("billing", None), ("crm", "checkout")]
    assert System.objects.get(slug="billing").is_external


@pytest.mark.long("importing")
def test_values_that_need_a_decision_stay_text(ann):
    browser = sign_in(ann)
    page = upload(browser, write_page(0), write_page(2))
    assert "should lower it again.” page-000.md: Despite these words, 1 setting" in read_rows(page)["page-000.md"]
    assert "In 1 document, nearby words may limit settings" in text(page)
    listed = press(browser, page, team="Checkout")
    assert "1 setting stayed text, which services don't follow: Interface 000 (1)." in text(listed)
    assert "1 URL stayed text, because the environment isn't known: Interface 000 (1)." in text(listed)
    record, prose = load_record("Interface 000"), load_record("Interface 002")
    notes = " ".join(note.text or "" for note in record.notes)
    assert (record.contracts[0].policy.timeouts.read_ms, record.contracts[0].base_urls) == (None, ())
    for words in ("60 s", "during the migration", "https://things0.example.com", "the document names logistics"):
        assert words in notes
    assert (prose.contracts, prose.overview.criticality) == ((), None)
    assert "POST /things" in prose.notes[0].text


@pytest.mark.long("importing")
def test_one_button_ticks_the_settings_of_all_documents_and_each_can_differ(ann):
    browser = sign_in(ann)
    page = upload(browser, write_page(0), write_page(3), write_page(6))
    assert not any(name.startswith("settings-") for name in form(page, "documents"))
    ticked = press(browser, page, "tick-settings", **{"name-1": "Kept"})
    assert not Integration.objects.exists() and "nearby words" not in text(ticked)
    press(browser, ticked, team="Checkout", **{"settings-2": None})
    records = map(load_record, ("Interface 000", "Kept", "Interface 006"))
    assert [record.contracts[0].policy.timeouts.read_ms for record in records] == [60_000, 60_000, None]


@pytest.mark.long("importing")
@pytest.mark.parametrize("is_alone", [True, False])
def test_the_change_set_repeats_what_stayed_text(ann, zoe, is_alone):
    Organisation.objects.update_or_create(pk=1, defaults={"requires_completeness": False, "requires_details": False})
    name, content = write_page(0)
    content = content.replace(b"Web Shop | Shop", b"Order Service | Checkout")
    content = content.replace(b"Warehouse | Logistics", b"Payment Service | Payments")
    content = content.replace(b"https://things0.example.com", b"")
    browser = sign_in(ann)
    if is_alone:
        browser.post(upload(browser, (name, content)).request["PATH_INFO"], {"create": "1", "name": "Interface 000"})
    else:
        press(browser, upload(browser, (name, content), write_page(2)))
    sentence = "1 setting stayed text, which services don't follow: “Read timeout: 60 s”."
    preview = choose(ann, "interface-000")
    assert sentence in text(preview)
    steps.send_preview(ann, **{name: "As it runs" for name in form(preview, "preview") if name.startswith("why-")})
    assert sentence in text(steps.open_page(zoe))


@pytest.mark.long("importing")
def test_a_system_that_was_typed_in_the_first_form_is_used(ann):
    browser = sign_in(ann)
    page = upload(browser, write_page(0), write_page(3), consumer="Portal")
    assert (form(page, "documents")["consumer-1"], form(page, "documents")["provider-0"]) == ("Portal", "Warehouse")
    press(browser, page, team="Checkout")
    record = load_record("Interface 000")
    assert (record.parties[0].system, record.contracts[0].consumer) == ("portal", "portal")
    assert "As the consumer, the document names Web Shop." in record.notes[-1].text


@pytest.mark.long("importing")
@pytest.mark.parametrize("is_alone", [True, False])
def test_the_old_version_status_and_approvals_are_a_note_and_no_signature(ann, is_alone):
    browser = sign_in(ann)
    if is_alone:
        page = upload(browser, write_page(0))
        browser.post(page.request["PATH_INFO"], {"create": "1", "name": "Interface 000"})
    else:
        press(browser, upload(browser, write_page(0), write_page(1)), team="Checkout")
    draft = Integration.objects.get(name="Interface 000").revisions.get()
    notes = " ".join(str(note.text) for note in draft.record.notes if "Original document" in str(note.title))
    assert all(words in notes for words in ("1.3", "Approved", "Ines Old", "Otto Former"))
    assert (draft.version, draft.state, Review.objects.count(), SignOff.objects.count()) == ("0.1", "draft", 0, 0)


@pytest.mark.long("importing")
def test_a_corrected_system_replaces_the_stated_one_everywhere(ann):
    browser = sign_in(ann)
    press(browser, upload(browser, write_page(0), write_page(1)), team="Checkout", **{"provider-0": "payment-service"})
    record = load_record("Interface 000")
    assert [(party.system, party.team) for party in record.parties][1] == ("payment-service", "payments")
    assert (record.contracts[0].provider, System.objects.filter(slug="warehouse").count()) == ("payment-service", 0)
    assert "As the provider, the document names Warehouse." in record.notes[-1].text


@pytest.mark.long("importing")
def test_a_zip_with_word_html_text_and_a_picture(ann):
    word = archives.pack([("word/document.xml", b"<broken")])
    files = [("wiki/a.md", b"# Pictured\n\nSee ![it](img/a.png).\n"), ("wiki/img/a.png", PIXEL), ("wiki/d.docx", word)]
    files += [("wiki/b.html", b"<html><h1>Page</h1><p>Hello there.</p></html>"), ("wiki/c.txt", b"Just some words.")]
    browser = sign_in(ann)
    page = upload(browser, ("wiki.zip", archives.pack(files)))
    assert "Left out" in read_rows(page)["wiki/d.docx"]
    assert "Not imported: wiki/d.docx" in text(press(browser, page, **{"name-2": "Plain"}))
    assert sorted(Integration.objects.values_list("name", flat=True)) == ["Page", "Pictured", "Plain"]
    assert load_record("Pictured").attachments[0].name == "a.png"


@pytest.mark.long("importing")
def test_each_row_gets_its_own_outcome_and_keeps_what_was_typed(ann):
    integrations.create(name="Taken", slug="taken", by=ann)
    files = [("a.md", write_prose("Taken")), ("b.md", write_prose("Twin")), ("b.md", write_prose("Twin") + b"More.")]
    files += [("c.md", write_prose("New system")), ("d.md", write_prose("Same")), ("e.md", b"\xff\xfe\xfd"), API]
    files += [("f.md", write_prose("Unwanted")), ("g.pdf", b"%PDF-\xff"), ("h.csv", b"a,b"), ("i.md", b"No title.")]
    browser = sign_in(ann)
    page = upload(browser, *files)
    rows = read_rows(page)
    expected = {"a.md": "its title mentions “Taken”", "b.md": "b (2).md has the same name", "e.md": "is not UTF-16"}
    expected |= {"api.json": "is an API description", "g.pdf": "is a PDF", "h.csv": "is no document"}
    assert {path: words for path, words in expected.items() if words not in rows[path]} == {}
    assert form(page, "documents")["name-7"] == "i"
    typed = {
        "target-0": document_drafts.NEW,
        "name-7": "",
        "consumer-3": "Stranger",
        "consumer-4": "payment-service",
        "protocol-0": "file",
        "criticality-all": "low",
    }
    refused = press(browser, page, **typed, **{"take-6": None})
    rows = read_rows(refused)
    expected |= {
        "a.md": "name is taken",
        "b (2).md": "Imported: Twin",
        "b.md": "name is taken",
        "c.md": "Stranger is new to the catalog",
    }
    expected |= {"d.md": "same system as the consumer", "i.md": "The name is"}
    assert {path: words for path, words in expected.items() if words not in rows[path]} == {}
    assert (refused.status_code, Integration.objects.count()) == (400, 2)
    assert form(refused, "documents").items() >= typed.items()
    assert "take-6" not in form(refused, "documents")
    typed = {"name-0": "Free", "name-2": "Other twin", "name-7": "Ninth", "consumer-4": "Order Service"}
    assert "6 new drafts from 11 files" in text(press(browser, refused, **typed, **{"team-of-stranger": "Payments"}))
    assert System.objects.filter(slug="stranger", team__slug="payments").exists()


@pytest.mark.long("importing")
def test_a_second_press_creates_nothing_more(ann):
    browser = sign_in(ann)
    page = upload(browser, ("a.md", write_prose("One")), ("b.md", write_prose("Two")))
    press(browser, page)
    assert "2 new drafts from 2 files" in text(press(browser, page, **{"name-0": "Renamed"}))
    assert Integration.objects.count() == 2
    assert read_rows(browser.get(page.request["PATH_INFO"]))["a.md"].endswith("Imported: One")


@pytest.mark.long("importing")
def test_many_documents_are_created_by_the_worker(ann, monkeypatch):
    browser = sign_in(ann)
    table = upload(browser, *[(f"{number:02}.md", write_prose(f"Page {number}")) for number in range(26)])
    page = press(browser, table, **{"name-3": ""})
    url = page.request["PATH_INFO"]
    assert "Importing 26 files Waiting for the worker" in text(page)
    assert not Integration.objects.exists()
    with monkeypatch.context() as patch:
        patch.setattr(acting, "TURN_S", 0)
        runs.continue_all()
        runs.continue_all()
    assert "1 of 26" in text(press(browser, table, **{"name-0": "Second press"}))
    assert "1 of 26" in text(browser.get(table.request["PATH_INFO"], follow=True))
    assert text(browser.get(url, headers={"HX-Request": "true"})).strip() == "1 of 26"
    finish_imports()
    assert browser.get(url, headers={"HX-Request": "true"})["HX-Refresh"] == "true"
    refused = browser.get(url)
    assert "1 document could not be imported. 25 documents are imported." in text(refused)
    assert "The name is missing" in read_rows(refused)["03.md"]
    assert "26 new drafts from 26 files" in text(press(browser, refused, **{"name-3": "Fourth"}))


def test_nothing_is_created_without_a_tick(ann):
    browser = sign_in(ann)
    page = upload(browser, ("a.md", write_prose("One")), ("b.md", write_prose("Two")))
    assert "No document is ticked" in text(press(browser, page, **{"take-0": None, "take-1": None}))


@pytest.mark.long("importing")
def test_reading_that_runs_out_of_time_is_continued(ann, monkeypatch):
    monkeypatch.setattr(document_batches, "MAX_SECONDS", 0)
    browser = sign_in(ann)
    page = upload(browser, ("a.md", write_prose("One")), ("b.md", write_prose("Two")))
    assert "no time to read 1" in text(page)
    press(browser, press(browser, page, "read", **{"name-0": "First"}))
    assert sorted(Integration.objects.values_list("name", flat=True)) == ["First", "Two"]


@pytest.mark.long("importing")
def test_an_api_with_its_pages_can_still_be_imported_as_one(ann):
    browser = sign_in(ann)
    page = upload(browser, API, ("README.md", write_prose("Pets")), ("CHANGES.md", write_prose("Changes")))
    assert press(browser, page, "descriptions").context["upload"].format == "openapi"
    many = [(f"{number}.md", write_prose("Page")) for number in range(201)]
    assert "has 201 documents; the limit is 200" in text(upload(browser, API, *many))


@pytest.mark.long("importing")
def test_the_limits(ann):
    browser = sign_in(ann)
    files = [(f"{number}.md", write_prose(f"Page {number}")) for number in range(201)]
    refused = upload(browser, *files, consumer="Web Shop")
    assert "has 201 documents; the limit is 200" in text(refused)
    assert 'value="Web Shop"' in refused.content.decode()
    assert "larger than 25,000,000 bytes" in text(
        upload(browser, *[(name, b"x" * 13_000_000) for name in ("a.md", "b.md")])
    )
    assert not Upload.objects.exists()
    fields = form(upload(browser, *files[:200], consumer="Web Shop", criticality="low"), "documents")
    assert (fields["consumer-199"], fields["criticality-all"]) == ("Web Shop", "low")


def test_only_the_uploader_sees_the_table_and_only_administrators_add_teams(ann, ada, zoe):
    browser = sign_in(ann)
    page = upload(browser, write_page(0), write_page(3))
    assert sign_in(zoe).get(page.request["PATH_INFO"]).status_code == 403
    zoe.groups.set(ann.groups.all())
    assert press(sign_in(zoe), page).status_code == 404
    assert "ask an administrator" in read_rows(press(browser, page, team="Newcomers"))["page-000.md"]
    assert not (Team.objects.filter(slug="newcomers").exists() or System.objects.filter(slug="web-shop").exists())


def test_the_services_check_the_rights_themselves(ann, zoe):
    files = [write_page(0), write_page(3)]
    with pytest.raises(NotAllowed):
        document_batches.store(files, by=zoe)
    stored = document_batches.store(files, by=ann)
    assert stored
    batch = document_batches.Batch(stored, "")
    systems = {"consumer": "order-service", "provider": "payment-service"}
    row = document_drafts.Row(path="page-000.md", name="One", systems=systems, answers=Essentials())
    with pytest.raises(NotAllowed):
        document_drafts.create(batch, row, document_drafts.Owners(), by=zoe)


@pytest.mark.long("importing")
def test_a_further_party_keeps_the_team_that_the_document_states(ann):
    name, content = write_page(0)
    content = content.replace(b"| Provider (server)", b"| Broker | ESB | Platform | |\n| Provider (server)")
    browser = sign_in(ann)
    press(browser, upload(browser, (name, content), write_page(2)), team="Checkout")
    assert System.objects.filter(slug="esb", team__slug="platform").exists()


@pytest.mark.long("importing")
def test_a_table_that_was_read_needs_no_query_for_each_row(ann):
    browser, limit = sign_in(ann), QueryLimit(20)
    for count in (3, 12):
        url = upload(browser, *map(write_page, range(count))).request["PATH_INFO"]
        with limit:
            browser.get(url)


@pytest.mark.long("importing")
def test_a_system_that_a_colleague_adds_at_the_same_time_is_used(ann, ada, catalog, monkeypatch):
    save_system = entries.save_system

    def save_after_colleague(**fields):
        save_system(**fields | {"by": ada})
        return save_system(**fields)

    monkeypatch.setattr(entries, "save_system", save_after_colleague)
    browser = sign_in(ann)
    page = press(browser, upload(browser, write_page(0), write_page(1)), team="Checkout")
    assert "2 new drafts from 2 files" in text(page)
