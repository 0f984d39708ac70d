"""*Insert the usual values…* shows values that fit the record, and inserts exactly those as an ordinary edit."""

import itertools
import re

import pytest

from registry.authoring import revisions
from registry.design.record import addresses, documents
from registry.design.skeletons import TEMPLATES
from registry.design.skeletons.usual import build_offer
from registry.document import offers
from registry.document.blocks.listing import build_tree
from registry.models import System
from tests.console.document.blocks import (
    DESIGN,
    OPEN_FINDINGS,
    SLUG,
    OpenBlock,
    find_offer,
    insert_usual,
    load_revision,
    parse,
    read_text,
    run_command,
    start,
)

CONTRACT = f"contracts[{SLUG}-api]"
RETRY, BREAKER, ERRORS = f"{CONTRACT}.policy.retry", f"{CONTRACT}.policy.circuit_breaker", f"{CONTRACT}.errors"
FACTS = {
    "retries": ("policy.retry", {"max_retries": 2, "retry_on_statuses": [429, 500, 502, 503]}),
    "breaker": ("policy.circuit_breaker", {"failure_percent": 50}),
    "tokens": ("authentication", {"type": "bearer_jwt"}),
}
WORDS = {"retries": r"retry_|back_?off|retry policy", "breaker": r"circuit|fail_fast", "tokens": r"token|refresh"}


@pytest.fixture
def client(catalog, ann):
    return start(ann)


def list_offered_tables(record):
    contents = []
    for block in build_tree(record).walk_blocks():
        if block.spec.kind == "items" and (offer := build_offer(block, "a")):
            contents.append(offer.content)
    return str(contents).lower()


@pytest.mark.parametrize("protocol", ["rest", "grpc", "graphql"])
@pytest.mark.parametrize("stated", [set(names) for size in range(4) for names in itertools.combinations(FACTS, size)])
def test_rows_only_speak_of_what_the_record_states(protocol, stated):
    record = documents.parse({"contracts": [{"name": "api", "protocol": protocol}]})
    for address, plain in (FACTS[name] for name in stated):
        address = f"contracts.0.{address}"
        record = addresses.replace(record, address, addresses.parse_at(address, plain))
    offered = list_offered_tables(record).replace("refresh_credentials_and_retry_once", "refresh")
    assert {name for name, words in WORDS.items() if re.search(words, offered)} == stated
    assert not re.search("pagerduty|slack|email|channel|dlq|duplicate event", offered)
    assert ("500" in offered) == (protocol != "grpc" and bool(stated - {"tokens"}))


@pytest.mark.long("sweeps")
@pytest.mark.slow
@pytest.mark.parametrize("kind", [template.name for template in TEMPLATES])
def test_inserting_everything_leaves_only_blanks_to_fill(catalog, ann, kind):
    client = start(ann, kind)
    for _ in range(20):
        offer = parse(client.get(DESIGN).content).select_one(".offer:has(button)")
        if offer is None:
            break
        client.post(offer["action"], {"at": offer.find(attrs={"name": "at"})["value"], "text": offer.button["value"]})
    assert offer is None
    assert load_revision().record.testing.environments
    codes = {finding.code for finding in revisions.list_findings(load_revision()) if not finding.is_checklist}
    assert codes <= {"alert-route-incomplete", "refusal-alert-missing", "topics-missing", *OPEN_FINDINGS.get(kind, ())}


@pytest.mark.long("document")
def test_what_is_shown_is_inserted_and_can_be_undone(client):
    empty = load_revision().document
    assert "Connect timeout 500 ms Read timeout 2 s Total timeout 10 s" in " ".join(
        find_offer(client, f"{CONTRACT}.policy.timeouts").get_text(" ").split()
    )
    insert_usual(client, f"{CONTRACT}.policy.timeouts")
    assert load_revision().document["contracts"][0]["policy"] == {
        "timeouts": {"connect_ms": 500, "read_ms": 2_000, "total_ms": 10_000}
    }
    assert find_offer(client, f"{CONTRACT}.policy.timeouts") is None
    run_command(client, "undo")
    assert load_revision().document == empty


@pytest.mark.long("document")
def test_inserted_values_never_change_by_themselves(client, ann):
    for pointer in (RETRY, BREAKER, ERRORS, "testing.scenarios", "monitoring.metrics"):
        insert_usual(client, pointer)
    inserted = load_revision().record
    OpenBlock(ann, f"{CONTRACT}.policy.timeouts").save({"contracts.0.policy.timeouts.total_ms": "1 s"})
    OpenBlock(ann, f"{CONTRACT}.authentication").save({"contracts.0.authentication.type": "basic"})
    record = load_revision().record
    for address in ("contracts.0.policy.retry", "contracts.0.errors", "testing", "monitoring"):
        assert addresses.get(record, address) == addresses.get(inserted, address)


@pytest.mark.long("document")
def test_values_that_were_not_shown_are_refused(client):
    checksum = find_offer(client, ERRORS).button["value"]
    insert_usual(client, BREAKER)
    assert "no longer fit" in run_command(client, "insert", ERRORS, checksum)["message"]
    assert "no longer fit" in run_command(client, "insert", "sla", checksum)["message"]
    assert load_revision().record.contracts[0].errors == ()


@pytest.mark.long("document")
def test_an_edit_elsewhere_redraws_the_offer(client, ann):
    page = parse(client.get(DESIGN).content)
    remarks = {block["data-block"]: block["data-remarks"] for block in page.select("[data-remarks]")}
    assert "once the record states retries, or a circuit breaker" in read_text(find_offer(client, ERRORS))
    window = OpenBlock(ann, BREAKER)
    typed = {"place": window.root.find_nearest(f"{BREAKER}.failure_percent").id, "text": "40"}
    blocks = window.post([{"texts": [typed]}], remarks=remarks).json()["blocks"]
    assert "Fail fast" in blocks[window.root.find_nearest(ERRORS).id]


@pytest.mark.long("document")
def test_typed_retries_keep_their_values_and_their_answers(client, ann):
    typed = {"max_retries": "2", "delays_ms": "1 s, 5 s", "jitter": "not known"}
    OpenBlock(ann, RETRY).save({f"contracts.0.policy.retry.{name}": text for name, text in typed.items()})
    OpenBlock(ann, ERRORS).save(act="paste:contracts.0.errors", pasted="Status\tAction\n500\tescalate")
    insert_usual(client, RETRY)
    retry = load_revision().record.contracts[0].policy.retry
    assert (retry.waits_ms(), retry.jitter, retry.retry_on_statuses) == ((1_000, 5_000), None, (429, 502, 503))


@pytest.mark.long("document")
def test_nothing_is_offered_after_no_retries_or_an_answer(client, ann):
    OpenBlock(ann, RETRY).save({"contracts.0.policy.retry.max_retries": "0"})
    run_command(client, "none", BREAKER)
    assert [find_offer(client, pointer) for pointer in (RETRY, BREAKER)] == [None, None]


def test_listed_errors_get_only_their_missing_actions():
    rows = [{"status": status} for status in ("400", "418", "429", "503")] + [{"status": "404", "action": "escalate"}]
    retry = {"max_retries": 1, "retry_on_statuses": [503]}
    record = documents.parse({"contracts": [{"protocol": "rest", "errors": rows, "policy": {"retry": retry}}]})
    errors = build_tree(record).descend("contracts.0.errors")
    offer = build_offer(errors, "a")
    assert offer
    offers.insert(errors, offer.content)
    actions = ["fix_request", "fix_request", "alert_and_stop", "retry_with_backoff", "escalate"]
    assert [row["action"].stored for row in errors] == actions


@pytest.mark.slow
def test_another_company_gets_none_of_our_error_codes(client):
    assert "VALIDATION_ERROR" in read_text(find_offer(client, ERRORS))
    System.objects.filter(slug="payment-service").update(is_external=True)
    insert_usual(client, ERRORS)
    assert {row.code for row in load_revision().record.contracts[0].errors} == {None}


@pytest.mark.long("document")
def test_a_topics_name_is_typed_once(catalog, ann):
    client = start(ann, "events")
    run_command(client, "add", "events", "stock.reserved")
    OpenBlock(ann, "events[stock.reserved]").save({"events.0.type": "none"})
    insert_usual(client, "events[stock.reserved]")
    insert_usual(client, "ordering")
    record = load_revision().record
    assert [record.events[0].topic, record.topics[0].name, record.ordering[0].topic] == ["stock.reserved"] * 3
    assert {finding.severity for finding in revisions.list_findings(load_revision())} == {"hint"}


@pytest.mark.long("document")
def test_an_event_is_offered_the_webhook_of_the_one_above(catalog, ann):
    client = start(ann, "webhooks")
    run_command(client, "add", "events", "card.PAID\ncard.LOST")
    OpenBlock(ann, "events[card.PAID]").save({"events.0.webhook": "POST /hooks", "events.0.delivery": "In any order"})
    assert load_revision().record.events[1].webhook is None
    insert_usual(client, "events[card.LOST]")
    assert {(event.webhook, event.delivery) for event in load_revision().record.events} == {
        ("POST /hooks", "In any order")
    }
