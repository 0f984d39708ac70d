"""Says where a redrive sends each message: to the destination that its origin has, or to the one a person chose.

Choices map a key to a topic. They only apply to messages of unknown origin, apart from `origin:NAME`, which shows in a
plan what a new destination would do. `origin/CONSUMER:NAME` does that for the failures of one consumer, also if
they have a destination already.
"""

from collections.abc import Mapping
from urllib.parse import quote, unquote

from django.db.models import Case, CharField, F, Q, Value, When

from registry.models import DeadLetter, DeadLetterSource

Choices = Mapping[str, str]
ANY, NO_ORIGIN, CAUSE, ORIGIN = "*", "none", "cause", "origin"
"""The kinds of keys: any unknown origin, no origin at all, `cause:ID` of an unknown origin, and `origin:NAME`."""


def choose_defaults(source: DeadLetterSource, destination: str) -> Choices:
    """Return the choices for a request that has none.

    Unknown origins go to the topic for whose failures the source was defined, or to the only destination if the request
    names it.
    """
    is_only = [rule.topic for rule in source.allowed_destinations if not rule.consumer] == [destination]
    topic = source.topic or (destination if is_only and len(source.allowed_destinations) == 1 else "")
    return {ANY: topic} if topic else {}


def build_key(conflict: str | None, origin: str, group: int) -> str:
    """Return the key for messages with this `origin_conflict`, origin and cause.

    Messages that only name an exchange may have failed in any of its queues, so they are decided by cause.
    """
    if conflict:
        return f"{ORIGIN}:{origin}"
    return f"{CAUSE}:{group}" if origin else NO_ORIGIN


def build_consumer_key(origin: str, consumer: str) -> str:
    return f"{ORIGIN}/{quote(consumer, safe='')}:{origin}"


def build_condition(key: str) -> Q:
    kind, _, name = key.partition(":")
    is_unknown = Q(origin_conflict__isnull=True)
    if kind == ORIGIN:
        return Q(origin_conflict__gt="", origin=name)
    if kind.startswith(ORIGIN):
        return Q(origin_conflict__isnull=False, origin=name, consumer=unquote(kind.partition("/")[2]))
    if kind == CAUSE:
        return is_unknown & Q(group=name) & ~Q(origin="")
    return is_unknown & Q(origin="") if kind == NO_ORIGIN else is_unknown


def build_expression(source: DeadLetterSource, choices: Choices) -> Case:
    """Return each message's topic for a query; "" if it has none."""
    return Case(
        *(When(build_condition(key), then=Value(topic)) for key, topic in choices.items()),
        When(origin_conflict="", destination="", then=Value(source.topic)),
        When(origin_conflict="", then=F("destination")),
        default=Value(""),
        output_field=CharField(),
    )


def get_choice(letter: DeadLetter, choices: Choices) -> str:
    """Return the topic that was chosen for a message of unknown origin, or ""."""
    return choices.get(build_key(None, letter.origin, letter.group_id)) or choices.get(ANY, "")


def explain_skipped(source: DeadLetterSource, conflict: str | None, topic: str, *, letter: DeadLetter) -> str:
    if topic:
        return f"Its destination is {topic}, which is not part of this redrive."
    if not conflict:
        return "It doesn't say where it failed, and no destination was chosen for it."
    origin = f"It failed in {conflict}" if letter.is_origin_known else f"It last waited in {conflict}"
    if source.allowed_destinations or not source.topic:
        return f"{origin}, for which this source has no destination."
    return f"{origin}, but this source sends to {source.topic}."
