"""Reads exchanges, bindings and queues from RabbitMQ's management API, and follows a message through them."""

from collections.abc import Callable, Collection
from typing import Any
from urllib.parse import quote

from .base import BrokerError, UnsupportedOperation

WRONG_ANSWER = "The answer is not from RabbitMQ's management API. Check its URL in the broker's settings."
KEYED_EXCHANGES = ("direct", "topic", "fanout")
"""These route by the key alone."""
LIVE_COUNTS = "disable_stats=true&enable_queue_totals=true"
NO_STATISTICS = (
    "RabbitMQ collects no statistics, so the registry can't see policies, a purge, a restart or a hung consumer."
)
LOWEST_WINS = ("message-ttl", "max-length", "max-length-bytes")
MAX_FOLLOWED_QUEUES = 20
SAMPLE_SECONDS = 5


class Management:
    """Each answer is fetched once, so keep an object only for seconds. All methods raise BrokerError."""

    def __init__(self, fetch_json: Callable[[str], Any]) -> None:
        self._fetch_json = fetch_json
        self._answers: dict[str, Any] = {}

    def list_queues(self) -> dict[str, dict[str, Any]]:
        return self._fetch_by_name("/api/queues/{vhost}?columns=name,type,messages")

    def list_exchanges(self) -> dict[str, dict[str, Any]]:
        return self._fetch_by_name("/api/exchanges/{vhost}?columns=name,type,arguments,policy")

    def fetch_queue(self, name: str, query: str = "") -> dict[str, Any]:
        queue = self._fetch(f"/api/queues/{{vhost}}/{quote(name, safe='')}?{query}".removesuffix("?"))
        if not isinstance(queue, dict):
            raise BrokerError(WRONG_ANSWER)
        return queue

    def has_statistics(self) -> bool:
        """Whether RabbitMQ collects statistics. Only then does a missing count mean zero."""
        overview = self._fetch("/api/overview?columns=disable_stats,rates_mode")
        if not isinstance(overview, dict):
            raise BrokerError(WRONG_ANSWER)
        return not overview.get("disable_stats") and overview.get("rates_mode") != "none"

    def count_events(self, name: str, event: str, *, seconds_ago: int = 0) -> int:
        """Count events such as `ack`. The count is seconds old, and starts anew with the queue or its node."""
        query = f"msg_rates_age={seconds_ago}&msg_rates_incr={SAMPLE_SECONDS}" if seconds_ago else ""
        statistics = self.fetch_queue(name, query).get("message_stats") or {}
        samples = (statistics.get(f"{event}_details") or {}).get("samples", ())
        return int(min((sample["sample"] for sample in samples), default=statistics.get(event, 0)))

    def fetch_activity(self, name: str, *, seconds_ago: int) -> dict[int, bool]:
        """Tell for recent times, in RabbitMQ's milliseconds, whether it remembers any work of the queue until then."""
        queue = self.fetch_queue(name, f"data_rates_age={seconds_ago}&data_rates_incr={SAMPLE_SECONDS}")
        samples = (queue.get("reductions_details") or {}).get("samples", ())
        return {sample["timestamp"]: bool(sample["sample"]) for sample in samples}

    def count_first_deliveries(self, name: str, *, seconds_ago: int = 0) -> int:
        delivery_count = self.count_events(name, "deliver_get", seconds_ago=seconds_ago)
        return delivery_count - self.count_events(name, "redeliver", seconds_ago=seconds_ago)

    def count_messages(self, name: str) -> int:
        """Count ready and unacknowledged messages. This asks the queue itself, because the statistics lag behind."""
        queue = self.fetch_queue(name, LIVE_COUNTS)
        if "messages" not in queue:
            # Older versions only count in the list.
            queue = self._fetch_by_name(f"/api/queues/{{vhost}}?columns=name,messages&{LIVE_COUNTS}").get(name, {})
        if not isinstance(count := queue.get("messages"), int):
            raise BrokerError(f"RabbitMQ's management API doesn't count the messages of {name}.")
        return count

    def list_receivers(self, exchange: str, keys: Collection[str] | None) -> list[str]:
        """Return what is bound to the exchange and may get one of the keys; without keys, all of it."""
        return sorted({str(binding.get("destination")) for binding in self._list_bindings(exchange, keys)})

    def find_queues(self, exchange: str, keys: Collection[str], passed: frozenset[str] = frozenset()) -> set[str]:
        """Return exactly the queues that get a message. Raises UnsupportedOperation if more than its keys decide."""
        if not exchange:
            return set(keys) & self.list_queues().keys()
        settings = self.list_exchanges().get(exchange)
        if settings is None or exchange in passed:
            return set()
        bindings = self._list_bindings(exchange, keys)
        # A policy may name an alternate exchange, and reading policies takes more rights.
        if settings.get("type") not in KEYED_EXCHANGES or (not bindings and settings.get("policy")):
            raise UnsupportedOperation(f"The exchange {exchange} doesn't route by the key alone.")
        passed |= {exchange}
        if not bindings and (alternate := (settings.get("arguments") or {}).get("alternate-exchange")):
            return self.find_queues(alternate, keys, passed)
        queues = set()
        for binding in bindings:
            if binding.get("destination_type") == "exchange":
                queues |= self.find_queues(binding["destination"], keys, passed)
            else:
                queues.add(binding["destination"])
        return queues

    def find_failure_queues(self, queue: str, keys: Collection[str]) -> frozenset[str]:
        """Return the queues that a rejected message reaches, also after it has expired in one of them."""
        reached_queues: set[str] = set()
        steps = [(queue, keys)]
        while steps and len(reached_queues) < MAX_FOLLOWED_QUEUES:
            name, keys = steps.pop()
            settings = self.fetch_queue(name)
            exchange = read_setting(settings, "dead-letter-exchange")
            if exchange is None and name == queue and "effective_policy_definition" not in settings:
                raise UnsupportedOperation(f"RabbitMQ doesn't show the policy of {name}.")
            if exchange is None:
                continue
            if (dead_letter_key := read_setting(settings, "dead-letter-routing-key")) is not None:
                keys = [dead_letter_key]
            next_queues = self.find_queues(exchange, keys) - reached_queues
            reached_queues |= next_queues
            steps += [(next_queue, keys) for next_queue in next_queues]
        return frozenset(reached_queues)

    def find_feeders(self, queue: str, keys: Collection[str]) -> dict[str, dict[str, Any]]:
        """Return the settings of the other queues that dead-letter straight into this one.

        `keys` are those of the messages. Without them, any binding of a named exchange fits.
        """
        bindings = self._fetch_list(f"/api/queues/{{vhost}}/{quote(queue, safe='')}/bindings")
        exchanges = {binding.get("source") for binding in bindings}
        queues = self._fetch_by_name("/api/queues/{vhost}?columns=name,consumers,arguments,effective_policy_definition")
        feeders = {}
        for name, settings in queues.items():
            exchange = read_setting(settings, "dead-letter-exchange")
            if name == queue or exchange not in exchanges:
                continue
            own_key = read_setting(settings, "dead-letter-routing-key")
            receivers = keys if own_key is None else [own_key]
            if exchange:
                receivers = self.list_receivers(exchange, receivers or None)
            if queue in receivers:
                feeders[name] = settings
        return feeders

    def _list_bindings(self, exchange: str, keys: Collection[str] | None) -> list[dict[str, Any]]:
        kind = str(self.list_exchanges().get(exchange, {}).get("type"))
        bindings = self._fetch_list(f"/api/exchanges/{{vhost}}/{quote(exchange, safe='')}/bindings/source")
        if keys is None:
            return bindings
        return [bound for bound in bindings if any(is_match(kind, str(bound.get("routing_key")), key) for key in keys)]

    def _fetch_by_name(self, path: str) -> dict[str, dict[str, Any]]:
        return {str(entry.get("name")): entry for entry in self._fetch_list(path)}

    def _fetch_list(self, path: str) -> list[dict[str, Any]]:
        entries = self._fetch(path)
        if not isinstance(entries, list) or not all(isinstance(entry, dict) for entry in entries):
            raise BrokerError(WRONG_ANSWER)
        return entries

    def _fetch(self, path: str) -> Any:
        if path not in self._answers:
            try:
                self._answers[path] = self._fetch_json(path)
            except BrokerError as error:
                self._answers[path] = error
        answer = self._answers[path]
        if isinstance(answer, UnsupportedOperation):
            raise UnsupportedOperation(str(answer))
        if isinstance(answer, BrokerError):
            # Never Unreachable: the management API may be down while messages can be sent.
            raise BrokerError(str(answer))
        return answer


def read_setting(queue: dict[str, Any], setting: str) -> Any:
    policy = queue.get("effective_policy_definition") or {}
    value = (queue.get("arguments") or {}).get(f"x-{setting}", policy.get(setting))
    if setting in LOWEST_WINS and isinstance(value, int) and isinstance(policy.get(setting), int):
        return min(value, policy[setting])
    return value


def is_wait_queue(queue: dict[str, Any]) -> bool:
    return read_setting(queue, "message-ttl") is not None and not queue.get("consumers")


def is_match(kind: str, pattern: str, key: str) -> bool:
    """Whether a binding may get the key. Only direct and topic exchanges decide by the key alone."""
    if kind != "topic":
        return kind != "direct" or pattern == key
    words = key.split(".") if key else []
    matched_counts = {0}
    for part in pattern.split(".") if pattern else ():
        if part == "#" and matched_counts:
            matched_counts = set(range(min(matched_counts), len(words) + 1))
        else:
            matched_counts = {
                count + 1 for count in matched_counts if count < len(words) and part in ("*", words[count])
            }
    return len(words) in matched_counts
