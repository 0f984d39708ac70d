"""The steps of `sdk/contract/stories.json`. The consumer's table, its log and the broker say what happened."""

import json
import re
import time
from collections.abc import Callable
from functools import partial
from itertools import count

from sdk_contract.registry import INTEGRATION

from tests.sdk.pasted_consumers import editing
from tests.sdk.pasted_consumers.services import wait_for
from tests.sdk.pasted_consumers.stories import build_events, sign_delays

STORED_IDS = "SELECT DISTINCT event_id FROM processed_events WHERE event_id <> 'deduplication-window'"
FILLER = "filler"
"""Begins the names of events that only keep a consumer busy, and are left out of its effects."""


class Story:
    def __init__(self, service, broker, registry):
        self.service, self.broker, self.registry = service, broker, registry
        self.releases, self.filler_numbers = count(1), count()
        self.added_topics = []

    def sign(self, delays_ms):
        sign_delays(self.registry, self.broker, *delays_ms, release=next(self.releases))

    def send(self, events=(), bodies=(), skipped_by=None, **options):
        if skipped_by:
            options["headers"] = {"x-registry-skip": json.dumps({"topic": self.broker.topic, "groups": skipped_by})}
        plain_bodies = [body and json.dumps(body) for body in bodies]
        self.broker.publish(*build_events(*events), *plain_bodies, **options)

    def send_filler(self, partition):
        options = {"partition": partition} if self.broker.kind == "kafka" else {}
        self.send([f"{FILLER}-{next(self.filler_numbers)}"], **options)

    def send_until_read(self, partition):
        """Only then has a group that begins at the end found that end."""

        def send_and_count():
            self.send_filler(partition)
            return len(self.service.list_effects())

        wait_for(lambda: send_and_count() > 2, True)

    def transact(self, events, commits):
        self.broker.publish_in_transaction(*build_events(*events), commits=commits)

    def compact(self):
        self.broker.compact()

    def add_topic(self, events):
        """Each partition gets one of the events."""
        topic = self.broker.add_topic()
        self.added_topics.append(topic)
        for partition, name in enumerate(events):
            event = {"specversion": "1.0", "id": f"{name}-{partition}", "source": "/shop", "name": name}
            self.broker.publish(json.dumps(event), topic=topic, partition=partition)

    def renew_queue(self):
        self.broker.renew_queue(self.service.group)

    def start(self, is_new_group=False, client=None, node_client=None, **options):
        edits: list[Callable[..., None]] = [partial(editing.add_client_settings, client or {}, node_client or {})]
        if is_new_group:
            edits.append(editing.mark_group_as_new)
        self.service.paste(edits=edits, added_topics=self.added_topics, **options)

    def restart(self):
        self.service.start()

    def stop(self):
        self.service.process.terminate()
        self.service.process.wait(20)

    def kill(self):
        self.service.kill()

    def repair(self):
        self.service.repair()

    def pause(self, seconds):
        time.sleep(seconds)

    def expect(self, **expected):
        """Wait for each value in turn, and then see that none has changed meanwhile."""
        readers = {
            "effects": self.list_effects,
            "stored_ids": partial(self.service.execute, STORED_IDS),
            "failures": self.service.count_failures,
            "dead_letters": lambda: len(self.broker.read_dead_letters()),
            "dead_headers": lambda: {name: self.get_dead_header(name) for name in expected["dead_headers"]},
            "is_compressed": lambda: self.broker.is_dead_letter_compressed(),  # only Kafka has the method
            "committed": lambda: self.broker.read_committed_offset(self.service.group, 1),
            "stuck_on": lambda: self.get_last_counts().get("stuck_on"),
            "has_failed": lambda: bool(self.service.process.poll()),
            "log": lambda: [pattern for pattern in expected["log"] if re.search(pattern, self.service.log.read_text())],
        }
        for name, wanted in expected.items():
            wait_for(readers[name], wanted, seconds=60)
        assert {name: readers[name]() for name in expected} == expected

    def expect_long_wait(self, seconds):
        def send_and_read_seconds():
            self.send_filler(partition=0)
            time.sleep(0.5)
            counts = self.get_last_counts()
            return counts.get("stuck_seconds", 0) if counts["processed"] else 0

        wait_for(lambda: send_and_read_seconds() >= seconds, True, seconds=seconds + 30)

    def list_effects(self):
        return [name for name in self.service.list_effects() if not name.startswith(FILLER)]

    def get_dead_header(self, name):
        [(_, headers)] = self.broker.read_dead_letters()
        return headers.get(name)

    def get_last_counts(self):
        integrations = self.registry.reports[-1]["integrations"] if self.registry.reports else {}
        entries = integrations.get(INTEGRATION, {}).get("messages")
        return entries[0] if entries else {}
