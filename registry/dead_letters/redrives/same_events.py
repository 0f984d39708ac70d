"""Finds the dead letters of a redrive that are one event, so that it is sent once however many groups gave it up."""

from collections.abc import Hashable, Sequence

from django.db.models import Q, QuerySet

from registry.dead_letters.brokers import get_header
from registry.dead_letters.edits.validation import SOURCE
from registry.dead_letters.redrives.item_contents import Content, decrypt_items
from registry.models import DeadLetter, RedriveItem, RedriveJob

MAX_COMPARED = 1_000
"""Per batch. A producer that gives all its messages one ID must not make each batch read all of them."""
LETTER_STATES = {
    RedriveItem.State.WAITING: DeadLetter.State.QUEUED,
    RedriveItem.State.UNCERTAIN: DeadLetter.State.UNCERTAIN,
}


def group(job: RedriveJob, items: Sequence[RedriveItem]) -> list[list[Content]]:
    """Return the contents of each event to send next. The first one is sent, and stands for the others."""
    return [_keep_order(job, contents) for contents in _load_events(job, items)]


def sort_by_event(contents: Sequence[Content]) -> dict[Hashable, list[Content]]:
    contents_by_event: dict[Hashable, list[Content]] = {}
    for content in contents:
        contents_by_event.setdefault(_identify(content), []).append(content)
    return contents_by_event


def _load_events(job: RedriveJob, items: Sequence[RedriveItem]) -> list[list[Content]]:
    contents_by_event = sort_by_event(decrypt_items(job, items))
    for content in decrypt_items(job, _load_items_with_same_id(job, items)):
        contents_by_event.get(_identify(content), []).append(content)
    return list(contents_by_event.values())


def _identify(content: Content) -> Hashable:
    """Return a value that is equal for dead letters for which one message can be sent."""
    letter, origin = content.item.letter, content.origin
    event_id = letter.stream_position or letter.wire_id
    event = (event_id, get_header(content.payload.headers, *SOURCE), content.payload.body, content.payload.key)
    route = (content.topic, origin.exchange, origin.routing_key, letter.ordering_key)
    # An edited message goes alone, because an edit that only changes a header would be lost.
    return (event, route, content.item.edit_id, content.item.state)


def _load_items_with_same_id(job: RedriveJob, items: Sequence[RedriveItem]) -> list[RedriveItem]:
    """Finds the messages by their IDs first: the database doesn't know yet how many items a new redrive has."""
    has_same_id = Q(wire_id__in={item.letter.own_id for item in items} - {""})
    if positions := {item.letter.stream_position for item in items} - {""}:
        has_same_id |= Q(source=job.source_id, stream_position__in=positions) & ~Q(stream_position="")
    letters = DeadLetter.objects.filter(has_same_id).exclude(pk__in=[item.letter_id for item in items]).order_by()
    letter_ids = list(letters.values_list("pk", flat=True)[:MAX_COMPARED])
    others = _select_items(job).filter(letter__in=letter_ids, state__in=LETTER_STATES)
    return [item for item in others if item.letter.state == LETTER_STATES[RedriveItem.State(item.state)]]


def _keep_order(job: RedriveJob, contents: list[Content]) -> list[Content]:
    """Return another event of the same key instead, if one of this event's groups failed on that one earlier."""
    seen_ids = {content.item.pk for content in contents}
    while (older_item := _find_older_item(job, contents)) and older_item.pk not in seen_ids:
        seen_ids.add(older_item.pk)
        if older_events := _load_events(job, [older_item]):
            contents = older_events[0]
    return contents


def _find_older_item(job: RedriveJob, contents: list[Content]) -> RedriveItem | None:
    first_letter = contents[0].item.letter
    if not first_letter.ordering_key or contents[0].item.state != RedriveItem.State.WAITING:
        return None
    waiting_items = _select_items(job).filter(
        state=RedriveItem.State.WAITING,
        letter__state=DeadLetter.State.QUEUED,
        letter__source=job.source_id,
        letter__ordering_key=first_letter.ordering_key,
    )
    other_items = waiting_items.exclude(pk__in=[content.item.pk for content in contents])
    for content in contents[1:]:
        consumer = content.item.letter.consumer
        if consumer == first_letter.consumer:
            continue
        if older_item := other_items.filter(letter__consumer=consumer, position__lt=content.item.position).first():
            return older_item
    return None


def _select_items(job: RedriveJob) -> QuerySet[RedriveItem]:
    return RedriveItem.objects.filter(job=job).select_related("letter__payload", "edit").order_by("position")
