"""The editor: input is kept, saved, checked, and merged with changes of other users."""

import re
from collections.abc import Iterator
from html import unescape
from typing import Any, get_args

import pytest
from django.test import Client
from model_bakery.utils import seq
from pytest_django import DjangoAssertNumQueries

from console import fields
from console.authoring import saving
from registry.design.record import SECTIONS
from registry.design.record.notes import NoteSection
from registry.models import Event, Integration, Person, Review, Revision, System
from registry.services.authoring import revisions
from registry.services.review import submitting
from tests import landscape
from tests.console import browsing
from tests.console.browsing import markup

PARTIES = "/integrations/orders-to-payments/edit/parties/"
OVERVIEW = "/integrations/orders-to-payments/edit/overview/"
CONTRACTS = "/integrations/orders-to-payments/edit/contracts/"
YAML = "/integrations/orders-to-payments/edit/yaml/"
HTMX = {"HX-Request": "true"}


def read_form(page: Any) -> dict[str, str]:
    return browsing.form(page, "sheet")


def list_notes(page: Any) -> list[str]:
    """Return the notes beside the fields, as text."""
    matches = re.findall(r'<p class="note is-[a-z]+">(.*?)</p>', page.content.decode(), re.S)
    return [" ".join(unescape(re.sub("<[^>]+>", " ", markup)).split()) for markup in matches]


def load_document(integration: Integration) -> dict[str, Any]:
    draft = Integration.objects.select_related("current").get(pk=integration.pk).current
    assert draft is not None
    return dict(draft.document)


@pytest.fixture
def browser(client: Client, ann: Person, integration: Integration) -> Client:
    """Ann's browser."""
    client.force_login(ann)
    return client


NAMES_OFFERED = {"overview": 3, "contracts": 2, "events": 2, "testing": 1, "monitoring": 1}
"""The number of lists from the catalog that each chapter suggests values from. Each list needs one query."""

# --- the page ---------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("section", SECTIONS)
def test_section_page_query_counts(
    browser: Client, section: str, django_assert_num_queries: DjangoAssertNumQueries
) -> None:
    chapter = fields.CHAPTER_OF_SECTION[section]
    with django_assert_num_queries(10 + NAMES_OFFERED.get(chapter.name, 0) + (section == "contracts")):
        page = browser.get(f"/integrations/orders-to-payments/edit/{section}/")
    assert page.status_code == 200


def test_yaml_and_new_integration_page_query_counts(
    browser: Client, django_assert_num_queries: DjangoAssertNumQueries
) -> None:
    with django_assert_num_queries(9):
        assert browser.get(YAML).status_code == 200
    with django_assert_num_queries(6):
        assert browser.get("/integrations/new/").status_code == 200


def test_saving_an_unchanged_form_changes_nothing(browser: Client, integration: Integration, draft: Revision) -> None:
    for section in SECTIONS:
        url = f"/integrations/orders-to-payments/edit/{section}/"
        assert browser.post(url, read_form(browser.get(url))).status_code == 302
    after = Revision.objects.get(pk=draft.pk)
    assert (after.lock_version, after.document) == (draft.lock_version, draft.document)


def test_a_changed_field_is_saved(browser: Client, integration: Integration) -> None:
    response = browser.post(OVERVIEW, read_form(browser.get(OVERVIEW)) | {"overview.purpose": "Take money."})
    assert (response.status_code, response["Location"]) == (302, OVERVIEW)
    assert load_document(integration)["overview"]["purpose"] == "Take money."


def test_next_leads_through_the_chapters_to_submission(browser: Client) -> None:
    first = browser.post(OVERVIEW, read_form(browser.get(OVERVIEW)) | {"next": "1"})
    assert first["Location"].endswith("/edit/topology/")
    url = "/integrations/orders-to-payments/edit/monitoring/"
    assert browser.post(url, read_form(browser.get(url)) | {"next": "1"})["Location"].endswith("/submit/")


def test_chapters_cover_the_record_and_are_those_that_notes_name() -> None:
    assert sorted(section for chapter in fields.CHAPTERS for section in chapter.sections) == sorted(SECTIONS)
    assert tuple(chapter.name for chapter in fields.CHAPTERS) == get_args(NoteSection)


def test_one_save_changes_several_sections_of_a_chapter(browser: Client, integration: Integration) -> None:
    typed = {"overview.purpose": "Take money.", "sla.rto": "2 hours", "parties.0.contact": "a@example.com"}
    browser.post(OVERVIEW, read_form(browser.get(OVERVIEW)) | typed)
    saved = load_document(integration)
    assert (saved["overview"]["purpose"], saved["sla"]["rto"]) == ("Take money.", "PT2H")
    assert saved["parties"][0]["contact"] == "a@example.com"
    assert Event.objects.filter(kind="revision.saved").count() == 1


@pytest.mark.parametrize("address", [PARTIES, f"{PARTIES}autosave/"])
def test_form_with_a_single_section_keeps_the_rest_of_its_chapter(
    browser: Client, integration: Integration, draft: Revision, ben: Person, address: str
) -> None:
    typed = {name: value for name, value in read_form(browser.get(PARTIES)).items() if name.startswith("parties.")}
    typed |= {"base": saving.Base.from_draft(draft, ["parties"]).sealed, "whole": "1"}
    save_meanwhile(draft, "sla", {"rto": "PT1H"}, by=ben)
    expected = load_document(integration)
    expected["parties"][0]["contact"] = "a@example.com"
    browser.post(address, typed | {"parties.0.contact": "a@example.com"})
    assert load_document(integration) == expected


def test_unused_section_is_one_line_that_its_address_opens(browser: Client) -> None:
    chapter = browser.get("/integrations/orders-to-payments/edit/consistency/")
    assert "Saga Add" in browsing.text(chapter)
    assert 'id="f-saga">' in markup(chapter)
    saga = markup(browser.get("/integrations/orders-to-payments/edit/saga/"))
    assert "<h1>Data consistency</h1>" in saga
    assert 'id="f-saga" open>' in saga
    assert re.findall(r'id="([^"]*)"[^>]* autofocus', saga) == ["f-saga-orchestrator"]


def test_contract_begins_with_address_and_policy(browser: Client) -> None:
    steps = [name.split(".")[2] for name in read_form(browser.get(CONTRACTS)) if name.startswith("contracts.0.")]
    assert list(dict.fromkeys(steps))[1:7] == ["name", "protocol", "consumer", "provider", "base_urls", "policy"]


def test_blank_rows_are_not_saved(browser: Client, integration: Integration) -> None:
    page = browser.post(PARTIES, read_form(browser.get(PARTIES)) | {"act": "add:parties"})
    browser.post(PARTIES, read_form(page))
    assert len(load_document(integration)["parties"]) == 2


def test_pointer_focuses_its_field(browser: Client) -> None:
    page = browser.get(CONTRACTS, {"at": "contracts[payments-api].policy.retry.max_retries"})
    focused = re.findall(r'<input[^>]*id="([^"]*)"[^>]*autofocus', page.content.decode())
    assert focused == ["f-contracts-0-policy-retry-max_retries"]


@pytest.mark.parametrize(
    "pointer", ["", "nonsense[", "contracts", "contracts[gone].policy", "\x00", "overview.purpose"]
)
def test_invalid_pointer_is_ignored(browser: Client, pointer: str) -> None:
    assert browser.get(CONTRACTS, {"at": pointer}).status_code == 200


# --- values that cannot be kept ---------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("name", "typed", "note"),
    [
        ("protocol", "pigeon", "Protocol is not one of the choices."),
        ("name", "!?", "Name is not a valid name. Use lower-case letters, digits, dots and hyphens"),
        ("idempotent", "maybe", "Idempotent is neither yes nor no."),
        ("expected_requests_per_minute", "many", "Expected requests per minute is not a whole number."),
        ("policy.retry.retry_on_statuses", "500, 9", "“9” is less than 100. Write 100 or more."),
        ("policy.retry.multiplier", "1e5", "Multiplier is not a number."),
        ("authentication.rotation_period", "quarterly", "7 days, or PT15M"),
        (
            "authentication.scopes",
            "a\nb\x07",
            "contains a character that cannot be displayed (U+0007). Remove that character.",
        ),
        (
            "operations.0.request_schema",
            "\x00",
            "Request schema contains a character that cannot be displayed (U+0000).",
        ),
        ("base_urls.0.url", "ftp://x", "URL is not a URL. Start with https://"),
    ],
)
def test_invalid_value_is_redisplayed_with_a_fix(
    browser: Client, integration: Integration, name: str, typed: str, note: str
) -> None:
    before = load_document(integration)
    page = browser.post(CONTRACTS, read_form(browser.get(CONTRACTS)) | {f"contracts.0.{name}": typed})
    assert page.status_code == 422
    assert read_form(page)[f"contracts.0.{name}"] == typed
    assert any(note in message for message in list_notes(page)), list_notes(page)
    assert load_document(integration) == before


@pytest.mark.parametrize(
    "post",
    [
        {},
        {"overview.purpose": "x"},
        {"base": "forged", "whole": "1"},
        {"base": "\x00", "whole": "1"},
        {"base": saving.seal(["etag", {}]), "whole": "overview contracts"},
        {"base": saving.seal(["etag", {}]), "whole": ""},
        {"clash": "forged"},
        {"act": "delete:overview", "base": "", "whole": ""},
    ],
)
def test_a_form_that_arrives_incomplete_changes_nothing(
    browser: Client, integration: Integration, post: dict[str, str]
) -> None:
    before = load_document(integration)
    assert browser.post(OVERVIEW, post).status_code == 400
    assert load_document(integration) == before


@pytest.mark.parametrize(
    "odd",
    [
        {"contracts.99999999999999999999.name": "x"},
        {"contracts.500.name": "ninth"},
        {"contracts.0": "text", "contracts": "text"},
        {"contracts.0.policy": "text"},
        {"contracts.0.name.first": "x"},
        {"contracts.-1.name": "x", "contracts.²3.name": "x"},
        {"contracts" + ".0" * 100: "deep"},
        {"act": "up:contracts.0.operations.99"},
        {"act": "restore:contracts", "undo.contracts": "forged"},
        {"act": "\x00"},
        {"noted": "contracts.0 nowhere \x00"},
    ],
)
def test_odd_posts_never_break_the_page(browser: Client, odd: dict[str, str]) -> None:
    form_data = read_form(browser.get(CONTRACTS))
    for headers in ({}, HTMX):
        assert browser.post(CONTRACTS, form_data | odd, headers=headers).status_code in (200, 302, 422)
        assert browser.post(f"{CONTRACTS}autosave/", form_data | odd, headers=headers).status_code == 200


# --- the form's shape -------------------------------------------------------------------------------------------------


def list_systems(page: Any) -> list[str]:
    return [value for name, value in read_form(page).items() if name.endswith(".system")]


def test_row_actions_work_without_javascript(browser: Client) -> None:
    page = browser.get(PARTIES)
    seen = [list_systems(page)]
    for act in ("add:parties", "duplicate:parties.0", "down:parties.0", "delete:parties.2", "restore:parties"):
        page = browser.post(PARTIES, read_form(page) | {"act": act})
        assert page.status_code == 200
        seen.append(list_systems(page))
    order, payment = "order-service", "payment-service"
    assert seen == [
        [order, payment],
        [order, payment, ""],
        [order, "", payment, ""],
        ["", order, payment, ""],
        ["", order, ""],
        ["", order, payment, ""],
    ]


def test_row_action_keeps_all_input(browser: Client) -> None:
    typed = read_form(browser.get(PARTIES)) | {"parties.0.system": "Not A Slug", "parties.1.contact": "  spaced  "}
    page = browser.post(PARTIES, typed | {"act": "add:parties"})
    assert {name: read_form(page)[name] for name in ("parties.0.system", "parties.1.contact")} == {
        "parties.0.system": "Not A Slug",
        "parties.1.contact": "  spaced  ",
    }
    assert "data-unsaved" in page.content.decode()


def test_htmx_row_action_returns_only_the_list_with_focus(browser: Client) -> None:
    typed = read_form(browser.get(CONTRACTS)) | {"act": "add:contracts.0.errors"}
    part = markup(browser.post(CONTRACTS, typed, headers=HTMX))
    assert re.findall(r'<div role="group" class="list[^"]*" id="([^"]*)"', part) == ["f-contracts-0-errors"]
    assert re.findall(r'id="([^"]*)"[^>]* autofocus', part) == ["f-contracts-0-errors-5-status"]
    assert 'id="rail"' in part
    assert "<html" not in part


def test_the_policy_of_an_environment_is_folded(browser: Client) -> None:
    staging = "contracts.0.policy.environments.0"
    typed = read_form(browser.get(CONTRACTS)) | {
        f"{staging}.environment": "staging",
        f"{staging}.timeouts.connect_ms": "400",
    }
    browser.post(CONTRACTS, typed)
    assert '<details class="fold-item" id="f-contracts-0-policy-environments-0">' in markup(browser.get(CONTRACTS))


def test_blocks_stay_open_as_they_were_left(browser: Client) -> None:
    typed = read_form(browser.get(CONTRACTS)) | {"contracts.0.~open": "0", "contracts.0.operations.0.~open": "1"}
    page = markup(browser.post(CONTRACTS, typed | {"check": "1"}))
    assert re.findall(r'<details class="fold-item" id="([^"]*)"( open)?>', page) == [
        ("f-contracts-0", ""),
        ("f-contracts-0-operations-0", " open"),
        ("f-contracts-0-operations-0-responses-0", " open"),
    ]


# --- findings ---------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("step", ["save", "submit", "follow a finding"])
def test_findings_wait_until_they_are_asked_for(browser: Client, step: str) -> None:
    browser.post("/integrations/new/", {"name": "Blank", "slug": "blank", "project": "", "copy": ""})
    url = "/integrations/blank/edit/overview/"
    page = browser.get(url)
    assert list_notes(page) == []
    assert "is-error" not in page.text
    if step == "save":
        browser.post(url, read_form(page))
    else:
        browser.get("/integrations/blank/submit/" if step == "submit" else f"{url}?at=overview.type")
    assert any("purpose is not stated" in note.lower() for note in list_notes(browser.get(url)))
    assert list_notes(browser.get(OVERVIEW)) == []


def test_without_javascript_a_check_shows_findings_and_saves_nothing(browser: Client, integration: Integration) -> None:
    before, typed = load_document(integration), read_form(browser.get(OVERVIEW)) | {"overview.criticality": "critical"}
    page = browser.post(OVERVIEW, typed | {"check": "1"})
    assert any("Impact if down" in message for message in list_notes(page))
    assert "data-unsaved" in page.content.decode()
    assert load_document(integration) == before


def test_every_field_has_an_example_and_at_most_a_short_help() -> None:
    wrong = [spec.name for spec in iter_specs() if len(spec.help) > 120 or not spec.example]
    assert wrong == []


def iter_specs() -> Iterator[fields.Spec]:
    """Yield the field of each control, by section."""
    pending = [fields.get_section_spec(section) for section in SECTIONS]
    while pending:
        spec = pending.pop()
        if spec.kind in ("group", "items"):
            pending += fields.get_specs(spec.inner)
        else:
            yield spec


# --- two people at once -----------------------------------------------------------------------------------------------


@pytest.fixture
def ben(db: None) -> Person:
    """Another architect."""
    return landscape.create_person("ben", "Ben Osei", group="lead-architects")


def save_meanwhile(draft: Revision, section: str, value: Any, *, by: Person) -> None:
    fresh = Revision.objects.select_related("integration").get(pk=draft.pk)
    revisions.save_section(fresh, section, value, by=by, if_match=fresh.etag)


def test_concurrent_changes_to_different_fields_are_merged(
    browser: Client, integration: Integration, draft: Revision, ben: Person
) -> None:
    form_data = read_form(browser.get(OVERVIEW)) | {"overview.purpose": "Mine."}
    theirs = draft.document["overview"] | {"project": "Theirs"}
    save_meanwhile(draft, "overview", theirs, by=ben)
    assert browser.post(OVERVIEW, form_data).status_code == 302
    assert load_document(integration)["overview"] == theirs | {"purpose": "Mine."}


def test_another_section_saved_meanwhile_is_no_conflict(
    browser: Client, integration: Integration, draft: Revision, ben: Person
) -> None:
    form_data = read_form(browser.get(OVERVIEW)) | {"overview.purpose": "Mine."}
    save_meanwhile(draft, "sla", {"rto": "PT1H"}, by=ben)
    browser.post(OVERVIEW, form_data)
    assert (load_document(integration)["sla"], load_document(integration)["overview"]["purpose"]) == (
        {"rto": "PT1H"},
        "Mine.",
    )


@pytest.mark.parametrize(
    ("choice", "expected_purpose"), [({"take-0": "mine"}, "Mine."), ({"all": "theirs"}, "Theirs.")]
)
def test_conflicting_field_asks_for_a_choice_and_saves_the_result(
    browser: Client,
    integration: Integration,
    draft: Revision,
    ben: Person,
    choice: dict[str, str],
    expected_purpose: str,
) -> None:
    form_data = read_form(browser.get(OVERVIEW)) | {
        "overview.purpose": "Mine.",
        "overview.impact_if_down": "Also mine.",
    }
    save_meanwhile(draft, "overview", draft.document["overview"] | {"purpose": "Theirs.", "project": "P"}, by=ben)
    page = browser.post(OVERVIEW, form_data)
    assert page.status_code == 409
    assert all(version_text in page.content.decode() for version_text in ("Mine.", "Theirs.", "Take the customer"))
    assert browser.post(OVERVIEW, browsing.form(page)).status_code == 409
    assert load_document(integration)["overview"]["purpose"] == "Theirs."
    assert browser.post(OVERVIEW, browsing.form(page) | choice).status_code == 302
    expected = {"purpose": expected_purpose, "project": "P", "impact_if_down": "Also mine."}
    assert load_document(integration)["overview"] == draft.document["overview"] | expected


def test_conflict_is_shown_again_after_another_concurrent_save(
    browser: Client, integration: Integration, draft: Revision, ben: Person
) -> None:
    form_data = read_form(browser.get(OVERVIEW)) | {"overview.purpose": "Mine."}
    for purpose in ("Theirs.", "Theirs again."):
        save_meanwhile(draft, "overview", draft.document["overview"] | {"purpose": purpose}, by=ben)
        page = browser.post(OVERVIEW, form_data)
        assert page.status_code == 409
        assert purpose in page.content.decode()
        form_data = browsing.form(page) | {"take-0": "mine"}
    assert browser.post(OVERVIEW, form_data).status_code == 302
    assert load_document(integration)["overview"]["purpose"] == "Mine."


def test_input_is_kept_when_a_review_starts_meanwhile(browser: Client, draft: Revision, ann: Person) -> None:
    form_data = read_form(browser.get(OVERVIEW)) | {"overview.purpose": "Typed in vain?"}
    submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First")
    page = browser.post(OVERVIEW, form_data)
    assert page.status_code == 409
    assert read_form(page)["overview.purpose"] == "Typed in vain?"
    assert "is in review" in page.content.decode()


# --- YAML -------------------------------------------------------------------------------------------------------------


def test_the_yaml_of_a_record_saves_as_the_same_record(browser: Client, draft: Revision) -> None:
    typed = read_form(browser.get(YAML))
    assert browser.post(YAML, typed).status_code == 302
    assert Revision.objects.get(pk=draft.pk).etag == draft.etag


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("", "is not a design record"),
        ("- a\n- b", "is not a design record"),
        ("overview:\n  tpye: x", "Did you mean type?"),
        ("sla:\n  latency_p99_ms: soon", "is not a whole number"),
        ("a: [1", "Line 1"),
        ("&a [*a]", "problem"),
        ("overview: {purpose: '\x07'}", "problem"),
        ('"\\ud800": 1', "problem"),
        ("[" * 5_000, "problem"),
        ("a: 1\na: 2", "problem"),
        ("x: " + "9" * 5_000, "problem"),
    ],
)
def test_invalid_yaml_is_redisplayed_with_a_fix(
    browser: Client, integration: Integration, text: str, problem: str
) -> None:
    before = load_document(integration)
    page = browser.post(YAML, read_form(browser.get(YAML)) | {"text": text})
    assert page.status_code == 422
    assert read_form(page)["text"] == text
    assert problem in unescape(page.content.decode())
    assert load_document(integration) == before


def test_concurrent_yaml_saves_are_merged_by_field(
    browser: Client, integration: Integration, draft: Revision, ben: Person
) -> None:
    typed = read_form(browser.get(YAML))
    form_data = typed | {"text": typed["text"].replace("Take the customer's money once", "Mine")}
    save_meanwhile(draft, "sla", {"rto": "PT1H"}, by=ben)
    assert browser.post(YAML, form_data).status_code == 302
    assert load_document(integration)["sla"] == {"rto": "PT1H"}
    assert load_document(integration)["overview"]["purpose"].startswith("Mine")
    save_meanwhile(draft, "overview", draft.document["overview"] | {"purpose": "Theirs"}, by=ben)
    page = browser.post(YAML, typed | {"text": typed["text"].replace("Take the customer's money once", "Third")})
    assert page.status_code == 409
    assert browser.post(YAML, browsing.form(page) | {"all": "mine"}).status_code == 302
    assert load_document(integration)["overview"]["purpose"].startswith("Third")


@pytest.mark.parametrize(
    ("typed", "slugs"),
    [
        ("Loyalty", ["loyalty"]),
        ("Web shop, TILL", ["web-shop", "payment-service"]),
        ("web-shop ledger", ["web-shop", "ledger"]),
    ],
)
def test_systems_of_an_event_are_typed_by_name(
    browser: Client, integration: Integration, typed: str, slugs: list[str]
) -> None:
    System.objects.filter(slug="payment-service").update(name="Till")
    url = "/integrations/orders-to-payments/edit/events/"
    browser.post(url, read_form(browser.get(url)) | {"events.0.published_by": "Till", "events.0.consumed_by": typed})
    event = load_document(integration)["events"][0]
    assert (event["published_by"], event["consumed_by"]) == ("payment-service", slugs)


def test_the_offer_to_rename_a_topic_stays_in_every_chapter(browser: Client) -> None:
    browser.post("/integrations/new/", {"name": "News", "start": "events"})
    url = "/integrations/news/edit/events/"
    browser.post(url, read_form(browser.get(url)) | {"topics.0.name": "orders", "events.0.topic": "orders"})
    for chapter in fields.CHAPTERS:
        assert "Rename to orders…" in browsing.text(browser.get(f"/integrations/news/edit/{chapter.name}/"))


# --- a new one --------------------------------------------------------------------------------------------------------


def test_a_new_integration_begins_blank_or_as_a_copy(browser: Client, integration: Integration) -> None:
    response = browser.post("/integrations/new/", {"name": "Orders → stock", "slug": "", "project": "", "copy": ""})
    assert response["Location"] == "/integrations/orders-to-stock/edit/overview/"
    assert load_document(Integration.objects.get(slug="orders-to-stock")) == {}
    browser.post("/integrations/new/", {"name": "Copy", "slug": "copy", "copy": integration.slug})
    assert load_document(Integration.objects.get(slug="copy")) == load_document(integration)


def test_copy_source_is_a_text_field_with_many_integrations(
    browser: Client, integration: Integration, ann: Person
) -> None:
    assert '<option value="orders-to-payments">' in markup(browser.get("/integrations/new/"))
    landscape.create_integrations(200, by=ann, slug=seq("number-"), criticality="low", state="proposed")
    page = markup(browser.get("/integrations/new/?copy=orders-to-payments"))
    assert '<option value="orders-to-payments"' not in page
    assert '<input type="text" name="copy" value="orders-to-payments"' in page


@pytest.mark.parametrize(
    ("typed", "problem"),
    [
        ({"name": "", "slug": ""}, "Consumer: Is missing"),
        ({"name": "X", "slug": "Not Plain"}, "Short name: Is not a valid name"),
        ({"name": "X", "slug": "new"}, "Short name: Is reserved"),
        ({"name": "X", "slug": "orders-to-payments"}, "is taken"),
        ({"name": "X", "slug": "x", "copy": "gone"}, "No longer exists"),
        ({"name": "X\x07", "slug": "x"}, "Contains a character that cannot be displayed"),
        ({}, "Provider: Is missing"),
    ],
)
def test_new_integration_form_shows_field_errors(browser: Client, typed: dict[str, str], problem: str) -> None:
    page = browser.post("/integrations/new/", typed)
    assert page.status_code == 422
    assert problem in browsing.text(page).replace(" :", ":")
    assert browsing.form(page, "begin")["name"] == typed.get("name", "")


# --- who may not ------------------------------------------------------------------------------------------------------


PAGES = (OVERVIEW, YAML, "/integrations/new/")


@pytest.mark.parametrize("url", PAGES)
def test_only_an_architect_writes(client: Client, integration: Integration, mallory: Person, url: str) -> None:
    client.force_login(mallory)
    assert client.get(url).status_code == 403
    assert client.post(url, {"text": "x", "name": "X"}).status_code == 403


@pytest.mark.parametrize("url", PAGES)
def test_anonymous_user_is_redirected_to_sign_in(client: Client, integration: Integration, url: str) -> None:
    for response in (client.get(url), client.post(url, {})):
        assert (response.status_code, response["Location"].split("?")[0]) == (302, "/sign-in/")


def test_unknown_sections_and_integrations_are_not_found(browser: Client) -> None:
    for url in ("orders-to-payments/edit/nothing/", "gone/edit/overview/", "gone/edit/yaml/", "gone/submit/"):
        assert browser.get(f"/integrations/{url}").status_code == 404


def test_editor_without_a_draft_offers_to_start_a_draft(
    client: Client, approved: Integration, ann: Person, mallory: Person
) -> None:
    client.force_login(ann)
    assert "Start a draft" in client.get(OVERVIEW).content.decode()


def test_editor_links_to_the_open_review(browser: Client, review: Review) -> None:
    page = browser.get(OVERVIEW).content.decode()
    assert "is in review" in page
    assert "/integrations/orders-to-payments/review/" in page
