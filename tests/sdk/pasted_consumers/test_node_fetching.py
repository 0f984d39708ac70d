"""Node's loop fetches from Kafka by itself, so it must do what the other languages leave to their clients."""

from functools import partial

import confluent_kafka
import pytest
from confluent_kafka.cimpl import NewPartitions

from tests.sdk.pasted_consumers.programs_node import build_for_kafka
from tests.sdk.pasted_consumers.services import wait_for
from tests.sdk.pasted_consumers.stories import build_events, sign_delays, sum_last_report

pytestmark = [pytest.mark.long("consumers"), pytest.mark.parametrize("program", ["node-kafka"])]


def send(producer, broker, *names):
    for body in build_events(*names):
        producer.produce(broker.topic, body, partition=0)
    assert producer.flush(30) == 0


def test_aborted_transactions_have_no_effect_and_leave_no_lag(billing, broker, registry):
    producer = confluent_kafka.Producer(broker.settings | {"transactional.id": broker.topic})
    producer.init_transactions(60)
    for name in ("aborted-1", "first", "aborted-2", "second", "aborted-3"):
        producer.begin_transaction()
        send(producer, broker, name)
        if name.startswith("aborted"):
            producer.abort_transaction(30)
        else:
            producer.commit_transaction(30)
    sign_delays(registry, broker)
    billing.paste()
    wait_for(lambda: broker.read_committed_offset("billing", 0), 10)
    assert (billing.list_effects(), broker.read_dead_letters()) == (["first", "second"], [])


def test_each_compression_is_read(billing, broker, registry):
    names = []
    for codec in ("gzip", "snappy", "lz4", "zstd"):
        names += [f"{codec}-{number}-{'x' * 200}" for number in range(3)]  # a short batch would stay uncompressed
        send(confluent_kafka.Producer(broker.settings | {"compression.type": codec}), broker, *names[-3:])
    sign_delays(registry, broker)
    billing.paste()
    wait_for(billing.list_effects, names)


def test_a_restart_goes_on_in_the_middle_of_a_batch(billing, broker, registry):
    send(confluent_kafka.Producer(broker.settings | {"linger.ms": 1_000}), broker, "before", "bad", "after")
    sign_delays(registry, broker, 600_000)
    billing.paste()
    wait_for(billing.count_failures, 1)
    billing.process.terminate()
    assert billing.process.wait(20) == 0
    assert broker.read_committed_offset("billing", 0) == 1
    billing.repair()
    billing.start()
    wait_for(billing.list_effects, ["before", "bad", "after"])
    wait_for(lambda: sum_last_report(registry, "processed"), 2)
    assert sum_last_report(registry, "duplicates") == 0


def test_a_new_partition_is_read(billing, broker, registry):
    sign_delays(registry, broker)
    broker.publish(*build_events("old"))
    billing.paste()
    wait_for(billing.list_effects, ["old"])
    broker.admin.create_partitions([NewPartitions(broker.topic, 4)])[broker.topic].result()
    wait_for(lambda: len(broker.producer.list_topics(broker.topic).topics[broker.topic].partitions), 4)
    broker.publish(*build_events("new"), partition=3)
    wait_for(billing.list_effects, ["old", "new"])


def test_a_group_that_begins_at_the_end_skips_only_once(billing, broker, registry):
    sign_delays(registry, broker)
    broker.publish(*build_events("skipped"))
    billing.build = partial(build_for_kafka, fallbackMode="latest")
    billing.paste()
    wait_for(lambda: broker.read_committed_offset("billing", 1), 1)
    billing.kill()
    broker.publish(*build_events("meanwhile"))
    billing.start()
    wait_for(billing.list_effects, ["meanwhile"])
