"""Two consumers get duplicates, failures, kills and a redrive. Each event has one effect, or is a dead letter."""

import os
from contextlib import ExitStack, closing
from functools import partial
from uuid import uuid4

import pytest

from registry.dead_letters import failure_headers
from tests.sdk.consumers.fleet import TOPICS, Fleet, Member
from tests.sdk.consumers.ledger import CASES, sign_topics
from tests.sdk.consumers.programs import CONSUMERS
from tests.sdk.consumers.queues import RabbitQueues, RedisQueues

pytestmark = pytest.mark.brokers
EVENTS = CASES["events"]


@pytest.fixture(params=[pytest.param("rabbitmq", marks=pytest.mark.long("sdks")), "redis"])
def connect(request):
    if request.param == "rabbitmq":
        return partial(RabbitQueues, request.getfixturevalue("rabbitmq_url"), uuid4().hex)
    return partial(RedisQueues, os.environ["REDIS_URL"], uuid4().hex)


@pytest.fixture
def queues(connect):
    with closing(connect("judge")) as queues:
        for topic in TOPICS:
            queues.declare(topic)
            queues.declare(f"{topic}.dlq")
        yield queues


@pytest.fixture(params=CONSUMERS)
def fleet(request, connect, registry, ledger):
    sign_topics(registry)
    fleet = Fleet(CONSUMERS[request.param](), registry, ledger)
    with ExitStack() as stack:
        for name in ("first", "second"):
            fleet.members.append(stack.enter_context(closing(Member(fleet, connect(name)))))
        yield fleet


@pytest.mark.long("sdks")
def test_each_event_has_one_effect_or_is_a_dead_letter(fleet, queues, ledger):
    for name, event in EVENTS.items():
        for _ in range(event.get("copies", 1)):
            fleet.publish(queues, event.get("topic", "orders"), name, {})
    fleet.drain()
    letters = take_dead_letters(queues)
    check_events(ledger, letters, EVENTS)
    assert not fleet.kills

    # The window of clicks has passed, and that of orders has not.
    ledger.age_ids("2 days")
    fleet.members[0].process.query("forget")
    fleet.publish(queues, "orders", "plain", {})
    for letter in letters:
        # Like a shovel, this redrive keeps all headers.
        fleet.publish(queues, letter.queue.removesuffix(".dlq"), letter.event, letter.headers)
    fleet.drain()
    redriven_events = {name: event.get("after_redrive", event) for name, event in EVENTS.items()}
    check_events(ledger, take_dead_letters(queues), redriven_events)


def take_dead_letters(queues):
    letters = []
    for topic in TOPICS:
        while letter := queues.receive(f"{topic}.dlq"):
            queues.acknowledge(letter)
            letters.append(letter)
            failure = failure_headers.parse(tuple(letter.headers.items()))
            assert (failure.origin, failure.consumer, failure.message) == (topic, "billing", "the bank is closed")
            assert failure.attempts == CASES["topics"][topic]["retry"]["max_retries"] + 1
            assert all((failure.error_class, failure.stack, failure.died_at))
    return letters


def check_events(ledger, letters, events):
    dead_events = [letter.event for letter in letters]
    for name, event in events.items():
        ends = (ledger.count_effects(name), dead_events.count(name))
        assert ends == ((0, 1) if event.get("is_dead") else (1, 0)), name
        assert ledger.count_tries(name) == event["tries"], name
