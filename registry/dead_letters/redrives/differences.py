"""Names what differs between a message as the broker had it and as a redrive sends it. Pure functions."""

from collections.abc import Iterator

from registry.dead_letters import failure_headers
from registry.dead_letters.brokers import BROKERS
from registry.dead_letters.brokers.description import Difference, Resend
from registry.dead_letters.content import flat_entries
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.origins import Origin
from registry.dead_letters.redrives.messages import reset_retries
from registry.models import DeadLetterSource
from registry.support.validation import truncate

MAX_DIFFERENCES = 20
MAX_NAME_LENGTH = 100


def describe_common_differences(source: DeadLetterSource) -> tuple[str, ...]:
    """Return what differs in every message of this source."""
    return (
        "Failure headers of brokers and known libraries are removed. Your own, such as “error”, stay unless mapped.",
        *BROKERS[source.broker.kind].list_common_differences(source.topic_kind),
    )


def describe_differences(source: DeadLetterSource, payload: PlainPayload, origin: Origin) -> list[str]:
    """Return what else differs in this message."""
    kind = source.broker.kind
    resend = Resend(
        stored_headers=payload.headers,
        sent_headers=failure_headers.strip(payload.headers, kind, source.unsent_headers),
        key=payload.key,
        place_kind=source.place_kind,
        topic=source.topic,
        topic_kind=source.topic_kind,
        routing_key=origin.routing_key,
        partition=origin.partition,
        keeps_partition=source.partitioner == DeadLetterSource.Partitioner.ORIGINAL,
    )
    lost_headers = failure_headers.list_lost_headers(payload.headers, kind, source.removed_headers)
    changes = [Difference("{header} is removed.", name) for name in lost_headers]
    changes += _list_field_changes(source, payload)
    if reset_retries(payload) != payload:
        changes.append(Difference("The task's count of retries is set to 0."))
    texts = list(dict.fromkeys(map(_format_difference, (*changes, *BROKERS[kind].list_differences(resend)))))
    if len(texts) > MAX_DIFFERENCES:
        return [*texts[:MAX_DIFFERENCES], "Further headers are removed or changed."]
    return texts


def _list_field_changes(source: DeadLetterSource, payload: PlainPayload) -> Iterator[Difference]:
    fields = flat_entries.list_fields(source, payload)
    names = [name for name, _ in fields]
    original_name = source.original_message_field.removeprefix("$.").partition(".")[0]
    if original_name in names:
        yield Difference("Only the content of {name} is sent, and not under that name.", original_name)
        removed_names = [name for name in names if name != original_name]
    else:
        removed_names = flat_entries.list_removed_names(source, fields)
    for name in removed_names:
        yield Difference("The field {name} is removed.", name)


def _format_difference(difference: Difference) -> str:
    return difference.text.format(
        header=_format_label(difference.name), name=truncate(difference.name, MAX_NAME_LENGTH)
    )


def _format_label(name: str) -> str:
    if name.startswith("amqp:"):
        return f"The property {truncate(name.removeprefix('amqp:'), MAX_NAME_LENGTH)}"
    return f"The header {truncate(name, MAX_NAME_LENGTH)}"
