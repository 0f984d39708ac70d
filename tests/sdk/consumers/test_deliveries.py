"""Each answer of a consumer agrees with its case, with the database, and with the counts that it reports."""

import json
from collections import Counter
from contextlib import closing

import pytest
from sdk_contract.harness import Harness
from sdk_contract.registry import INTEGRATION

from tests.sdk.consumers.ledger import CASES, list_handler_steps, sign_topics, start
from tests.sdk.consumers.programs import CONSUMERS

MESSAGE = {"topic": "orders", "event_id": "order-4711", "source": None, "try_number": None, "in_transaction": False}
COUNTERS = {"done": "processed", "duplicate": "duplicates", "retry": "retried", "dead_letter": "dead"}


def list_cases():
    for name, case in CASES["deliveries"].items():
        for state in case.get("registries", ["signed"]):
            yield pytest.param(case, state, id=f"{name}-{state}")


@pytest.fixture(scope="module", params=CONSUMERS)
def consumer(request):
    with closing(Harness(CONSUMERS[request.param]())) as harness:
        yield harness


@pytest.mark.parametrize(("case", "state"), list(list_cases()))
def test_deliveries(consumer, registry, ledger, case, state):
    if state != "older":
        registry.report_answer["accepts_messages"] = True
    if state != "unsigned":
        sign_topics(registry)
    if state == "down":
        registry.stop()
    start(consumer, registry, ledger, case.get("topics", CASES["topics"]), "off" if state == "off" else "signed")
    counts: Counter[tuple[str, str]] = Counter()
    for step in case["steps"]:
        check_step(consumer, ledger, step)
        if state == "signed" and step["action"] in COUNTERS:
            counts[step.get("topic", "orders"), COUNTERS[step["action"]]] += 1
    consumer.query("stop")
    assert read_counts(registry) == counts
    assert "order-4711" not in json.dumps(registry.reports)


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
