"""Predicts how many events a redrive sends to a destination, and what each other group does with them.

Both depend on the encrypted content, so the code that sends is run on some of the messages.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from django.db.models import Count, Max, QuerySet, Value
from django.db.models.functions import Coalesce, NullIf

from registry.dead_letters import edits
from registry.dead_letters.collection import refreshing
from registry.dead_letters.connecting import readers
from registry.dead_letters.connecting.readers import Audience, OtherReader
from registry.dead_letters.redrives import item_contents, same_events, twins
from registry.dead_letters.redrives.destination_plans import DestinationPlan
from registry.dead_letters.redrives.item_contents import Content
from registry.dead_letters.redrives.skip_marks import SkipMarks
from registry.models import DeadLetter, RedriveItem, RedriveJob
from registry.models.dead_letters.sources import EXCHANGE

MAX_COMPARED = 600
"""Of the messages that share their ID with another one."""
MAX_EXAMPLES = 50
EVENT_ID = Coalesce(NullIf("stream_position", Value("")), "wire_id")
Event = Sequence[Content]


@dataclass(frozen=True, slots=True)
class Deliveries:
    repeated: int
    """The number of dead letters for which no message of their own is sent."""
    is_complete: bool
    """Whether all messages with the same ID were compared. If not, more may be repeated."""
    audience: Audience


def predict(job: RedriveJob, part: DestinationPlan) -> Deliveries:
    """Predict the deliveries to one destination. `job` has the settings of the redrive, and isn't saved."""
    shared_ids = part.letters.values(event_id=EVENT_ID).annotate(count=Count("pk")).filter(count__gt=1).order_by()
    sharing = part.letters.alias(event_id=EVENT_ID).filter(event_id__in=shared_ids.values("event_id"))
    candidate_keys = list(sharing.order_by("event_id", "pk").values_list("pk", flat=True)[: MAX_COMPARED + 1])
    keys = {*candidate_keys[:MAX_COMPARED], *(_choose_examples(part.letters) if part.audience.others else ())}
    letters = refreshing.limit_size(list(DeadLetter.objects.filter(pk__in=keys).order_by("died_at", "pk")))
    edit_by_letter = {edit.letter_id: edit for edit in edits.select_newest(letters)}
    twin_notes = twins.explain_repeated(job, letters, edited=edit_by_letter)
    own_keys = [letter.pk for letter in letters if letter.pk not in twin_notes]
    items = [
        RedriveItem(letter=letter, edit=edit_by_letter.get(letter.pk))
        for letter in DeadLetter.objects.filter(pk__in=own_keys).select_related("payload")
    ]
    events = list(same_events.sort_by_event(item_contents.preview_items(job, items)).values())
    marks = SkipMarks([part.route], lambda _: part.replaces_newer)
    others = [_predict_reader(reader, part, events, marks) for reader in part.audience.others]
    others = [reader for reader in others if reader.letters]
    is_exclusive = part.audience.is_exclusive or bool(part.audience.others and part.audience.asked_at and not others)
    return Deliveries(
        repeated=len(twin_notes) + sum(len(event) - 1 for event in events),
        is_complete=len(candidate_keys) <= MAX_COMPARED and len(letters) == len(keys),
        audience=replace(part.audience, others=tuple(others), is_exclusive=is_exclusive),
    )


def _choose_examples(letters: QuerySet[Any]) -> Iterable[int]:
    """The newest messages, one of each consumer, and the edited ones, because an edit may make a new event."""
    yield from letters.order_by("-died_at", "-pk").values_list("pk", flat=True)[:MAX_EXAMPLES]
    kinds = letters.values("consumer", "is_edited").annotate(example=Max("pk")).order_by()
    yield from kinds.values_list("example", flat=True)[:MAX_EXAMPLES]


def _predict_reader(
    reader: OtherReader, part: DestinationPlan, events: Sequence[Event], marks: SkipMarks
) -> OtherReader:
    """Count events instead of dead letters: a group doesn't get an event "again" that has failed there too."""
    count = reader.letters
    skips = set()
    for event in events:
        foreign_count = sum(not _has_failed_in(reader, content.item.letter, part) for content in event)
        count -= foreign_count
        if foreign_count == len(event):
            count += 1
            addressees = [content.addressee for content in event]
            skips.add(reader.name in marks.list_groups(part.topic, addressees, is_new_event=event[0].is_new_event))
    if True not in skips:
        return replace(reader, letters=count)
    return replace(reader, letters=count, skips="some" if False in skips else "all")


def _has_failed_in(reader: OtherReader, letter: DeadLetter, part: DestinationPlan) -> bool:
    consumer = letter.origin if part.topic_kind == EXCHANGE else letter.consumer
    return readers.is_reader(consumer, reader.name, part.topic)
