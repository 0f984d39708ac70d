"""With Spring Boot's pool, managers, proxies and hooks, a consumer's answer agrees with its database."""

from contextlib import ExitStack, closing
from functools import cache

import pytest
from sdk_contract.harness import Harness

from tests.sdk.consumers.answers import build_message, check_answer, list_counts
from tests.sdk.consumers.ledger import CASES, sign_topics, start
from tests.sdk.consumers.spring_boot import SOURCES, compile_consumer
from tests.sdk.java_programs import SPRING_CLOUD_BY_BOOT

pytestmark = pytest.mark.long("sdks")

SHARED_CASES = {name: case for name, case in CASES["deliveries"].items() if "registries" not in case}
PERSIST = {"persist": "plain"}
FAILURES = {
    "a checked exception": {"fail": "closed"},
    "a flush that fails": {"persist": "refused"},
    "a swallowed failure of a joined method": {"swallow_joined_failure": True},
    "a listener that fails": {"before_commit": {"fail": "closed"}},
    "a listener that swallows an error": {"before_commit": {"sql": "SELECT 1/0", "swallow": True}},
    "a listener that marks for rollback": {"before_commit": {"swallow_joined_failure": True}},
}


def receive(consumer, *steps, topic="orders"):
    return consumer.query("receive", message=build_message({"topic": topic}), steps=steps)


@pytest.fixture(scope="module", params=SPRING_CLOUD_BY_BOOT)
def find_consumer(request, tmp_path_factory):
    """Boot starts slowly, so the tests of one manager share a process."""
    java = compile_consumer(request.param, tmp_path_factory.mktemp("boot"), SOURCES / "BootConsumer.java")
    with ExitStack() as stack:
        yield cache(lambda manager: stack.enter_context(closing(Harness([*java, "example.BootConsumer", manager]))))


@pytest.fixture
def start_with(find_consumer, registry, ledger):
    def start_consumer(manager, topics=CASES["topics"]):
        start(find_consumer(manager), registry, ledger, topics)
        return find_consumer(manager)

    sign_topics(registry)
    return start_consumer


@pytest.mark.parametrize("case", SHARED_CASES.values(), ids=list(SHARED_CASES))
@pytest.mark.parametrize("manager", ["jpa", "jdbc"])
def test_each_manager_passes_the_shared_cases(start_with, ledger, manager, case):
    consumer = start_with(manager, case.get("topics", CASES["topics"]))
    for step in case["steps"]:
        check_answer(consumer, ledger, step)


@pytest.mark.parametrize("failure", FAILURES)
def test_a_failure_rolls_back_the_entity_and_the_claim(start_with, ledger, failure):
    consumer = start_with("jpa")
    ledger.execute("ALTER TABLE effects ADD CHECK (event <> 'refused')")
    assert receive(consumer, PERSIST, FAILURES[failure])["reason"] == "retry"
    assert ledger.count_effects("plain") == 0
    assert receive(consumer, PERSIST)["reason"] == "done"
    assert ledger.count_effects("plain") == 1


def test_a_separate_transaction_does_not_commit_the_claim(start_with, ledger):
    consumer = start_with("jpa")
    steps = [PERSIST, {"apart": {"persist": "log"}}]
    assert receive(consumer, *steps, {"fail": "closed"})["reason"] == "retry"
    assert receive(consumer, *steps)["reason"] == "done"
    assert (ledger.count_effects("plain"), ledger.count_effects("log")) == (1, 2)


@pytest.mark.parametrize("topic", ["orders", "notes"])
def test_a_hook_that_fails_after_the_commit_causes_no_retry(start_with, registry, ledger, topic):
    consumer = start_with("jpa")
    answer = receive(consumer, PERSIST, {"fail_after_commit": True}, topic=topic)
    assert (answer["reason"], answer["error"]) == ("done", "java.lang.IllegalStateException: the mail server is down")
    assert ledger.count_effects("plain") == 1
    consumer.query("stop")
    [counts] = list_counts(registry)
    assert (counts["topic"], counts["processed"], counts["retried"]) == (topic, 1, 0)


@pytest.mark.parametrize(
    ("manager", "reason"), [("foreign", "doesn't manage this DataSource"), ("unsynchronized", "turned off")]
)
def test_an_unsuitable_manager_is_refused(start_with, ledger, manager, reason):
    assert reason in receive(start_with(manager))["error"]
    assert ledger.execute("SELECT * FROM processed_events").fetchall() == []
