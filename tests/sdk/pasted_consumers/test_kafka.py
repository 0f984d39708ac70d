"""On three partitions, each event has exactly one effect or is a dead letter, and each key keeps its order."""

import json
import time

import pytest

from registry.dead_letters.failure_headers.hops import read_hops
from tests.sdk.pasted_consumers.brokers import POLL_INTERVAL_MS
from tests.sdk.pasted_consumers.programs import ON_KAFKA
from tests.sdk.pasted_consumers.services import wait_for
from tests.sdk.pasted_consumers.stories import build_events, list_dead_bodies, sign_delays, sum_last_report

pytestmark = [pytest.mark.long("consumers"), pytest.mark.parametrize("program", ON_KAFKA)]
KEYS = ["north", "east", "south", "west", "inland", "coast"]


def test_a_long_delay_holds_only_its_partition_and_its_offset(billing, broker, registry):
    sign_delays(registry, broker, POLL_INTERVAL_MS + 3_000, POLL_INTERVAL_MS + 3_000)
    broker.publish(*build_events("before", "bad", "after"), partition=0)
    billing.paste()
    wait_for(lambda: billing.count_failures() > 0, True)
    broker.publish(*build_events("elsewhere"), partition=2)
    wait_for(billing.list_effects, ["before", "elsewhere"])
    wait_for(billing.count_failures, 2)
    assert broker.read_committed_offset("billing", 0) <= 1
    wait_for(billing.list_effects, ["before", "elsewhere", "after"])
    assert (list_dead_bodies(broker), billing.count_failures()) == (build_events("bad"), 3)
    wait_for(lambda: broker.read_committed_offset("billing", 0), 3)


def test_a_backlog_that_outlasts_the_poll_interval_is_read_once(billing, broker, registry):
    names = [f"order-{number}" for number in range(POLL_INTERVAL_MS // 15)]  # each takes 20 ms
    sign_delays(registry, broker)
    broker.publish(*build_events(*names))
    billing.paste()
    wait_for(billing.list_effects, names)
    wait_for(lambda: broker.read_committed_offset("billing", 1), len(names))
    wait_for(lambda: sum_last_report(registry, "processed"), len(names))
    assert sum_last_report(registry, "duplicates") == 0


def test_a_dead_letter_keeps_its_bytes_and_names_its_partition(billing, broker, registry):
    own_headers = [("trace", b"\xff\x00"), ("via", b"shop"), ("via", b"gateway"), ("note", None)]
    sign_delays(registry, broker)
    broker.publish(b"\xfe<order>", key=b"\x00\xfftenant", partition=2, headers=own_headers)
    broker.publish(None, key=None, partition=2, headers=[("x-registry-partition", b"9")])
    billing.execute("ALTER TABLE effects ADD CHECK (event NOT LIKE 'deleted%')")  # so that the tombstone fails
    billing.paste()
    wait_for(lambda: len(broker.read_dead_records()), 2)
    letter, tombstone = broker.read_dead_records()
    assert (letter.key(), letter.value()) == (b"\x00\xfftenant", b"\xfe<order>")
    assert (tombstone.key(), tombstone.value()) == (None, None)
    added_names = ("x-registry-", "message_id")
    assert [header for header in letter.headers() if not header[0].startswith(added_names)] == own_headers
    assert dict(letter.headers())["message_id"].startswith(b"2-0-"), (
        "A message without an ID keeps its position as one."
    )
    for offset, record in enumerate((letter, tombstone)):
        [hop] = read_hops(tuple(header for header in record.headers() if header[1]), "kafka")
        assert (hop.name, hop.partition) == (broker.topic, 2)
        assert dict(record.headers())["x-registry-offset"] == str(offset).encode()


def test_a_message_that_only_fits_compressed_becomes_a_dead_letter(billing, broker, registry):
    body = b"<line/>" * 300_000
    sign_delays(registry, broker)
    broker.publish_compressed(body)
    billing.paste()
    wait_for(lambda: [record.value() == body for record in broker.read_dead_records()], [True])


def test_an_event_without_an_id_is_known_by_its_position_also_after_a_redrive(billing, mailer, broker, registry):
    sign_delays(registry, broker)
    broker.publish(*(json.dumps({"name": name}) for name in ("paid", "paid", "bad")))
    billing.paste(envelope="none")
    mailer.paste(envelope="none")
    wait_for(lambda: len(broker.read_dead_letters()), 1)
    [(body, headers)] = broker.read_dead_letters()
    partition, offset, timestamp_ms = headers["message_id"].split("-")
    assert (partition, offset) == ("1", "2")
    assert int(timestamp_ms) / 1_000 == pytest.approx(time.time(), abs=300)
    billing.repair()
    broker.publish(body, headers={"message_id": headers["message_id"]})
    broker.publish(json.dumps({"name": "last"}))
    wait_for(billing.list_effects, ["paid", "paid", "bad", "last"])
    wait_for(mailer.list_effects, ["paid", "paid", "bad", "last"])


def test_a_waiting_message_keeps_its_tries_if_its_partition_stays(billing, broker, registry):
    """A second member takes one or two of the partitions, and gives them back when it is stopped."""
    sign_delays(registry, broker, 600_000)
    for partition in range(3):
        broker.publish(*build_events(f"bad-{partition}", f"after-{partition}"), partition=partition)
    billing.paste()
    wait_for(billing.count_failures, 3)
    second = billing.start()
    wait_for(lambda: broker.count_members("billing"), 2)
    wait_for(lambda: billing.count_failures() > 3, True)
    second.terminate()
    second.wait(20)
    wait_for(lambda: broker.count_members("billing"), 1)
    time.sleep(3)
    assert billing.count_failures() in (4, 5)
    assert (billing.list_effects(), list_dead_bodies(broker)) == ([], [])


def test_rebalances_and_kills_keep_the_order_of_each_key(billing, broker, registry):
    sign_delays(registry, broker, 300, 1_500)
    good_names: dict[str, list[str]] = {key: [] for key in KEYS}
    bad_names = []

    def send_batch():
        effect_count = len(billing.list_effects())
        for index, key in enumerate(KEYS):
            names = [f"{key}-{len(good_names[key]) + number}" for number in range(10)]
            good_names[key] += names
            bad_names.append(f"bad-{names[0]}")
            events = build_events(*names[:5], bad_names[-1], *names[5:], names[0])
            broker.publish(*events, key=key, partition=index % 3)
        wait_for(lambda: len(billing.list_effects()) > effect_count, True)

    def list_effects_by_key():
        effects = billing.list_effects()
        return {key: [name for name in effects if name.startswith(f"{key}-")] for key in KEYS}

    billing.paste()
    first = billing.process
    send_batch()
    second = billing.start()
    send_batch()
    wait_for(lambda: broker.count_members("billing"), 2)
    send_batch()
    billing.kill(first)
    billing.start()
    send_batch()
    wait_for(lambda: broker.count_members("billing"), 2)
    second.terminate()
    send_batch()
    wait_for(list_effects_by_key, good_names, seconds=240)
    assert set(list_dead_bodies(broker)) == set(build_events(*bad_names))
