"""Each answer of a consumer agrees with its case, with the database, and with the counts that it reports."""

import json
from contextlib import closing

import pytest
from sdk_contract.harness import Harness
from sdk_contract.provider import Provider, Reply

from tests.sdk.consumers.answers import ANSWERS, IDS, TOPICS, build_id_case, check_answer, check_reports, list_counts
from tests.sdk.consumers.ledger import CASES, sign_topics, start
from tests.sdk.consumers.programs import CONSUMERS


def list_cases():
    for name, case in (CASES["deliveries"] | ANSWERS["cases"]).items():
        for state in case.get("registries", ["current"]):
            yield pytest.param(case, state, id=f"{name}-{state}")
    for name, case in IDS.items():
        yield pytest.param(build_id_case(case), "current", id=f"the ID of {name}")


@pytest.fixture(scope="module", params=CONSUMERS)
def consumer(request):
    with closing(Harness(CONSUMERS[request.param]())) as harness:
        yield harness


@pytest.fixture(scope="module")
def providers():
    with Provider() as healthy, Provider() as failing:
        failing.default_reply = Reply(500)
        yield {"healthy": healthy, "failing": failing}


def build_contracts(providers):
    contracts = {}
    for name, settings in ANSWERS["contracts"].items():
        contracts[name] = {"protocol": "rest", **settings}
        contracts[name]["endpoint"] = providers[contracts[name].pop("provider")].url
    return contracts


def count_calls(providers):
    return sum(len(provider.seen) for provider in providers.values())


@pytest.mark.long("sdks")
@pytest.mark.parametrize(("case", "state"), list(list_cases()))
def test_answers(consumer, registry, ledger, providers, case, state):
    if state != "unsigned":
        sign_topics(registry, TOPICS, contracts=build_contracts(providers))
    if state == "down":
        registry.stop()
    call_count = count_calls(providers) + case.get("calls", 0)
    start(consumer, registry, ledger, case.get("topics", TOPICS), is_off=state == "off")
    for step in case["steps"]:
        check_answer(consumer, ledger, step)
    consumer.query("stop")
    if "counts" in case:
        check_reports(registry, case)
    else:
        assert list_counts(registry) == []
    assert count_calls(providers) == call_count
    assert "order-4711" not in json.dumps(registry.reports)


@pytest.fixture(scope="module")
def colleague():
    """Another process of the same group, which for Java and Node.js is also in another language."""
    with closing(Harness(CONSUMERS["psycopg"]())) as harness:
        yield harness


@pytest.mark.long("sdks")
@pytest.mark.parametrize("is_keeping", [True, False])
@pytest.mark.parametrize(("topic", "after_window"), [("orders", "done"), ("notes", "duplicate")])
def test_processes_of_a_group_keep_each_others_ids(
    consumer, colleague, registry, ledger, is_keeping, topic, after_window
):
    """The window of clicks is an hour, that of orders 30 days, and notes have none."""
    keeper, cleaner = (consumer, colleague) if is_keeping else (colleague, consumer)
    sign_topics(registry, TOPICS)
    start(keeper, registry, ledger, [topic])
    start(cleaner, registry, ledger, ["clicks"])
    keeper.query("forget")
    check_answer(keeper, ledger, {"message": {"topic": topic}, "reason": "done"})
    for age, reason in (("29 days", "duplicate"), ("2 days", after_window)):
        ledger.age_ids(age)
        keeper.query("forget")
        cleaner.query("forget")
        check_answer(keeper, ledger, {"message": {"topic": topic}, "reason": reason})

    keeper.query("stop")
    ledger.age_ids("2 hours")
    ledger.lapse_windows()
    cleaner.query("forget")
    assert ledger.list_ids() == []
    cleaner.query("stop")
