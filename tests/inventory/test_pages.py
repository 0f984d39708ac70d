"""Pages land on the rows of a sheet. The judge is a plain model of where each page belongs."""

import re

import pytest
from bs4 import BeautifulSoup
from django.core.files.uploadedfile import SimpleUploadedFile
from django.urls import reverse

from registry.authoring import revisions
from registry.models import AccessPolicy, Integration, Upload
from registry.review import submitting
from registry.set_up import organisation
from tests import sample_data
from tests.console.browsing import form, sign_in, text
from tests.console.importing import sheet_previews
from tests.console.importing.document_table import press, upload
from tests.inventory.sheet import Row, import_rows, import_sheet, load_documents, submit

pytestmark = pytest.mark.usefixtures("catalog")
PAGE = """# Integration Design Document

## 1. Integration Overview & Context

**Integration Name:** {title}

**Criticality:** {criticality}

{parties}

## 3. Service Contracts

### 3.1 Integration: Things API

**Protocol:** REST

#### Timeout Configuration

Read timeout: 7 s

## History

Written as {path}. {words}
"""
PARTIES = "**Parties:**\n\n| Party | System |\n|---|---|\n| Consumer | {} |\n| Provider | {} |"


def write_page(path, title, pair=None, *, criticality="Low", words=""):
    parties = PARTIES.format(*pair) if pair else ""
    return path, PAGE.format(path=path, title=title, parties=parties, criticality=criticality, words=words).encode()


def list_values(value, path=()):
    if not isinstance(value, dict | list):
        return {(path, value)}
    entries = value.items() if isinstance(value, dict) else enumerate(value)
    return {leaf for key, entry in entries for leaf in list_values(entry, (*path, key))}


def find_row(page, path):
    rows = BeautifulSoup(page.content, "lxml").select(".set-documents tbody tr")
    return next(row for row in rows if path in row.select("th")[0].text)


def choose(page, path, label):
    [select] = find_row(page, path).select("select[name^=target]")
    return {select["name"]: next(option["value"] for option in select.select("option") if label in option.text)}


@pytest.mark.long("importing")
@pytest.mark.parametrize("seed", range(2))
def test_pages_land_where_the_model_says(ann, ada, sign, seed):
    organisation.change(review_mode="one_approver", by=ada)
    pairs = import_rows(ann, seed)
    sign(submit(Row("if-9", pairs[9][0], pairs[9][1], "REST", "unsigned"), ann), "author", "approver")
    homes = {
        write_page("by-id.md", "Keys (IF-17)"): "if-17",
        write_page("IF-1_keys.md", "Other keys", ("Old name", pairs[1][1])): "if-1",
        write_page("by-name.md", "About flow BBB"): None,
        write_page("by-pair.md", "Invoices", pairs[3], words="Unlike IF-4."): "if-3",
        write_page("by-text.md", "Wallets", words="This is IF-10. See [IF-11](https://example.com/IF-11)."): None,
        ("front.md", b"---\nid: IF-12\nrelated: IF-13\n---\n" + write_page("front.md", "Front")[1]): "if-12",
        write_page("differs.md", "IF-7", criticality="High"): "if-7",
        write_page("unrelated.md", "IF-170", pairs[3][::-1]): "if-170",
        write_page("ambiguous.md", "Sync", pairs[5]): None,
        write_page("twin-1.md", "IF-8 old"): None,
        write_page("twin-2.md", "Twin", pairs[8]): None,
        write_page("signed.md", "Ledger", pairs[9]): None,
    }
    before, browser = load_documents(), sign_in(ann)
    table = upload(browser, *homes)
    assert "its text mentions IF-10" in find_row(table, "by-text").text
    table = press(browser, table, team="Checkout")
    after = load_documents()
    assert after.keys() == before.keys() | {"if-170"}
    for (path, _), home in homes.items():
        assert [slug for slug in after if f"Written as {path}" in str(after[slug])] == ([home] if home else [])
    for slug, document in before.items():
        assert list_values(document) <= list_values(after[slug])
        assert (after[slug] != document) == (slug in homes.values())
        assert (len(after[slug]["contracts"]), len(after[slug]["parties"])) == (len(document["contracts"]), 2)
    for slug in filter(None, homes.values()):
        assert after[slug]["contracts"][0]["policy"]["timeouts"]["read_ms"] == 7000
    assert "the document names Old name" in str(after["if-1"]) and "high" in str(after["if-7"]["notes"])
    for path, reason in {"ambiguous": "IF-5 and IF-6", "twin-1": "twin-2.md", "signed": "IF-9 is signed"}.items():
        assert reason in find_row(table, path).text
    answers = choose(table, "ambiguous", "IF-6") | choose(table, "signed", "A new")
    press(browser, table, **answers, **choose(table, "twin-1", "IF-8"), **choose(table, "twin-2", "IF-8"))
    last = load_documents()
    assert last.keys() == after.keys() | {"ledger"} and last["if-9"] == before["if-9"]
    assert "ambiguous.md" in str(last["if-6"]) and "twin-1.md" in str(last["if-8"]) and "twin-2.md" in str(last["if-8"])


@pytest.mark.long("importing")
@pytest.mark.parametrize(("is_edited", "expected"), [(False, "high"), (True, "medium")])
def test_a_tick_only_replaces_the_value_that_was_shown(ann, is_edited, expected):
    import_rows(ann)
    browser = sign_in(ann)
    table = upload(browser, write_page("a.md", "IF-7", criticality="High"), write_page("b.md", "IF-8"))
    assert "its title names IF-7" in text(table)
    [tick] = find_row(table, "a.md").select("input[name^=value]")
    if is_edited:
        draft = Integration.objects.get(slug="if-7").revisions.get()
        overview = draft.document["overview"] | {"criticality": "medium"}
        revisions.save(draft, draft.document | {"overview": overview}, by=ann, if_match=draft.etag)
    press(browser, table, **{tick["name"]: "1"})
    assert load_documents()["if-7"]["overview"]["criticality"] == expected


@pytest.mark.long("importing")
def test_typed_systems_of_a_row_make_no_duplicate(ann):
    pairs, browser = import_rows(ann), sign_in(ann)
    table = upload(browser, write_page("a.md", "Keys"), write_page("b.md", "IF-8"))
    table = press(browser, table, **{"consumer-0": pairs[3][0], "provider-0": pairs[3][1]})
    assert "IF-3" in find_row(table, "a.md").select("option[selected]")[0].text
    press(browser, table)
    assert Integration.objects.count() == 17 and "a.md" in str(load_documents()["if-3"])


@pytest.mark.long("importing")
def test_a_draft_that_was_submitted_since_takes_no_page(ann):
    pairs, browser = import_rows(ann), sign_in(ann)
    table = upload(browser, write_page("a.md", "IF-7"), write_page("b.md", "IF-8"))
    submit(Row("if-7", pairs[7][0], pairs[7][1], "REST", "unsigned"), ann)
    table = press(browser, table)
    assert "is no draft that you can edit" in find_row(table, "a.md").text
    assert "a.md" not in str(load_documents()["if-7"]) and "b.md" in str(load_documents()["if-8"])


@pytest.mark.long("importing")
def test_drafts_of_other_teams_are_neither_offered_nor_filled(ann):
    import_rows(ann)
    AccessPolicy.objects.update(is_strict=True)
    before, browser = load_documents(), sign_in(sample_data.create_person("olga", "Olga Other", group="architects"))
    table = upload(browser, write_page("a.md", "IF-7"), write_page("b.md", "IF-8"))
    assert "Flow" not in table.text
    table = press(browser, table, **{"target-0": "if-7", "take-1": None})
    assert "is no draft that you can edit" in text(table) and "Flow" not in table.text
    assert load_documents() == before


@pytest.mark.long("importing")
def test_a_single_page_goes_into_the_only_contract(ann):
    import_rows(ann)
    browser = sign_in(ann)
    page = browser.post(
        "/integrations/if-7/import/", {"text": "# Keys\n\nGET /keys/{id}\n", "format": "markdown"}, follow=True
    )
    [option] = BeautifulSoup(page.content, "lxml").select("#contract option[selected]")
    assert option["value"] == load_documents()["if-7"]["contracts"][0]["name"]


@pytest.mark.long("importing")
def test_settings_without_a_contracts_heading_fill_the_row_and_the_others_are_counted(ann):
    pairs, browser = import_rows(ann), sign_in(ann)
    settings = "## Timeout Configuration\n\nRead timeout: 7 s\n\n## Links\n\nOpen duration: 9s"
    booking = f"# Booking\n\nConsumer: {pairs[3][0]}\n\nProvider: {pairs[3][1]}\n\nIt follows IF-7.\n\n{settings}"
    table = upload(browser, ("booking.md", booking.encode()), write_page("b.md", "IF-7"))
    assert "1 setting stays text" in " ".join(find_row(table, "booking.md").text.split())
    assert "1 setting stayed text" in text(press(browser, table))
    [contract] = load_documents()["if-3"]["contracts"]
    assert contract["policy"] == {"timeouts": {"read_ms": 7000}}
    sentence = "1 setting stayed text, which services don't follow: “Open duration: 9s”."
    assert sentence in text(browser.get("/integrations/if-3/submit/", follow=True))


@pytest.mark.long("importing")
def test_settings_in_a_pages_own_words_are_counted_alike_everywhere(ann):
    import_rows(ann)
    browser = sign_in(ann)
    page = (
        "# IF-7\n\n**If it fails:**\n- Timeout: 4 seconds\n- Retry: never\n\n1. Agree on a retry policy\n\n"
        "## Our breaker\n\n| Parameter | Value |\n|--|--|\n| Failure threshold | 6 failures |\n| Probes | 2 |"
    )
    table = upload(browser, ("a.md", page.encode()), write_page("b.md", "IF-8"))
    assert "4 settings stay text" in text(table) and "4 settings stayed text" in text(press(browser, table))
    assert "4 settings stayed text" in text(browser.get("/integrations/if-7/submit/", follow=True))


@pytest.mark.long("importing")
def test_pages_without_a_sheet_are_matched_with_the_rows_that_exist(ann):
    import_rows(ann)
    files = [SimpleUploadedFile(*write_page(f"{key}.md", key)) for key in ("IF-7", "IF-8")]
    table = sign_in(ann).post(reverse("sheet-import"), {"file": files}, follow=True)
    assert [row.target for row in table.context["rows"]] == ["if-7", "if-8"]


@pytest.mark.long("importing")
def test_the_review_names_the_settings_that_are_only_text(ann, draft):
    notes = [{"title": "Load", "text": "Open duration: 9s"}]
    draft = revisions.save(draft, draft.document | {"notes": notes}, by=ann, if_match=draft.etag)
    submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First", justification="Agreed")
    assert "1 setting stayed text" in text(sign_in(ann).get(f"/integrations/{draft.integration.slug}/review/"))


@pytest.mark.long("importing")
def test_a_draft_with_two_contracts_takes_no_setting_that_names_neither(ann):
    import_rows(ann)
    draft, browser = Integration.objects.get(slug="if-7").revisions.get(), sign_in(ann)
    contracts = [{"name": "reads", "protocol": "rest"}, {"name": "writes", "protocol": "rest"}]
    revisions.save(draft, draft.document | {"contracts": contracts}, by=ann, if_match=draft.etag)
    table = upload(browser, ("a.md", b"# IF-7\n\n## Timeouts\n\nRead timeout: 7 s"), write_page("b.md", "IF-8"))
    assert "1 setting stays text" in text(table) and "1 setting stayed text" in text(press(browser, table))
    assert load_documents()["if-7"]["contracts"] == contracts


def test_a_corrected_sheet_starts_from_the_last_choices(client, ann):
    sheet, choice = "ID,Consumer,Provider,Protocol,Payload\nIF-1,Shop,Ledger,REST,Invoices", "means:column:Payload"
    url = sheet_previews.upload(client, ann, sheet)
    listed = client.post(url, form(client.get(url), "assignments") | {choice: "skip", "shown": []}, follow=True)
    assert "See the map" in text(listed)
    Upload.objects.all().delete()
    sheets = {sheet.replace("Invoices", "Credit notes"): "skip", sheet.replace("Protocol", "Technology"): "note"}
    for corrected, expected in sheets.items():
        page = client.get(sheet_previews.upload(client, ann, corrected))
        assert form(page, "assignments")[choice] == expected
        assert ("your last import" in text(page)) == (expected == "skip")
    assert {question.key: question.answer for question in import_sheet(sheet.encode(), ann).questions}[
        "column:Payload"
    ] == "note"


def test_a_page_alone_is_offered_to_the_draft_with_its_systems(ann):
    import_sheet(b"ID,Consumer,Provider,Protocol\nIF-1,Shop,Ledger,REST\nIF-2,Ledger,Shop,REST\n", ann)
    page = SimpleUploadedFile(*write_page("postings.md", "Postings", ("Shop", "Ledger")))
    preview = sign_in(ann).post("/integrations/new/", {"file": page}, follow=True)
    [link] = re.findall(r'href="([^"]+)">Import the file into that draft', preview.text)
    assert link.startswith("/integrations/if-1/import/") and preview.client.get(link).status_code == 200
