"""Whoever enters retries is asked whether a write is safe to repeat, and the provider's signer reads the answer."""

import pytest

from registry.models import Review
from registry.services.authoring import revisions
from tests.console.browsing import browse, form
from tests.console.document.blocks import (
    DESIGN,
    SLUG,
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
    question = find_question(client)
    assert not question.select("[checked], [selected], input.control[value]")
    place = question.find(attrs={"name": "at"})["value"]
    return client.post(question["action"], {"at": place, "text": [header, choice]})


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "choice", "stored", "sentence"),
    [
        ("rest", "no", (False, None), "No."),
        ("rest", "nature", (True, None), "Yes, by its nature."),
        ("rest", "header", (True, "X-Once"), "Yes, with the header X-Once, which the provider has to obey."),
        ("grpc", "no", (None, None), "No, unless the settings of an operation say so."),
        ("grpc", "nature", (True, None), "Yes, by its nature."),
        ("graphql", "no", (None, None), "No, unless the settings of an operation say so."),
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
    assert [finding.code for finding in revisions.list_findings(load_revision()) if not finding.is_checklist] == []
    url = f"/integrations/{SLUG}/submit/"
    client.post(url, form(client.get(url), "submit"))
    summary = parse(browse(paul).get(f"/integrations/{SLUG}/review/").content).select_one(".review-summary")
    assert f"Is a write safe to repeat? {sentence}" in read_text(summary)


def test_the_question_is_no_finding(catalog, ann):
    assert find_question(start_with_retries(ann, "rest"))
    assert [finding for finding in revisions.list_findings(load_revision()) if not finding.is_checklist] == []


def test_a_signed_version_asks_nothing(catalog, ann, sign):
    client, url = start_with_retries(ann, "rest"), f"/integrations/{SLUG}/submit/"
    client.post(url, form(client.get(url), "submit"))
    sign(Review.objects.get())
    assert (load_revision().state, find_question(client)) == ("approved", None)


def test_a_later_version_heads_its_review_with_a_new_answer(catalog, ann, paul, sign):
    client, url = start_with_retries(ann, "rest"), f"/integrations/{SLUG}/submit/"
    client.post(url, form(client.get(url), "submit"))
    sign(Review.objects.get())
    Window(client).type("contracts.0.idempotency_header", "X-Once")
    client.post(url, form(client.get(url), "submit") | {"change_note": "A key.", "justification": "Agreed."})
    summary = parse(browse(paul).get(f"/integrations/{SLUG}/review/").content).select_one(".review-summary")
    assert "Is a write safe to repeat? Yes, with the header X-Once" in read_text(summary)


@pytest.mark.slow
def test_a_header_needs_its_name_and_a_question_is_answered_once(catalog, ann):
    client = start_with_retries(ann, "rest")
    assert "The header's name is missing" in read_text(parse(answer(client, " ", "header").content))
    answer(client, "", "no")
    outcome = run_command(client, "answer", load_root().descend("contracts.0").pointer, "nature")
    assert "no longer open" in outcome["message"]
    assert load_revision().record.contracts[0].idempotent is False


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "words"), [("rest", '"Idempotency-Key"'), ("grpc", "grpc")])
def test_the_searches_of_the_upgrade_steps_list_the_old_default(catalog, ann, kind, words):
    client = start_with_retries(ann, kind)
    answer(client, "Idempotency-Key", "header" if kind == "rest" else "nature")
    page = parse(client.get("/search/", {"q": f"{words} in:contracts"}).content)
    assert page.select(f"main a[href^='{DESIGN}']")
