"""Sends one step of a case to `receive`, and compares its answer and its reports with the case and the database."""

import json
from collections import Counter

from sdk_contract.registry import INTEGRATION

from server.places import PROJECT
from tests.sdk.consumers.ledger import CASES, list_handler_steps

ANSWERS = json.loads((PROJECT / "sdk/contract/answers.json").read_text("utf-8"))
IDS = json.loads((PROJECT / "sdk/contract/ids.json").read_text("utf-8"))
TOPICS = CASES["topics"] | ANSWERS["topics"]
COUNTERS = ("processed", "duplicates", "retried", "dead", "postponed")
ANSWER_FIELDS = {"action", "reason", "delay_ms", "holds_others", "destination", "queue_arguments", "expiration"}
OTHER_FIELDS = {
    "before",
    "forget_after",
    "message",
    "handler",
    "in_transaction",
    "effects",
    "stored_id",
    "headers",
    "error",
}


def build_message(options):
    """A case states `id_from` as "cloudevents", unless it has another value, or null for none."""
    message = {"topic": "orders", "id_from": "cloudevents", "body": {"id": "order-4711"}, **options}
    if isinstance(message["body"], dict | list):
        message["body"] = json.dumps(message["body"])
    if message["id_from"] is None:
        del message["id_from"]
    return message


def build_id_case(case):
    message = {name: part for name, part in case.items() if name != "id"} | {"id_from": None}
    if case["id"] is None:
        return {"steps": [{"message": message, "reason": "dead_letter", "error": "no ID"}], "counts": {"dead": 1}}
    return {"steps": [{"message": message, "reason": "done", "stored_id": case["id"]}], "counts": {"processed": 1}}


def check_answer(consumer, ledger, step):
    assert step.keys() <= ANSWER_FIELDS | OTHER_FIELDS
    if "before" in step:
        ledger.execute(step["before"])
    if "forget_after" in step:
        ledger.age_ids(step["forget_after"])
        consumer.query("forget")
    effects = ledger.count_effects("plain") + step.get("effects", step.get("reason") == "done")
    answer = consumer.query(
        "receive",
        message=build_message(step["message"]) if "message" in step else None,
        steps=list_handler_steps("plain", step.get("handler", "work")),
        in_transaction=step.get("in_transaction", False),
    )
    for name in step.keys() & ANSWER_FIELDS:
        assert answer.get(name) == step[name], (step, answer)
    for name, text in step.get("headers", {}).items():
        assert answer["headers"].get(name) == text, (step, answer)
    assert step.get("error", "") in answer.get("error", "")
    assert (ledger.count_effects("plain"), ledger.count_open_transactions()) == (effects, 0), step
    if "stored_id" in step:
        assert step["stored_id"] in ledger.list_ids()


def list_counts(registry):
    integrations = registry.reports[-1]["integrations"] if registry.reports else {}
    return integrations.get(INTEGRATION, {}).get("messages", [])


def check_reports(registry, case):
    entries = list_counts(registry)
    for counter in COUNTERS:
        assert sum(entry[counter] for entry in entries) == Counter(case["counts"])[counter], counter
    assert {entry["group"] for entry in entries} == {CASES["group"]}
    stuck_entries = [entry for entry in entries if "stuck_seconds" in entry]
    assert [entry["stuck_on"] for entry in stuck_entries] == case.get("stuck_on", [])
    assert all(entry["stuck_seconds"] >= case.get("least_stuck_seconds", 0) for entry in stuck_entries)
    attempts = set()
    for report in registry.resolved:
        assert report["group"] == CASES["group"]
        attempts.update(report["attempts"])
    assert sorted(attempts) == case.get("resolved", [])
