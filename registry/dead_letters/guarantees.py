"""States the delivery guarantees: how often a message is collected, and how often a redriven message takes effect."""

from dataclasses import dataclass

from registry.dead_letters.brokers import BROKERS
from registry.dead_letters.redrives.route import Route
from registry.design.record.base import to_seconds
from registry.models import DeadLetterSource

Mode = DeadLetterSource.Mode
Policy = DeadLetterSource.UnknownPolicy


@dataclass(frozen=True, slots=True)
class Guarantee:
    """A delivery guarantee, as a phrase and a sentence."""

    name: str
    sentence: str


def describe_collection(source: DeadLetterSource) -> str:
    """Say how often a message of this source is collected."""
    if source.mode != Mode.CONSUME or BROKERS[source.broker.kind].assigns_message_ids:
        return "Each message is identified by its position and is stored once."
    if source.place_kind in BROKERS[source.broker.kind].delivery_counting_kinds:
        return (
            "Messages are identified by their ID. Those without one are identified by content, headers and the queue's"
            " delivery count. One may be stored twice only if two workers in a row stop while collecting it."
        )
    return (
        "Messages are identified by their ID. One without an ID may be stored twice if the worker stops while"
        " collecting it, since classic queues do not count deliveries."
    )


def get_unknown_policy(route: Route) -> DeadLetterSource.UnknownPolicy:
    """Return what happens to messages with uncertain delivery: the owner's choice, or else the design's."""
    return Policy(route.source.unknown_policy) if route.source.unknown_policy else get_designed_policy(route)


def get_designed_policy(route: Route) -> DeadLetterSource.UnknownPolicy:
    """Return the policy that follows from the design. Without a served design, nothing guarantees that duplicates are
    harmless.
    """
    return Policy.RESEND if tolerates_duplicates(route) else Policy.HOLD


def tolerates_duplicates(route: Route) -> bool:
    """Whether a message may be delivered twice: its consumers are idempotent for as long as the topic retains it."""
    deduplication = route.record.deduplication
    if not route.contracts or not route.is_idempotent or deduplication.strategy in (None, "none"):
        return False
    if deduplication.window is None:
        return deduplication.strategy == "natural_key"
    retention = route.topic.retention if route.topic else None
    return retention is not None and to_seconds(deduplication.window) >= to_seconds(retention)


def get_redrive_guarantee(route: Route) -> Guarantee:
    """Return how often a redriven message takes effect."""
    if get_unknown_policy(route) == Policy.HOLD:
        return Guarantee(
            "hold and ask",
            "If delivery is uncertain, the message waits for a decision. The registry never sends it twice by itself.",
        )
    if not tolerates_duplicates(route):
        return Guarantee(
            "at least once",
            "If delivery is uncertain, the message is sent again. The design does not"
            " state that processing it twice is safe.",
        )
    window = route.record.deduplication.window
    if window is None:
        return Guarantee(
            "exact",
            "If delivery is uncertain, the message is sent again. Its consumer recognizes"
            " duplicates by their key without a time limit.",
        )
    return Guarantee(
        "once within window",
        "If delivery is uncertain, the message is sent again with the same ID, which its consumer remembers for "
        f"{window}.",
    )
