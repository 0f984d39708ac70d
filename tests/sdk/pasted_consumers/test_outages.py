"""Whatever stops meanwhile, each event has exactly one effect or is a dead letter."""

import time

import pytest

from tests.sdk.pasted_consumers.services import wait_for
from tests.sdk.pasted_consumers.stories import (
    build_events,
    list_dead_bodies,
    list_obstacles,
    sign_delays,
    sum_last_report,
)

pytestmark = pytest.mark.long("consumers")
OUTAGE_S = 30
"""Longer than 20 deliveries of a consumer that returns its message every second."""


def test_a_database_outage_loses_nothing_and_uses_no_try(billing, mailer, broker, registry):
    names = [f"order-{number}" for number in range(50)]
    sign_delays(registry, broker)  # any failed try would be a dead letter
    billing.paste()
    mailer.paste(ordering="strict")
    broker.publish(*build_events("first"))
    billing.wait_for_effects("first")
    mailer.wait_for_effects("first")
    broker.publish(*build_events(*names[:25]))
    with billing.stop_database():
        broker.publish(*build_events(*names[25:]))
        time.sleep(OUTAGE_S)
    billing.wait_for_effects("first", *names)
    wait_for(mailer.list_effects, ["first", *names])
    assert list_dead_bodies(broker) == []
    assert list_obstacles(registry) == {"database"}


def test_kills_and_a_restart_of_the_broker_lose_nothing(billing, broker, registry):
    good_names, bad_names = [], []
    sign_delays(registry, broker, 200, 2_000)
    billing.paste()
    for batch in range(4):
        names = [f"order-{batch}-{number}" for number in range(30)]
        good_names += names
        bad_names.append(f"bad-{batch}")
        effect_count = len(billing.list_effects())
        broker.publish(*build_events(bad_names[-1], *names, *names[:5]))
        wait_for(lambda before=effect_count: len(billing.list_effects()) > before, True)
        if batch < 3:
            billing.kill()
            billing.start()
    broker.restart()
    broker.publish(*build_events("last"))
    billing.wait_for_effects(*good_names, "last")
    wait_for(lambda: set(list_dead_bodies(broker)), set(build_events(*bad_names)))


def test_after_a_failover_the_consumer_leaves_the_old_primary(billing, broker, registry):
    sign_delays(registry, broker)
    billing.paste(ordering="strict")
    broker.publish(*build_events("first"))
    billing.wait_for_effects("first")
    with billing.reach_old_primary():
        broker.publish(*build_events("second", "third"))
        wait_for(lambda: sum_last_report(registry, "postponed") >= 3, True)
    wait_for(billing.list_effects, ["first", "second", "third"], seconds=30)
    assert (list_dead_bodies(broker), list_obstacles(registry)) == ([], {"database"})


def test_a_stop_interrupts_a_wait_and_sends_the_last_report(billing, broker, registry):
    registry.report_answer["report_every_seconds"] = 600
    sign_delays(registry, broker, 600_000)
    broker.publish(*build_events("first", "bad", "last"))
    billing.paste(ordering="strict")
    wait_for(billing.count_failures, 1)
    billing.process.terminate()
    billing.process.wait(20)
    assert (sum_last_report(registry, "processed"), sum_last_report(registry, "retried")) == (1, 1)
    billing.repair()
    billing.start()
    wait_for(billing.list_effects, ["first", "bad", "last"])
