"""Autosave: what is saved, how changes of other users are merged, and which message appears if saving fails."""

import json
import re
from html import unescape
from typing import Any
from urllib.parse import urlencode

import pytest
from django.test import Client
from pytest_django import DjangoAssertNumQueries, Settings

from console.authoring import presence
from registry.design.record import DesignRecord
from registry.design.record.findings import Finding
from registry.design.rules import Catalog, check
from registry.models import Event, Integration, Person, Review, Revision
from registry.services.authoring import revisions
from registry.services.review import submitting
from tests import landscape
from tests.console import browsing

EDIT = "/integrations/orders-to-payments/edit"
OVERVIEW, PARTIES, CONTRACTS = f"{EDIT}/overview/", f"{EDIT}/parties/", f"{EDIT}/contracts/"
HTMX_HEADERS = {"HX-Request": "true"}


@pytest.fixture
def browser(client: Client, ann: Person, integration: Integration) -> Client:
    """Ann's browser."""
    client.force_login(ann)
    return client


@pytest.fixture
def ben(db: None) -> Person:
    """Another architect."""
    return landscape.create_person("ben", "Ben Osei", group="lead-architects")


def load_form(browser: Client, url: str) -> dict[str, str]:
    return browsing.form(browser.get(url), "sheet")


def autosave(browser: Client, url: str, typed: dict[str, str], *, status: int = 200) -> dict[str, Any]:
    response = browser.post(f"{url}autosave/", typed, headers=HTMX_HEADERS)
    assert response.status_code == status, response.content
    return dict(response.json())


def load_document(integration: Integration) -> dict[str, Any]:
    draft = Integration.objects.select_related("current").get(pk=integration.pk).current
    assert draft is not None
    return dict(draft.document)


def save_meanwhile(draft: Revision, section: str, value: Any, *, by: Person) -> None:
    fresh = Revision.objects.select_related("integration").get(pk=draft.pk)
    revisions.save_section(fresh, section, value, by=by, if_match=fresh.etag)


# --- saving -----------------------------------------------------------------------------------------------------------


def test_consecutive_autosaves_build_on_each_other(browser: Client, integration: Integration) -> None:
    typed = load_form(browser, OVERVIEW) | {"overview.purpose": "First."}
    first = autosave(browser, OVERVIEW, typed)
    assert (first["state"], first["said"], first["values"], first["lists"]) == ("saved", "", {}, {})
    second = autosave(browser, OVERVIEW, typed | {"base": first["base"], "overview.purpose": "Second."})
    assert (second["state"], load_document(integration)["overview"]["purpose"]) == ("saved", "Second.")
    assert [event.actor_name for event in Event.objects.filter(kind="revision.saved")] == ["Ann Archer", "Ann Archer"]


def test_rules_are_run_once_for_a_save(browser: Client, draft: Revision, monkeypatch: pytest.MonkeyPatch) -> None:
    typed, checked = load_form(browser, OVERVIEW), []

    def counting_check(record: DesignRecord, names: Catalog) -> list[Finding]:
        checked.append(record)
        return check(record, names)

    monkeypatch.setattr(revisions, "check", counting_check)
    body = autosave(browser, OVERVIEW, typed | {"overview.purpose": ""})
    assert (body["state"], len(checked)) == ("saved", 1)
    assert "overview.purpose" in body["parts"]


def test_a_save_that_changes_nothing_leaves_no_event(browser: Client, draft: Revision) -> None:
    body = autosave(browser, OVERVIEW, load_form(browser, OVERVIEW))
    assert (body["state"], body["etag"]) == ("saved", draft.etag)
    assert not Event.objects.filter(kind="revision.saved").exists()


def test_unchanged_autosave_and_presence_poll_query_counts(
    browser: Client, django_assert_num_queries: DjangoAssertNumQueries
) -> None:
    typed = load_form(browser, OVERVIEW)
    with django_assert_num_queries(16):
        autosave(browser, OVERVIEW, typed)
    with django_assert_num_queries(4):
        browser.get(f"{OVERVIEW}here/")


def test_findings_come_with_a_save_once_their_field_was_visited(browser: Client) -> None:
    typed = load_form(browser, OVERVIEW) | {"overview.criticality": "critical"}
    first = autosave(browser, OVERVIEW, typed | {"visited": "overview overview.criticality"})
    assert "Impact if down is not stated" not in first["parts"]
    assert re.search('data-withheld="[^"]*overview.impact_if_down', first["parts"])
    second = autosave(browser, OVERVIEW, typed | {"base": first["base"], "visited": "overview.impact_if_down"})
    assert "Impact if down is not stated" in second["parts"]
    assert re.findall(r'id="([^"]*-notes)"[^>]*hx-swap-oob', second["parts"]) == ["f-overview-impact_if_down-notes"]


def test_title_and_count_of_a_card_follow_a_save(browser: Client) -> None:
    typed = load_form(browser, CONTRACTS) | {"contracts.0.name": "refunds", "contracts.0.policy.retry.jitter": "some"}
    parts = autosave(browser, CONTRACTS, typed)["parts"]
    assert 'id="f-contracts-0-fold-title" hx-swap-oob="true">refunds</h3>' in parts
    assert re.search('id="f-contracts-0-fold-gist" hx-swap-oob="true">[^<]*<span class="count is-error">1<', parts)


def test_fixed_finding_is_cleared_from_its_field(browser: Client) -> None:
    typed = load_form(browser, f"{OVERVIEW}?at=") | {"overview.impact_if_down": "Nobody can pay."}
    assert "overview.impact_if_down" in typed["noted"]
    parts = autosave(browser, OVERVIEW, typed)["parts"]
    assert re.search(r'<div class="notes" id="f-overview-impact_if_down-notes" hx-swap-oob="true">\s*</div>', parts)


def test_invalid_values_do_not_block_saving_other_fields(
    browser: Client, integration: Integration, draft: Revision, ben: Person
) -> None:
    before = load_document(integration)
    wrong = {"contracts.0.protocol": "pigeon", "contracts.0.policy.retry.max_retries": "many"}
    typed = load_form(browser, CONTRACTS) | wrong | {"contracts.0.policy.retry.base_delay_ms": "250"}
    body = autosave(browser, CONTRACTS, typed)
    assert (body["state"], body["said"]) == ("problems", "Saved, except for 2 values")
    assert "Max retries</strong> is not a whole number" in body["parts"]
    after = load_document(integration)
    assert after["contracts"][0]["policy"]["retry"].pop("base_delay_ms") == 250
    before["contracts"][0]["policy"]["retry"].pop("base_delay_ms", None)
    assert after == before
    # The page uses what it sent as its new base, so that later changes of other users are merged, not reverted.
    others = landscape.build_document()["contracts"]
    others[0]["policy"]["retry"] |= {"base_delay_ms": 250, "max_delay_ms": 9_000}
    save_meanwhile(draft, "contracts", others, by=ben)
    typed |= {"base": body["sent"], "contracts.0.protocol": "rest", "contracts.0.policy.retry.max_retries": "1"}
    assert autosave(browser, CONTRACTS, typed)["state"] == "saved"
    retry = load_document(integration)["contracts"][0]["policy"]["retry"]
    assert (retry["max_retries"], retry["base_delay_ms"], retry["max_delay_ms"]) == (1, 250, 9_000)


@pytest.mark.parametrize("typed", [{}, {"base": "forged", "whole": "1"}, {"base": "\x00", "whole": "1"}])
def test_a_form_that_arrives_incomplete_is_refused(
    browser: Client, integration: Integration, typed: dict[str, str]
) -> None:
    before = load_document(integration)
    assert autosave(browser, OVERVIEW, typed, status=400)["state"] == "refused"
    assert load_document(integration) == before


def test_autosave_during_review_is_refused_with_a_message(browser: Client, draft: Revision, ann: Person) -> None:
    typed = load_form(browser, OVERVIEW) | {"overview.purpose": "Too late?"}
    submitting.submit(draft, by=ann, if_match=draft.etag, change_note="First")
    body = autosave(browser, OVERVIEW, typed)
    assert body["state"] == "refused"
    assert "is in review and can't be edited. Withdraw the review" in body["said"]


# --- two at once ------------------------------------------------------------------------------------------------------


def test_concurrent_changes_to_other_fields_return_with_their_author(
    browser: Client, integration: Integration, draft: Revision, ben: Person
) -> None:
    typed = load_form(browser, OVERVIEW) | {"overview.purpose": "  Mine. "}
    save_meanwhile(draft, "overview", draft.document["overview"] | {"project": "Theirs"}, by=ben)
    body = autosave(browser, OVERVIEW, typed)
    assert (body["state"], body["values"]) == ("saved", {"overview.project": "Theirs"})
    assert body["said"] == "Ben Osei changed 1 field here."
    assert (
        load_document(integration)["overview"] | {"project": "Theirs", "purpose": "Mine."}
        == load_document(integration)["overview"]
    )


def test_autosave_without_edits_only_returns_concurrent_changes(
    browser: Client, integration: Integration, draft: Revision, ben: Person
) -> None:
    typed = load_form(browser, OVERVIEW)
    save_meanwhile(draft, "overview", draft.document["overview"] | {"purpose": "Theirs."}, by=ben)
    before = load_document(integration)
    assert autosave(browser, OVERVIEW, typed)["values"] == {"overview.purpose": "Theirs."}
    assert load_document(integration) == before


def test_concurrently_added_rows_return_the_list_and_keep_focus(
    browser: Client, integration: Integration, draft: Revision, ben: Person
) -> None:
    typed = load_form(browser, PARTIES) | {"parties.1.contact": "mine@example.com"}
    parties = draft.document["parties"]
    broker = {"role": "provider", "system": "broker", "team": "payments", "contact": "b@example.com"}
    save_meanwhile(draft, "parties", [broker, *parties], by=ben)
    body = autosave(browser, PARTIES, typed | {"focus": "parties.1.contact"})
    rows = browsing.read_fragment_form(body["lists"]["f-parties"])
    assert [rows[f"parties.{row}.contact"] for row in range(3)] == [
        "b@example.com",
        "checkout@example.com",
        "mine@example.com",
    ]
    assert re.findall(r'id="([^"]*)"[^>]* autofocus', body["lists"]["f-parties"]) == ["f-parties-2-contact"]
    assert load_document(integration)["parties"][2]["contact"] == "mine@example.com"


def test_page_that_missed_concurrent_changes_continues_from_its_sent_base(
    browser: Client, integration: Integration, draft: Revision, ben: Person
) -> None:
    """While the response was on its way, the user typed in a field that it updates. The user then has to choose a
    value.
    """
    typed = load_form(browser, OVERVIEW) | {"overview.purpose": "Mine."}
    save_meanwhile(
        draft, "overview", draft.document["overview"] | {"project": "Theirs", "type": "bidirectional"}, by=ben
    )
    first = autosave(browser, OVERVIEW, typed)
    assert set(first["values"]) == {"overview.project", "overview.type"}
    meanwhile = typed | {"base": first["sent"], "overview.project": "Mine as well"}
    second = autosave(browser, OVERVIEW, meanwhile)
    assert (second["state"], second["said"]) == ("clash", "Ben Osei changed Project too.")
    third = autosave(browser, OVERVIEW, typed | {"base": first["sent"], "overview.impact_if_down": "All"})
    assert (third["state"], set(third["values"])) == ("saved", {"overview.project", "overview.type"})
    assert (
        load_document(integration)["overview"] | {"project": "Theirs", "purpose": "Mine.", "impact_if_down": "All"}
        == (load_document(integration)["overview"])
    )


def test_conflicting_field_is_saved_only_after_a_choice(
    browser: Client, integration: Integration, draft: Revision, ben: Person
) -> None:
    typed = load_form(browser, OVERVIEW) | {"overview.purpose": "Mine."}
    save_meanwhile(draft, "overview", draft.document["overview"] | {"purpose": "Theirs."}, by=ben)
    assert autosave(browser, OVERVIEW, typed)["state"] == "clash"
    assert load_document(integration)["overview"]["purpose"] == "Theirs."
    page = browser.post(OVERVIEW, typed)
    assert "Ben Osei saved changes in the meantime" in page.content.decode()
    after = browser.post(OVERVIEW, browsing.form(page) | {"all": "mine"}, follow=True)
    assert 'data-tags="settled"' in after.content.decode()
    assert load_document(integration)["overview"]["purpose"] == "Mine."


# --- who else is here -------------------------------------------------------------------------------------------------


def poll_presence(browser: Client, section: str) -> dict[str, Any]:
    response = browser.get(f"{EDIT}/{section}/here/", headers=HTMX_HEADERS)
    assert (response.status_code, response["Cache-Control"].split(",")[0]) == (200, "max-age=0")
    return dict(response.json())


def get_presence_text(body: dict[str, Any]) -> str:
    return " ".join(re.sub("<[^>]+>", " ", body["others"]).split())


def test_presence_shows_other_editors_and_their_sections(
    browser: Client, draft: Revision, ben: Person, settings: Settings
) -> None:
    assert get_presence_text(poll_presence(browser, "overview")) == ""
    other = Client()
    other.force_login(ben)
    assert "Ann Archer is here too" in browsing.text(other.get(OVERVIEW))
    other.get(f"{EDIT}/yaml/")
    assert get_presence_text(poll_presence(browser, "overview")) == "BO Ben Osei is in YAML"
    other.get(OVERVIEW)
    seen = poll_presence(browser, "overview")
    assert get_presence_text(seen) == "BO Ben Osei is here too"
    assert (seen["person"], seen["etag"]) == ("ann", draft.etag)


def test_presence_expires_for_users_who_left(
    draft: Revision, ann: Person, ben: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    presence.arrive(draft, "overview", ben)
    assert presence.arrive(draft, "sla", ann) == [presence.Visitor("Ben Osei", "overview")]
    monkeypatch.setattr(presence, "EXPIRY_SECONDS", -1)
    assert presence.arrive(draft, "sla", ann) == []


def test_without_valkey_the_editor_works_and_shows_nobody(
    browser: Client, ben: Person, draft: Revision, settings: Settings
) -> None:
    presence.arrive(draft, "overview", ben)
    settings.REDIS_URL = "redis://127.0.0.1:1/0"
    assert browser.get(OVERVIEW).status_code == 200
    assert get_presence_text(poll_presence(browser, "overview")) == ""


def test_presence_poll_returns_no_etag_during_review(browser: Client, review: Review) -> None:
    assert poll_presence(browser, "overview")["etag"] == ""


# --- who may not, and what is too much --------------------------------------------------------------------------------


def test_signed_out_script_requests_get_401(client: Client, draft: Revision) -> None:
    for response in (
        client.post(f"{OVERVIEW}autosave/", {}, headers=HTMX_HEADERS),
        client.post(OVERVIEW, {"act": "add:parties"}, headers=HTMX_HEADERS),
        client.get(f"{OVERVIEW}here/", headers=HTMX_HEADERS),
    ):
        assert response.status_code == 401
    assert client.post(f"{OVERVIEW}autosave/", {}).status_code == 302


def test_only_an_architect_saves(client: Client, draft: Revision, mallory: Person) -> None:
    client.force_login(mallory)
    assert autosave(client, OVERVIEW, {}, status=403)["state"] == "refused"
    assert client.get(f"{OVERVIEW}here/").json()["etag"] == ""


def test_autosave_of_an_unknown_section_returns_404(browser: Client) -> None:
    assert browser.post(f"{EDIT}/nothing/autosave/", {}).status_code == 404
    assert browser.post(f"{EDIT}/yaml/autosave/", {}).status_code == 404
    assert browser.get(f"{EDIT}/nothing/here/").status_code == 404
    assert browser.get(f"{OVERVIEW}autosave/").status_code == 405


@pytest.mark.parametrize("url", [f"{OVERVIEW}autosave/", OVERVIEW, f"{EDIT}/yaml/"])
def test_oversized_form_returns_413_with_a_message(browser: Client, integration: Integration, url: str) -> None:
    before = load_document(integration)
    for typed in ({"overview.purpose": "x" * 2_100_000}, {f"overview.{place}": "" for place in range(20_001)}):
        page = browser.post(url, typed)
        assert page.status_code == 413
        assert "larger than the limit of 2 MB" in page.content.decode()
        response = browser.post(url, urlencode(typed), "application/x-www-form-urlencoded", headers=HTMX_HEADERS)
        assert (response.status_code, response["Content-Type"]) == (413, "text/plain")
    assert load_document(integration) == before


# --- YAML -------------------------------------------------------------------------------------------------------------


YAML = f"{EDIT}/yaml/"


def post_yaml(browser: Client, typed: dict[str, str]) -> dict[str, Any]:
    response = browser.post(YAML, typed, headers=HTMX_HEADERS)
    assert response.status_code == 200
    return dict(json.loads(response.content))


def list_messages(body: dict[str, Any]) -> list[str]:
    items = re.findall(r"<li class=\"is-(?:problem|error|warning|hint)\">(.*?)</li>", body["parts"], re.S)
    return [" ".join(re.sub("<[^>]+>", " ", markup).split()) for markup in items]


def test_yaml_check_reports_lines_without_saving(
    browser: Client, integration: Integration, django_assert_num_queries: DjangoAssertNumQueries
) -> None:
    before, typed = load_document(integration), load_form(browser, YAML)
    text = (
        typed["text"]
        .replace("criticality: low", "criticality: lowest", 1)
        .replace("max_retries: 2", "max_retries: two")
    )
    lines = text.split("\n")
    with django_assert_num_queries(10):
        body = post_yaml(browser, typed | {"text": text, "check": "1"})
    first = next(number for number, line in enumerate(lines, 1) if "lowest" in line)
    second = next(number for number, line in enumerate(lines, 1) if "max_retries: two" in line)
    assert body["lines"] == {str(first): "problem", str(second): "problem"}
    assert [message.split(" Choose")[0].split(" Write")[0] for message in list_messages(body)] == [
        f"Line {first} overview.criticality is not one of the choices.",
        f"Line {second} contracts[payments-api].policy.retry.max_retries is not a whole number.",
    ]
    assert load_document(integration) == before


def test_yaml_findings_name_their_lines(browser: Client) -> None:
    typed = load_form(browser, YAML)
    body = post_yaml(browser, typed | {"text": typed["text"].replace("max_retries: 2", "max_retries: 9"), "check": "1"})
    line = next(number for number, text_line in enumerate(typed["text"].split("\n"), 1) if "max_retries" in text_line)
    assert body["state"] == "checked"
    assert any(message.startswith(f"Line {line} ") for message in list_messages(body)), list_messages(body)


@pytest.mark.parametrize(
    ("text", "line", "expected"),
    [
        ("overview:\n  purpose: a\n  purpose: b\n", 3, "occurs twice"),
        ("overview: {}\nsla: *a\n", 2, "an anchor"),
        ("overview:\n  purpose: 'a\x07'\n", 2, "contains a character that cannot be displayed"),
        ("overview:\n\tpurpose: x\n", 2, "a tab indents this line"),
        ("overview: !!python/object:os.system x", 1, "the tag"),
        ("overview:\n" + "  - " * 5_000, 2, "is nested more than 60 levels deep"),
        ("- 1\n" * 160_000, 150_000, "contains more than 150,000 values"),
        ("", 1, "is not a design record"),
        ("\n\nsla: 3\n", 3, "is not a group of fields"),
    ],
)
def test_hostile_yaml_is_reported_with_line_and_message(browser: Client, text: str, line: int, expected: str) -> None:
    body = post_yaml(browser, load_form(browser, YAML) | {"text": text, "check": "1"})
    assert list(body["lines"]) == [str(line)], list_messages(body)
    assert expected in unescape(list_messages(body)[0])


def test_yaml_autosave_merges_concurrent_changes(
    browser: Client, integration: Integration, draft: Revision, ben: Person
) -> None:
    typed = load_form(browser, YAML)
    edited = typed | {"text": typed["text"].replace("Take the customer's money once", "# no comment\n    Mine")}
    first = post_yaml(browser, edited)
    assert (first["state"], first["merged"]) == ("saved", None)
    save_meanwhile(draft, "sla", {"rto": "PT1H"}, by=ben)
    second = post_yaml(browser, edited | {"base": first["base"], "text": edited["text"].replace("Mine", "Yours")})
    assert (second["state"], second["said"]) == ("saved", "Ben Osei also changed the draft. All changes are merged.")
    assert "rto: PT1H" in second["merged"]
    assert load_document(integration)["sla"] == {"rto": "PT1H"}
    third = post_yaml(browser, edited | {"base": second["base"], "text": "sla: {rto: soon}"})
    assert (third["state"], third["said"]) == ("problems", "1 problem to fix first.")
    save_meanwhile(draft, "sla", {"rto": "PT3H"}, by=ben)
    fourth = post_yaml(browser, edited | {"base": second["base"], "text": second["merged"].replace("PT1H", "PT2H")})
    assert (fourth["state"], fourth["said"]) == ("clash", "Ben Osei changed the same fields.")
