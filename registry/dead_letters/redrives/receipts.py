"""Asks a destination whether the consumer that failed has taken messages."""

from collections.abc import Sequence
from dataclasses import dataclass

from registry.dead_letters.brokers import BROKERS, Broker, Mode, UnsupportedOperation
from registry.dead_letters.brokers.receipts import TAKEN, Evidence, Receipt, SentMessage
from registry.dead_letters.connecting import connections
from registry.dead_letters.connecting.own_places import QueueFinder, simplify
from registry.dead_letters.failure_headers.retry_names import strip_topic_suffix
from registry.dead_letters.origins import is_same_consumer
from registry.dead_letters.redrives.route import Route
from registry.models.dead_letters.sources import EXCHANGE

PASSED_ON = "Its consumer may have passed it on to {}."


@dataclass
class ReceiptRequest:
    """A question about the messages that failed in one consumer and origin, and went to one destination."""

    client: Broker
    route: Route
    finder: QueueFinder
    consumer: str
    origin: str
    messages: Sequence[SentMessage]
    knows_wait_queues: bool
    """Whether the broker's settings gave the retry delays. If so, retry queues needn't be guessed from their names."""
    needs_evidence: bool
    """Whether the redrive's next wave waits for a person if the broker can't tell what became of a message."""

    def fetch(self) -> list[Receipt]:
        """Return a receipt for each message. Raises BrokerError."""
        try:
            receipts_by_group = self._ask_groups()
        except UnsupportedOperation as error:
            return self._repeat(Receipt(Evidence.UNTRACEABLE, str(error)))
        # The worst answer of any group counts. Worse evidence has a higher value.
        receipts = [
            max(receipts, key=lambda receipt: receipt.evidence.value)
            for receipts in zip(*receipts_by_group.values(), strict=True)
        ]
        if TAKEN not in receipts:
            return receipts
        objection = self._find_objection(list(receipts_by_group))
        return [objection if objection and receipt == TAKEN else receipt for receipt in receipts]

    def _ask_groups(self) -> dict[str, list[Receipt]]:
        """Ask the group that failed. If that is unknown, ask the design's groups, or else all of the broker's."""
        designed_groups = self.route.consumer_groups
        if self.route.kind == EXCHANGE:
            is_queue = self.origin and ":" not in self.origin
            if is_queue:
                return self._ask([self.origin])
            return self._ask(designed_groups or [""])
        if Mode.CONSUME in self.client.modes:
            return self._ask([""])
        if own_groups := self._filter_own(designed_groups):
            return self._ask(own_groups)
        listed_groups = self.client.list_readers() if self.consumer or not designed_groups else []
        if groups := self._filter_own(listed_groups) or designed_groups:
            return self._ask(groups)
        if not listed_groups:
            raise UnsupportedOperation("Neither the design nor the broker names a consumer group.")
        return self._ask_all(listed_groups)

    def _ask_all(self, groups: Sequence[str]) -> dict[str, list[Receipt]]:
        receipts_by_group = self._ask(groups)
        # A group without members may be abandoned, or be the one that failed.
        for group in set(groups) - set(self.client.filter_active(groups) or groups):
            stopped = Receipt(Evidence.UNTRACEABLE, f"The group {group} is stopped, and may be the one that failed.")
            receipts_by_group[group] = [
                stopped if receipt.evidence is Evidence.WAITING else receipt for receipt in receipts_by_group[group]
            ]
        name = simplify(self.consumer)
        is_own_place = any(rule.consumer == self.consumer for rule in self.route.rules)
        if not is_own_place and not any(name in simplify(group) or simplify(group) in name for group in groups):
            note = f"The broker knows no consumer group like {self.consumer}, in which it failed."
            receipts_by_group[self.consumer] = self._repeat(Receipt(Evidence.UNTRACEABLE, note))
        return receipts_by_group

    def _find_objection(self, groups: Sequence[str]) -> Receipt | None:
        """Return the receipt that replaces TAKEN if the message may only have been passed on, or None.

        A consumer also acknowledges a message that it passes on, to a retry topic or to other dead letters.
        """
        if note := self.finder.explain_other_dead_place(self.origin, self.route.name):
            return Receipt(Evidence.GONE, note)
        description = BROKERS[self.route.source.broker.kind]
        if description.has_management_api and not self.knows_wait_queues:
            return self._check_retry_queues()
        if description.has_partitions:
            for place in self.finder.list_retry_places(self.route.name, self.consumer):
                if self._has_backlog(place, groups):
                    return Receipt(Evidence.UNTRACEABLE, PASSED_ON.format(place))
        return None

    def _check_retry_queues(self) -> Receipt | None:
        """A retry queue is also empty while its message is tried again, so one empty reading shows nothing."""
        if queue := self.finder.find_busy_retry_queue(self.route.name, self.consumer):
            evidence = Evidence.GONE if self.needs_evidence else Evidence.UNTRACEABLE
            return Receipt(evidence, PASSED_ON.format(queue))
        if self.needs_evidence and self.finder.list_retry_places(self.route.name, self.consumer):
            return Receipt(Evidence.SEEMS_TAKEN, "Its retry queues have to stay empty for some seconds.")
        return None

    def _has_backlog(self, place: str, groups: Sequence[str]) -> bool:
        broker = self.route.source.broker
        consumers = {strip_topic_suffix(group, self.route.name) for group in groups}
        with connections.open(broker, place) as client:
            own_groups = [group for group in client.list_readers() if strip_topic_suffix(group, place) in consumers]
            return any(map(client.measure_lag, own_groups))

    def _ask(self, groups: Sequence[str]) -> dict[str, list[Receipt]]:
        return {group: self.client.fetch_receipts(group, self.messages) for group in groups}

    def _filter_own(self, groups: Sequence[str]) -> list[str]:
        return [group for group in groups if is_same_consumer(group, self.consumer, self.route.name)]

    def _repeat(self, receipt: Receipt) -> list[Receipt]:
        return [receipt] * len(self.messages)
