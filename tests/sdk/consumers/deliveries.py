"""Sends one step of a case to a consumer, and compares its answer with the database."""

from collections import Counter

from sdk_contract.registry import INTEGRATION

from tests.sdk.consumers.ledger import CASES, list_handler_steps

MESSAGE = {"topic": "orders", "event_id": "order-4711", "source": None, "try_number": None, "in_transaction": False}
COUNTERS = {"done": "processed", "duplicate": "duplicates", "retry": "retried", "dead_letter": "dead"}


def check_step(consumer, ledger, step):
    if "before" in step:
        ledger.execute(step["before"])
    if "forget_after" in step:
        ledger.age_ids(step["forget_after"])
        consumer.query("forget")
    effects = ledger.count_effects("plain") + step.get("effects", step["action"] == "done")
    message = {name: step.get(name, default) for name, default in MESSAGE.items()}
    answer = consumer.query("handle", **message, steps=list_handler_steps("plain", step.get("handler", "work")))
    for name in step.keys() & {"action", "delay_ms", "dead_letter", "is_handler_error"}:
        assert answer.get(name) == step[name], (step, answer)
    assert step.get("headers", {}).items() <= answer.get("headers", {}).items()
    assert (ledger.count_effects("plain"), ledger.count_open_transactions()) == (effects, 0), step


def read_counts(registry):
    counts: Counter[tuple[str, str]] = Counter()
    integrations = registry.reports[-1]["integrations"] if registry.reports else {}
    for entry in integrations.get(INTEGRATION, {}).get("messages", []):
        assert entry.keys() == {"topic", "group", *COUNTERS.values()}
        assert entry["group"] == CASES["group"]
        counts.update({(entry["topic"], counter): entry[counter] for counter in COUNTERS.values()})
    return counts
