"""Whoever enters retries is asked whether a write is safe to repeat, and the provider's signer reads the answer."""

import pytest

from registry.authoring import revisions
from registry.design.record import DesignRecord
from registry.design.rules import check
from registry.models import Review
from tests.console.browsing import form, sign_in
from tests.console.document.blocks import (
    DESIGN,
    SLUG,
    PlainForm,
    Window,
    insert_usual,
    load_revision,
    load_root,
    parse,
    read_text,
    run_command,
    start,
)


def find_question(client):
    return parse(client.get(DESIGN).content).select_one(".question")


def start_with_retries(person, kind):
    client = start(person, kind)
    contract = load_root().descend("contracts.0").pointer
    if kind == "rest":
        run_command(client, "add", f"{contract}.operations", "GET /payments\nPOST /payments")
    assert find_question(client) is None
    insert_usual(client, f"{contract}.policy.retry")
    return client


def answer(client, header, choice):
    text = {"no": "no", "nature": "yes, by its nature", "header": f"yes, with the header {header}"}[choice]
    return Window(client).type("contracts.0.idempotent", text)


@pytest.mark.long("document")
@pytest.mark.parametrize(
    ("kind", "choice", "stored", "sentence"),
    [
        ("rest", "no", (False, None), "No."),
        ("rest", "nature", (True, None), "Yes, by its nature."),
        (
            "rest",
            "header",
            (True, "X-Once"),
            "Yes, with the header X-Once, if the provider uses it to skip duplicates.",
        ),
        ("grpc", "no", (False, None), "No. The SDKs send each write once."),
        ("grpc", "nature", (True, None), "Yes, by its nature."),
        ("graphql", "no", (False, None), "No. The SDKs send each write once."),
    ],
)
def test_each_answer_is_stored_without_an_error_and_heads_the_review(
    catalog, ann, paul, kind, choice, stored, sentence
):
    client = start_with_retries(ann, kind)
    answer(client, "X-Once", choice)
    contract = load_revision().record.contracts[0]
    assert (contract.idempotent, contract.idempotency_header) == stored
    assert find_question(client) is None
    codes = [finding.code for finding in revisions.list_findings(load_revision()) if not finding.is_checklist]
    assert codes == []
    url = f"/integrations/{SLUG}/submit/"
    client.post(url, form(client.get(url), "submit"))
    summary = parse(sign_in(paul).get(f"/integrations/{SLUG}/review/").content).select_one(".review-summary")
    assert f"idempotent? {sentence}" in read_text(summary)


@pytest.mark.long("document")
def test_the_question_is_no_finding(catalog, ann):
    assert find_question(start_with_retries(ann, "rest"))
    assert [finding for finding in revisions.list_findings(load_revision()) if not finding.is_checklist] == []


@pytest.mark.long("document")
def test_a_signed_version_asks_nothing(catalog, ann, sign):
    client, url = start_with_retries(ann, "rest"), f"/integrations/{SLUG}/submit/"
    client.post(url, form(client.get(url), "submit"))
    sign(Review.objects.get())
    assert (load_revision().state, find_question(client)) == ("approved", None)


@pytest.mark.long("document")
def test_a_later_version_heads_its_review_with_a_new_answer(catalog, ann, paul, sign):
    client, url = start_with_retries(ann, "rest"), f"/integrations/{SLUG}/submit/"
    client.post(url, form(client.get(url), "submit"))
    sign(Review.objects.get())
    Window(client).type("contracts.0.idempotency_header", "X-Once")
    client.post(url, form(client.get(url), "submit") | {"change_note": "A key.", "justification": "Agreed."})
    summary = parse(sign_in(paul).get(f"/integrations/{SLUG}/review/").content).select_one(".review-summary")
    assert "idempotent? Yes, with the header X-Once" in read_text(summary)


@pytest.mark.long("document")
def test_the_plain_form_offers_three_answers_and_changes_between_them(catalog, ann):
    start_with_retries(ann, "rest")
    pointer = load_root().descend("contracts.0").pointer
    answers = {
        "yes, with the header Idempotency-Key": (True, None, "Idempotency-Key"),
        "yes, by its nature": (True, True, None),
        "no": (False, None, None),
    }
    for text, stored in answers.items():
        block = PlainForm(ann, pointer)
        offered = {option["value"] for option in block.html.select("[name='contracts.0.idempotent'] option")}
        assert {value for value in offered if value.startswith("yes") or value == "no"} == answers.keys()
        assert not block.html.select("[name='contracts.0.idempotent_by_nature']")
        block.save({"contracts.0.idempotent": text}, act="done")
        contract = load_revision().record.contracts[0]
        assert (contract.idempotent, contract.idempotent_by_nature, contract.idempotency_header) == stored


@pytest.mark.long("document")
@pytest.mark.parametrize("field", ["timeouts.total_ms", "timeouts.read_ms"])
def test_submit_warns_of_own_retries_at_the_first_timeout(catalog, ann, sign, field):
    client, url, warning = start(ann, "rest"), f"/integrations/{SLUG}/submit/", "times out is sent again"
    assert warning not in client.get(url).text
    for seconds, is_first in ((2, True), (3, False)):
        Window(client).type(f"contracts.0.policy.{field}", f"{seconds} s")
        page = client.get(url)
        assert page.status_code == 200 and (warning in page.text) == is_first
        if is_first:
            client.post(url, form(page, "submit"))
            sign(Review.objects.get())


@pytest.mark.long("document")
def test_submit_only_warns_of_own_retries_before_the_first_signed_ones(catalog, ann, sign):
    client, url = start_with_retries(ann, "rest"), f"/integrations/{SLUG}/submit/"
    page = client.get(url)
    assert "the attempts multiply" in page.text
    client.post(url, form(page, "submit"))
    sign(Review.objects.get())
    Window(client).type("contracts.0.policy.retry.max_retries", "1")
    page = client.get(url)
    assert "the attempts multiply" not in page.text
    assert "The SDKs send any unlisted PUT or DELETE up to 2 times in total, counting retries." in page.text


@pytest.mark.long("document")
@pytest.mark.parametrize(("kind", "words"), [("rest", '"Idempotency-Key"'), ("grpc", "grpc")])
def test_the_searches_of_the_upgrade_steps_list_the_old_default(catalog, ann, kind, words):
    client = start_with_retries(ann, kind)
    answer(client, "Idempotency-Key", "header" if kind == "rest" else "nature")
    page = parse(client.get("/search/", {"q": f"{words} in:contracts"}).content)
    assert page.select(f"main a[href^='{DESIGN}']")


def test_after_no_an_operations_key_asks_for_no_header():
    operation = {"name": "pay", "method": "POST", "path": "/payments", "headers": [{"name": "Idempotency-Key"}]}
    for idempotent in (None, False):
        record = DesignRecord.model_validate(
            {"contracts": [{"name": "api", "protocol": "rest", "idempotent": idempotent, "operations": [operation]}]}
        )
        codes = [finding.code for finding in check(record)]
        assert ("idempotency-header-unstated" in codes) == (idempotent is None)
