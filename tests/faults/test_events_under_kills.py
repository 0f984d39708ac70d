"""Events take effect once, even if their consumers are killed: real processes, a real stream and SIGKILL."""

import os
import random
import signal
import time
from collections import Counter
from collections.abc import Iterator
from dataclasses import replace

import psycopg
import pytest
import redis
from integration_registry import schema

from tests.database import owner_url
from tests.faults import crew
from tests.faults.consumer import GROUP, PROCESSED_TABLE, ConsumerConfig, consume
from tests.faults.crew import Crew
from tests.sdk.conftest import wait_until

pytestmark = pytest.mark.faults

EVENTS = int(os.environ.get("EVENTS", "150"))
KILLS = int(os.environ.get("KILLS", "15"))
"""Set EVENTS=10000 KILLS=500 for a longer test."""
STEPS = ("acted", "committed")
"""The steps after which a kill can leave an event half processed."""


@pytest.fixture
def errand(transactional_db: None) -> Iterator[ConsumerConfig]:
    """A stream with a consumer group, and a table that records each effect."""
    crew.prepare("tests.faults.consumer")
    config = ConsumerConfig(owner_url(), os.environ["REDIS_URL"], "killed.events", "")
    with psycopg.connect(config.database, autocommit=True) as database, redis.Redis.from_url(config.broker) as broker:
        database.execute(schema(PROCESSED_TABLE))
        database.execute("CREATE TABLE killed_payments (event_id text)")
        broker.xgroup_create(config.stream, GROUP, mkstream=True)
        yield config
        database.execute(f"DROP TABLE killed_payments, {PROCESSED_TABLE}")
        broker.delete(config.stream)


@pytest.mark.long("kills")
def test_sdk_applies_every_event_once_under_kills(errand: ConsumerConfig) -> None:
    effects = count_effects_under_kills(replace(errand, recipe="once"))
    assert effects == {f"evt-{number}": 1 for number in range(EVENTS)}


@pytest.mark.long("kills")
def test_template_recipe_duplicates_effects_under_kills(errand: ConsumerConfig) -> None:
    effects = count_effects_under_kills(replace(errand, recipe="template"))
    print(f"{sum(count > 1 for count in effects.values())} of {EVENTS} events took effect more than once.")
    assert set(effects) == {f"evt-{number}" for number in range(EVENTS)}
    assert max(effects.values()) >= 2


def count_effects_under_kills(errand: ConsumerConfig) -> Counter[str]:
    """Return how often each event took effect. First kills a consumer after each step, then others at random times."""
    with redis.Redis.from_url(errand.broker) as broker:
        send(broker, errand.stream, range(len(STEPS)))
        for step in STEPS:
            dying = Crew(consume, 1, (replace(errand, dies_after=step),))
            dying.start()
            dying.alive[0].join(20)
            assert dying.alive[0].exitcode == -signal.SIGKILL
        chance, consumers = random.Random(errand.stream), Crew(consume, 3, (errand,))
        try:
            consumers.start()
            for kill_number in range(KILLS):
                send(broker, errand.stream, range(EVENTS * kill_number // KILLS, EVENTS * (kill_number + 1) // KILLS))
                time.sleep(chance.uniform(0, 0.04))
                consumers.kill(chance)
            wait_until(lambda: is_done(broker, errand.stream), 60)
        finally:
            consumers.end()
    with psycopg.connect(errand.database) as database:
        return Counter(event for (event,) in database.execute("SELECT event_id FROM killed_payments"))


def send(broker: redis.Redis, stream: str, numbers: range) -> None:
    """Publish events as a producer would, with every fifth one sent twice."""
    for number in numbers:
        for _ in range(2 if number % 5 == 0 else 1):
            broker.xadd(stream, {"id": f"evt-{number}"})


def is_done(broker: redis.Redis, stream: str) -> bool:
    [group] = broker.xinfo_groups(stream)
    return (group["lag"], group["pending"]) == (0, 0)
