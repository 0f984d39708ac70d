"""Import of a file in the console: a preview first, then a new integration or changes to a draft."""

import gzip
import json
import uuid
from typing import Any

import pytest
from django.core.files.uploadedfile import SimpleUploadedFile
from django.test import Client
from django.urls import reverse

from registry.importers import MAX_FILE_SIZE
from registry.models import Event, Integration, Membership, Person, Revision, System, Team, Upload
from registry.review import submitting
from tests import sample_data
from tests.api.authoring.import_bodies import BODIES
from tests.console.browsing import form, text
from tests.console.importing.imported import get_current_draft
from tests.console.importing.previews import IMPORT_INTO_DRAFT, NEW, resubmit, upload_file
from tests.drafts import save_section
from tests.queries import QueryLimit
from tests.registry.importers.corpus import LARGE_API, if_public, read_sample, sample
from tests.registry.importers.keyless_writes import PAYOUTS, describe, list_repeated_calls


@pytest.fixture
def browser(client: Client, ann: Person, catalog: sample_data.Catalog) -> Client:
    """Ann's browser."""
    client.force_login(ann)
    return client


# --- the pages --------------------------------------------------------------------------------------------------------


@pytest.mark.long("importing")
def test_import_page_query_counts(browser: Client, integration: Integration) -> None:
    with QueryLimit(10):
        assert browser.get(NEW).status_code == 200
    with QueryLimit(10):
        assert browser.get(IMPORT_INTO_DRAFT).status_code == 200
    upload_file(browser, read_sample("van-positions.asyncapi3.yaml"))
    key = Upload.objects.get().pk
    with QueryLimit(20):
        assert browser.get(reverse("import-new", args=[key])).status_code == 200
    with QueryLimit(20):
        assert browser.get(reverse("import-into", args=["orders-to-payments", key])).status_code == 200
    with QueryLimit(10):
        assert browser.get(reverse("import-source", args=[key])).status_code == 200


@pytest.mark.slow
@pytest.mark.parametrize("name", ["import-new", "import-source"])
def test_upload_is_visible_only_to_its_uploader(browser: Client, name: str, mallory: Person) -> None:
    upload_file(browser, read_sample("orders.openapi.yaml"))
    url = reverse(name, args=[Upload.objects.get().pk])
    ben = sample_data.create_person("ben", "Ben Osei", group="lead-architects")
    browser.force_login(ben)
    response = browser.get(url)
    assert response.status_code == 404
    assert "This import has expired" in text(response)
    browser.force_login(mallory)
    assert browser.get(url).status_code == 403


def test_only_architects_import_into_a_draft(client: Client, integration: Integration, mallory: Person) -> None:
    client.force_login(mallory)
    assert client.get(IMPORT_INTO_DRAFT).status_code == 403
    assert client.get(reverse("import-into", args=["orders-to-payments", uuid.uuid4()])).status_code == 403
    assert upload_file(client, read_sample("orders.openapi.yaml")).status_code == 403
    assert not Upload.objects.exists()


def test_missing_upload_returns_404_and_suggests_uploading_again(browser: Client, integration: Integration) -> None:
    for url in (
        reverse("import-new", args=[uuid.uuid4()]),
        reverse("import-into", args=["orders-to-payments", uuid.uuid4()]),
    ):
        response = browser.get(url)
        assert response.status_code == 404
        assert "Import again" in text(response)


# --- what cannot be read ----------------------------------------------------------------------------------------------


def test_a_broken_file_comes_back_as_text_with_its_line_shown(browser: Client) -> None:
    page = upload_file(browser, "openapi: 3.1.0\npaths:\n  /a: *x\ninfo: {}\n", "shop.yaml")
    assert page.status_code == 400
    assert (
        "shop.yaml line 3, column 7: *x refers to an anchor (&) that is not defined before it. Write the value out."
        in text(page)
    )
    assert "<mark>  /a: *x</mark>" in page.content.decode()
    assert form(page, "begin")["text"].startswith("openapi: 3.1.0")
    fixed = browser.post(
        NEW, form(page, "begin") | {"text": "openapi: 3.1.0\r\npaths: {/a: {get: {responses: {}}}}"}, follow=True
    )
    assert fixed.status_code == 200
    assert bytes(Upload.objects.get().content) == b"openapi: 3.1.0\npaths: {/a: {get: {responses: {}}}}"
    assert fixed.context["upload"].filename == "pasted text"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("content", "message"),
    [
        (b"", "api.yaml is empty. Choose a file with content, or paste its text."),
        (gzip.compress(b"openapi: 3.1.0" * 100, mtime=0), "api.yaml is a gzip archive, not text. Unpack it"),
        (b"a" * (MAX_FILE_SIZE + 1), "api.yaml is larger than 25,000,000 bytes. Leave out what is not needed."),
        (b"a" * 30_000_000, "api.yaml is larger than 25,000,000 bytes."),
        (
            b"Dear all,\nplease find attached",
            "api.yaml line 1, column 1: is not a supported format. Choose one of:",
        ),
    ],
)
def test_invalid_file_shows_an_error_and_is_not_stored(browser: Client, content: bytes, message: str) -> None:
    page = upload_file(browser, content, "api.yaml")
    assert page.status_code == 400
    assert message in text(page)
    assert not Upload.objects.exists()


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("name", BODIES)
@pytest.mark.parametrize("way", ["file", "text"])
@pytest.mark.large_input
def test_hostile_files_break_no_page(browser: Client, name: str, way: str) -> None:
    content = BODIES[name]
    data: dict[str, Any] = {"format": ""}
    if way == "file":
        data["file"] = SimpleUploadedFile("a.yaml", content)
    else:
        data["text"] = content.decode("utf-8", "replace")
    page = browser.post(NEW, data)
    assert page.status_code in (302, 400, 413)
    if page.status_code == 302:
        assert browser.get(page["Location"]).status_code == 200


def test_wrong_extension_or_format_choice_can_be_corrected(browser: Client) -> None:
    page = upload_file(browser, read_sample("shop.graphql"), "shop.yaml")
    assert page.context["upload"].format == "graphql"
    wrong = resubmit(browser, page, format="proto")
    assert wrong.status_code == 400
    assert "shop.yaml: line 1, column 1:" in text(wrong)
    assert "does not start a declaration." in text(wrong)
    assert resubmit(browser, wrong, format="graphql").status_code == 200


# --- a new integration ------------------------------------------------------------------------------------------------


def test_preview_lists_imported_and_skipped_lines(browser: Client) -> None:
    page = upload_file(browser, read_sample("orders.openapi.yaml"), "orders.yaml")
    sections = {summary.section: (summary.names, len(summary.guesses)) for summary in page.context["understood"]}
    assert sections == {
        "overview": (("Type", "Purpose"), 0),
        "parties": (("order-service",), 0),
        "contracts": (("orders-api",), 0),
        "monitoring": (("Tracing",), 0),
    }
    skipped = {note.text: note.lines for note in page.context["left"]}
    assert skipped["TRACE is not a method of a contract."] == ((42, "trace: {responses: {}}", ""),)
    assert "usual action" not in text(page)
    assert not Integration.objects.exists()


def test_form_answers_are_saved_in_the_record_and_audit_log(browser: Client) -> None:
    page = upload_file(browser, read_sample("van-positions.asyncapi3.yaml"), "vans.yaml")
    response = resubmit(
        browser,
        page,
        name="Orders to vans",
        provider="order-service",
        consumer="payment-service",
        criticality="medium",
        impact="Nobody sees a van.",
        rto="PT4H",
        rpo="PT15M",
        envelope="none",
        create="1",
    )
    assert response["Location"].startswith("/integrations/orders-to-vans/design/?edit=deduplication.strategy")
    document = get_current_draft("orders-to-vans").document
    assert document["parties"] == [
        {"role": "provider", "system": "order-service", "team": "checkout", "contact": "delivery@groenmarkt.example"},
        {"role": "consumer", "system": "payment-service", "team": "payments"},
    ]
    assert document["sla"] == {"rto": "PT4H", "rpo": "PT15M"}
    assert "consumer_groups" not in document["topics"][0]
    import_details = json.loads(Event.objects.get(kind="integration.created").data)["imported"]
    assert import_details["filename"] == "vans.yaml"
    assert import_details["sha256"] == Upload.objects.get().sha256
    assert "topics" in import_details["sections"]


def test_import_redirects_to_the_first_missing_field(browser: Client) -> None:
    page = upload_file(browser, read_sample("stock.proto"), "stock.proto")
    response = resubmit(browser, page, name="Shop to stock", create="1")
    assert response["Location"].startswith("/integrations/shop-to-stock/design/?edit=overview.")
    landed = browser.get(response["Location"])
    assert "Before you submit it, fix what its margin shows." in text(landed)


def test_duplicate_name_error_keeps_the_form_values(browser: Client, integration: Integration) -> None:
    page = upload_file(browser, read_sample("orders.openapi.yaml"))
    response = resubmit(
        browser, page, name="Orders to payments", consumer="order-service", project="Renewal", create="1"
    )
    assert response.status_code == 400
    assert "The slug orders-to-payments is taken." in text(response)
    assert (form(response)["consumer"], form(response)["project"]) == ("order-service", "Renewal")


def test_system_display_names_are_converted_to_slugs(browser: Client) -> None:
    page = resubmit(
        browser,
        upload_file(browser, read_sample("orders.openapi.yaml")),
        provider="Gift Cards",
        consumer="Payment Service",
    )
    assert (form(page)["provider"], form(page)["consumer"]) == ("Gift Cards", "Payment Service")
    assert "Payment Service is new" not in text(page)
    assert "Gift Cards is new" in text(page)
    assert not System.objects.filter(slug="gift-cards").exists()
    assert resubmit(browser, page, create="1").status_code == 302
    assert System.objects.get(slug="gift-cards").name == "Gift Cards"


def test_catalog_system_is_matched_by_a_similar_name(browser: Client) -> None:
    page = upload_file(browser, read_sample("orders.openapi.yaml").replace("title: Orders API", "title: Payments API"))
    assert form(page)["provider"] == "payment-service"


def test_title_is_transliterated_or_leaves_the_system_name_empty(browser: Client) -> None:
    for title, name in (("在庫サービス", ""), ("Заказы", "zakazy")):
        page = upload_file(browser, read_sample("orders.openapi.yaml").replace("title: Orders API", f"title: {title}"))
        assert form(page)["provider"] == name


def test_htmx_preview_refresh_never_creates_an_integration(browser: Client) -> None:
    page = upload_file(browser, read_sample("orders.openapi.yaml"))
    response = browser.post(page.request["PATH_INFO"], form(page) | {"create": "1"}, headers={"HX-Request": "true"})
    assert response.status_code == 200
    assert not Integration.objects.exists()


@pytest.mark.slow
@pytest.mark.parametrize("name", [LARGE_API, *if_public("openapi3-flagsmith-800kB.yaml")])
def test_large_api_imports_only_selected_groups(browser: Client, name: str) -> None:
    page = upload_file(browser, sample(name))
    assert "Tick some of 604" in text(page)
    filtered_page = resubmit(browser, page, only=["Audit", "Analytics"])
    [contract] = filtered_page.context["preview"].record.contracts
    assert len(contract.operations) == 9
    assert len(filtered_page.content) < 500_000, "each operation of the file only has its box"


# --- the file itself --------------------------------------------------------------------------------------------------


def test_source_view_annotates_each_imported_line(browser: Client) -> None:
    upload_file(browser, read_sample("van-positions.asyncapi3.yaml"), "vans.yaml")
    url = reverse("import-source", args=[Upload.objects.get().pk])
    page = text(browser.get(url, {"line": "26"}))
    assert "partitions: 12 taken: Partitions: 12" in page
    assert "x-dead-letter-topic: vans.positions.dlq taken: Dead letter: vans.positions.dlq" in page
    for line in ("0", "-1", "99999999", "x", "\x00", "9" * 50):
        assert browser.get(url, {"line": line}).status_code == 200
    assert browser.get(url, {"draft": "orders-to-payments"}).status_code == 200


# --- into a draft -----------------------------------------------------------------------------------------------------


PAYMENTS = """
openapi: 3.1.0
info: {title: Payments, description: Take money in another way.}
paths:
  /payments:
    post: {operationId: create-payment, summary: Take money., responses: {}}
  /refunds:
    post: {operationId: refund, responses: {}}
"""


def test_import_adds_to_the_draft_and_keeps_existing_values(browser: Client, integration: Integration) -> None:
    page = upload_file(browser, PAYMENTS, "payments.yaml", IMPORT_INTO_DRAFT)
    assert form(page)["contract"] == "payments-api", "the only REST contract of the draft"
    assert (form(page)["provider"], form(page)["consumer"]) == ("payment-service", "order-service")
    paths = [change.path for change in page.context["comparison"].changes]
    assert "contracts[payments-api].operations[refund]" in paths
    before = get_current_draft("orders-to-payments").document
    assert resubmit(browser, page, create="1").status_code == 302
    after = get_current_draft("orders-to-payments").document
    assert after["overview"] == before["overview"]
    assert after["parties"] == before["parties"]
    assert [contract["name"] for contract in after["contracts"]] == ["payments-api"]
    assert "refund" in [operation["name"] for operation in after["contracts"][0]["operations"]]
    event_data = json.loads(Event.objects.get(kind="revision.imported").data)
    assert (event_data["imported"]["filename"], event_data["imported"]["sections"]) == ("payments.yaml", ["contracts"])


def test_each_value_is_seen_before_anything_is_saved(browser: Client, integration: Integration) -> None:
    for page in (
        upload_file(browser, PAYMENTS, "payments.yaml"),
        upload_file(browser, PAYMENTS, "payments.yaml", IMPORT_INTO_DRAFT),
    ):
        assert "POST /refunds" in text(page)
        assert page.context["comparison"].total >= 1


def test_conflicts_are_resolved_per_field_or_all_at_once(browser: Client, integration: Integration) -> None:
    page = upload_file(browser, PAYMENTS, "payments.yaml", IMPORT_INTO_DRAFT)
    conflicts = [conflict.path for conflict, _ in page.context["conflicts"]]
    assert "overview.purpose" in conflicts
    single_choice = resubmit(browser, page, **{"take:overview.purpose": "theirs"})
    assert [conflict.path for conflict, is_taken in single_choice.context["conflicts"] if is_taken] == [
        "overview.purpose"
    ]
    every = resubmit(browser, page, all="theirs")
    assert all(is_taken for _, is_taken in every.context["conflicts"])
    resubmit(browser, single_choice, create="1")
    assert get_current_draft("orders-to-payments").document["overview"]["purpose"] == "Take money in another way."


@pytest.mark.slow
def test_concurrent_draft_save_requires_a_new_preview(
    browser: Client, integration: Integration, draft: Revision, ann: Person
) -> None:
    page = upload_file(browser, PAYMENTS, "payments.yaml", IMPORT_INTO_DRAFT)
    save_section(draft, "overview", {"purpose": "Changed"}, by=ann, if_match=draft.etag)
    response = resubmit(browser, page, create="1")
    assert response.status_code == 409
    assert "Someone saved this draft in the meantime." in text(response)
    assert "refund" not in json.dumps(get_current_draft("orders-to-payments").document)
    assert resubmit(browser, response, create="1").status_code == 302
    assert get_current_draft("orders-to-payments").document["overview"]["purpose"] == "Changed"


def test_importing_identical_content_changes_nothing(browser: Client, integration: Integration) -> None:
    page = upload_file(browser, json.dumps(sample_data.build_document()), "record.json", IMPORT_INTO_DRAFT)
    assert page.context["comparison"].changes == []
    response = browser.post(page.request["PATH_INFO"], form(page) | {"create": "1"}, follow=True)
    assert "The draft already contains everything from record.json. Nothing changed." in text(response)
    assert not Event.objects.filter(kind__startswith="revision.").exists()


def test_import_is_refused_during_review(
    browser: Client, integration: Integration, draft: Revision, ann: Person
) -> None:
    page = upload_file(browser, PAYMENTS, "payments.yaml", IMPORT_INTO_DRAFT)
    submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First")
    assert "is in review" in text(browser.get(IMPORT_INTO_DRAFT))
    response = resubmit(browser, page, create="1")
    assert response.status_code in (200, 409)
    assert "in review" in text(response)


# --- a template or a copy ---------------------------------------------------------------------------------------------


@pytest.mark.parametrize("name", ["rest", "files"])
def test_a_template_begins_a_draft(browser: Client, name: str) -> None:
    response = browser.post(NEW, {"name": "Shop to stock", "start": name})
    assert response["Location"] == "/integrations/shop-to-stock/design/"
    document = get_current_draft("shop-to-stock").document
    assert document["contracts"][0]["name"].startswith("shop-to-stock")


@pytest.mark.slow
def test_copy_requires_a_source_integration(browser: Client, integration: Integration) -> None:
    response = browser.post(NEW, {"name": "Again", "start": "copy", "copy": ""})
    assert response.status_code == 400
    assert "Doesn't match the selected option. Choose the one to copy." in text(response)
    both = browser.post(NEW, {"name": "Again", "start": "events", "copy": "orders-to-payments"})
    assert "Select “A copy”, or clear the menu." in text(both)
    browser.post(NEW, {"name": "Again", "start": "copy", "copy": "orders-to-payments"})
    assert get_current_draft("again").document == get_current_draft("orders-to-payments").document


def test_blank_start_creates_an_empty_document(browser: Client) -> None:
    browser.post(NEW, {"name": "Empty", "start": "blank"})
    assert get_current_draft("empty").document == {}


# --- files that describe who sends ------------------------------------------------------------------------------------


def test_a_schema_by_itself_becomes_an_event_with_both_sides(browser: Client) -> None:
    schema = {"type": "record", "name": "ReturnBooked", "namespace": "com.example.returns", "fields": []}
    page = upload_file(browser, json.dumps(schema), "return.avsc")
    resubmit(browser, page, name="Returns to stock", provider="returns-desk", consumer="stock", create="1")
    document = get_current_draft("returns-to-stock").document
    [event] = document["events"]
    assert (event["published_by"], event["consumed_by"]) == ("returns-desk", ["stock"])
    assert (event.get("envelope"), event.get("type"), event.get("source")) == (None, None, None)


def test_described_system_is_the_consumer_of_its_webhooks(browser: Client) -> None:
    page = upload_file(browser, "openapi: 3.1.0\ninfo: {title: Tills}\nwebhooks: {sale: {post: {}}}\n")
    resubmit(browser, page, name="Tills to stock", provider="stock", create="1")
    document = get_current_draft("tills-to-stock").document
    [contract] = document["contracts"]
    assert (contract["consumer"], contract["provider"]) == ("tills", "stock")
    assert {party["role"]: party["system"] for party in document["parties"]} == {
        "consumer": "tills",
        "provider": "stock",
    }


# --- a free document --------------------------------------------------------------------------------------------------

FREE_DOCUMENT = """# Slot booking

## Scope

Lorries book a dock before they arrive.

| Consumer | Order Service |
|---|---|
| Provider | Yard |
| Criticality | High |

## `POST /slots`

## Later

Protocol: gRPC
"""


def list_keys(page: Any, *texts: str) -> list[str]:
    keys = {suggestion.text: suggestion.key for suggestion in page.context["preview"].parsed.suggestions}
    return [keys[wanted] for wanted in texts]


def test_suggestions_are_quoted_and_fill_nothing_unless_ticked(browser: Client) -> None:
    page = upload_file(browser, FREE_DOCUMENT, "slots.md")
    assert "POST /slots Line 12: POST /slots" in text(page)
    resubmit(browser, page, create="1")
    assert set(get_current_draft("slot-booking").document) == {"notes"}


@pytest.mark.long("importing")
def test_answers_and_ticked_suggestions_make_a_record_whose_page_begins_with_its_text(browser: Client) -> None:
    page = upload_file(browser, FREE_DOCUMENT, "slots.md")
    keys = list_keys(page, "POST /slots")
    page = resubmit(
        browser, page, accept=keys, provider="payment-service", consumer="order-service", purpose="Book docks."
    )
    assert page.content.count(b"checked") == len(keys)
    resubmit(browser, page, accept=keys, create="1")
    record = get_current_draft("slot-booking").record
    [contract] = record.contracts
    assert (record.overview.type, record.overview.criticality) == ("synchronous", None)
    assert [(party.system, party.team) for party in record.parties] == [
        ("order-service", "checkout"),
        ("payment-service", "payments"),
    ]
    assert (contract.protocol, contract.consumer, contract.provider) == ("rest", "order-service", "payment-service")
    assert contract.policy.retry.max_retries is None
    assert [(operation.method, operation.path) for operation in contract.operations] == [("POST", "/slots")]
    design = text(browser.get(reverse("design", args=["slot-booking"])))
    assert design.count("Lorries book a dock") == 1
    assert design.index("Lorries book a dock") < design.rindex("Overview and context")


def test_contradicting_suggestions_are_not_saved(browser: Client) -> None:
    calls = ("GET https://a.example.com/slots", "GET https://b.example.com/docks")
    page = upload_file(browser, "\n\n".join((FREE_DOCUMENT, *calls)), "slots.md")
    page = resubmit(browser, page, accept=list_keys(page, *calls), create="1")
    assert page.status_code == 409
    assert "can't be both “https://a.example.com” and “https://b.example.com”" in text(page)
    assert not Integration.objects.exists()


def test_a_suggestion_is_added_to_the_chosen_contract_of_a_draft(browser: Client, integration: Integration) -> None:
    before = get_current_draft(integration.slug).record
    page = upload_file(browser, FREE_DOCUMENT, "slots.md", IMPORT_INTO_DRAFT)
    assert "provider" not in form(page)
    keys = list_keys(page, "POST /slots")
    resubmit(browser, page, accept=keys, contract=before.contracts[0].name, create="1")
    after = get_current_draft(integration.slug).record
    assert (after.parties, len(after.contracts)) == (before.parties, len(before.contracts))
    assert after.contracts[0].operations[-1].path == "/slots"


PARTIES = "## 1. Integration Overview & Context\n\n| Party | System |\n|---|---|\n| Consumer | {} |\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("way", "name", "known_slug"),
    [
        *(("typed", "订单系统", ""), ("stated", "نظام الطلبات", ""), ("stated", "Заказы", "")),
        *(("typed", "订单系统", "orders"), ("stated", "订单系统", "orders"), ("stated", "注文 API", "orders")),
    ],
)
def test_a_system_in_any_script_becomes_a_party_with_its_name(
    browser: Client, way: str, name: str, known_slug: str
) -> None:
    if known_slug:
        System.objects.create(slug=known_slug, name=name)
    content = {"typed": "Text", "stated": PARTIES.format(name)}[way]
    page = upload_file(browser, content, "a.md")
    page = resubmit(browser, page, name="订单 to Payments", consumer=name if way == "typed" else "")
    assert (f"{name} is new" in text(page)) == (not known_slug)
    assert "Correct the name" not in text(page)
    assert System.objects.filter(name=name).exists() == bool(known_slug)
    resubmit(browser, page, create="1")
    slug = Integration.objects.get().slug
    parties = get_current_draft(slug).record.parties
    assert [(party.role, party.system) for party in parties] == [("consumer", System.objects.get(name=name).slug)]
    assert name in text(browser.get(reverse("design", args=[slug])))


def test_a_system_without_letters_is_not_dropped_silently(browser: Client) -> None:
    page = resubmit(browser, upload_file(browser, FREE_DOCUMENT, "slots.md"), consumer="???", create="1")
    assert "the name of a system needs a letter or a digit" in text(page)
    assert not Integration.objects.exists()


GIFT_CARDS = """# Gift cards

## 1. Integration Overview & Context

| Party | System | Team |
|---|---|---|
| Consumer | Gift Cards | Checkout |
| Provider | payment-service | Checkout |
"""


@pytest.mark.parametrize("is_external", [False, True])
def test_import_adds_only_the_systems_that_the_catalog_lacks(browser: Client, ann: Person, is_external: bool) -> None:
    Person.objects.filter(pk=ann.pk).update(is_external=is_external)
    Membership.objects.get_or_create(person=ann, team=Team.objects.get(slug="checkout"))
    page = upload_file(browser, GIFT_CARDS, "design.md")
    assert "Gift Cards is new, and will be added to the catalog as gift-cards, with the team Checkout." in text(page)
    assert resubmit(browser, page, create="1").status_code == 302
    assert System.objects.filter(slug="gift-cards", name="Gift Cards", team__slug="checkout").exists()
    assert System.objects.filter(slug="payment-service", team__slug="payments").exists()


@pytest.mark.slow
@pytest.mark.parametrize(("chosen", "team"), [("payments", "payments"), ("", None), ("Payments\x00", "payments")])
def test_the_preview_asks_for_the_team_of_a_new_system(browser: Client, chosen: str, team: str | None) -> None:
    page = upload_file(browser, GIFT_CARDS.replace("Gift Cards | Checkout", "Gift Cards |"), "design.md")
    assert "will be added to the catalog as gift-cards. Team of Gift Cards" in text(page)
    page = resubmit(browser, page, **{"team:gift-cards": chosen})
    assert resubmit(browser, page, create="1").status_code == 302
    assert System.objects.values_list("team__slug", flat=True).get(slug="gift-cards") == team
    assert Revision.objects.latest("pk").record.parties[0].team == team


@pytest.mark.parametrize("calls", [list(PAYOUTS), list(reversed(PAYOUTS))])
def test_the_key_of_one_file_does_not_cover_a_write_of_another(
    browser: Client, integration: Integration, calls: list[str]
) -> None:
    for call in calls:
        page = upload_file(browser, describe({call: PAYOUTS[call]}), "payouts.json", IMPORT_INTO_DRAFT)
        assert resubmit(browser, page, create="1").status_code == 302
    contract = get_current_draft(integration.slug).document["contracts"][-1]
    # The contract has the key of the last file, or none.
    assert list_repeated_calls({"contracts": [contract]}, PAYOUTS) == ([calls[-1]] if PAYOUTS[calls[-1]] else [])
