"""The YAML editor: text is kept, checked by line, and merged with changes of other users."""

from html import unescape
from typing import Any

import pytest
from django.test import Client

from registry.models import Integration, Person, Review, Revision
from tests import sample_data
from tests.console import browsing
from tests.console.browsing import sign_in
from tests.console.document.blocks import SCRIPT, parse, read_text
from tests.drafts import save_section
from tests.queries import QueryLimit

pytestmark = pytest.mark.slow

YAML = "/integrations/orders-to-payments/edit/yaml/"


@pytest.fixture
def browser(client: Client, ann: Person, integration: Integration) -> Client:
    """Ann's browser."""
    client.force_login(ann)
    return client


@pytest.fixture
def ben(db: None) -> Person:
    """Another architect."""
    return sample_data.create_person("ben", "Ben Osei", group="lead-architects")


def read_form(page: Any) -> dict[str, str]:
    return browsing.form(page, "sheet")


def load_document(integration: Integration) -> dict[str, Any]:
    draft = Integration.objects.select_related("current").get(pk=integration.pk).current
    assert draft is not None
    return dict(draft.document)


def save_meanwhile(draft: Revision, section: str, value: Any, *, by: Person) -> None:
    fresh = Revision.objects.select_related("integration").get(pk=draft.pk)
    save_section(fresh, section, value, by=by, if_match=fresh.etag)


def post_yaml(browser: Client, typed: dict[str, str]) -> Any:
    response = browser.post(YAML, typed, headers=SCRIPT)
    assert response.status_code == 200
    return parse(response.content).find(id="marks")


def list_messages(marks: Any) -> list[str]:
    return [read_text(mark) for mark in marks.select("li")]


def read_lines(marks: Any) -> dict[str, str]:
    return {link["data-line"]: link["data-severity"] for link in marks.select("[data-line]")}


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
    assert page.status_code == 400
    assert read_form(page)["text"] == text
    assert problem in unescape(page.content.decode())
    assert load_document(integration) == before


@pytest.mark.long("authoring")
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


def test_yaml_check_reports_lines_without_saving(browser: Client, integration: Integration) -> None:
    before, typed = load_document(integration), read_form(browser.get(YAML))
    text = (
        typed["text"]
        .replace("criticality: low", "criticality: lowest", 1)
        .replace("max_retries: 2", "max_retries: two")
    )
    lines = text.split("\n")
    with QueryLimit(10):
        body = post_yaml(browser, typed | {"text": text, "check": "1"})
    first = next(number for number, line in enumerate(lines, 1) if "lowest" in line)
    second = next(number for number, line in enumerate(lines, 1) if "max_retries: two" in line)
    assert read_lines(body) == {str(first): "problem", str(second): "problem"}
    assert [message.split(" Choose")[0].split(" Write")[0] for message in list_messages(body)] == [
        f"Line {first} overview.criticality is not one of the choices.",
        f"Line {second} contracts[payments-api].policy.retry.max_retries is not a whole number.",
    ]
    assert load_document(integration) == before


def test_yaml_findings_name_their_lines(browser: Client) -> None:
    typed = read_form(browser.get(YAML))
    body = post_yaml(browser, typed | {"text": typed["text"].replace("max_retries: 2", "max_retries: 9"), "check": "1"})
    line = next(number for number, text_line in enumerate(typed["text"].split("\n"), 1) if "max_retries" in text_line)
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
    body = post_yaml(browser, read_form(browser.get(YAML)) | {"text": text, "check": "1"})
    assert list(read_lines(body)) == [str(line)], list_messages(body)
    assert expected in unescape(list_messages(body)[0])


def test_editor_without_a_draft_offers_to_start_a_draft(
    client: Client, approved: Integration, ann: Person, mallory: Person
) -> None:
    client.force_login(ann)
    assert "Start a draft" in client.get(YAML).content.decode()


@pytest.mark.long("authoring")
def test_editor_links_to_the_open_review(browser: Client, review: Review) -> None:
    page = browser.get(YAML).content.decode()
    assert "is in review" in page
    assert "/integrations/orders-to-payments/review/" in page


def test_unknown_sections_and_integrations_are_not_found(browser: Client) -> None:
    for url in ("orders-to-payments/edit/nothing/", "gone/edit/overview/", "gone/edit/yaml/", "gone/submit/"):
        assert browser.get(f"/integrations/{url}").status_code == 404


def test_only_an_architect_writes(integration, mallory):
    client = sign_in(mallory)
    assert client.get(YAML).status_code == 403
    assert client.post(YAML, {"text": "x", "name": "X"}).status_code == 403


def test_anonymous_user_is_redirected_to_sign_in(client, integration):
    for response in (client.get(YAML), client.post(YAML, {})):
        assert (response.status_code, response["Location"].split("?")[0]) == (302, "/sign-in/")


def test_query_count(browser):
    with QueryLimit(9):
        assert browser.get(YAML).status_code == 200


@pytest.mark.long("authoring")
def test_conflict_is_shown_again_after_another_concurrent_save(
    browser: Client, integration: Integration, draft: Revision, ben: Person
) -> None:
    form_data = read_form(browser.get(YAML))
    form_data["text"] = form_data["text"].replace(draft.document["overview"]["purpose"], "Mine.")
    for purpose in ("Theirs.", "Theirs again."):
        save_meanwhile(draft, "overview", draft.document["overview"] | {"purpose": purpose}, by=ben)
        page = browser.post(YAML, form_data)
        assert page.status_code == 409
        assert purpose in page.content.decode()
        form_data = browsing.form(page) | {"take-0": "mine"}
    assert browser.post(YAML, form_data).status_code == 302
    assert load_document(integration)["overview"]["purpose"] == "Mine."
