"""Finds topics that were renamed while other parts of the record still use the old name."""

import difflib
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass

from . import DesignRecord

_SUFFIX_SEPARATORS = ".-_"
"""Separators between a topic's name and the suffix of its dead letter queue."""


@dataclass(frozen=True, slots=True)
class Rename:
    """An unknown topic name that is used in the record, and the topic it probably refers to."""

    old: str
    new: str
    places: int
    """The number of fields with the old name."""


def suggest(record: DesignRecord) -> tuple[Rename, ...]:
    """Suggest the most similar unused topic for each unknown name."""
    topics = [topic.name for topic in record.topics if topic.name]
    used = list(_iter_topic_references(record))
    # An event may already name the new topic, while the rest of the record doesn't.
    settled = {record.topology.queue, *(row.topic for row in record.ordering), *iter_dead_letter_queues(record)}
    unsettled = [name for name in topics if name not in settled]
    unused = [name for name in unsettled if name not in used] or unsettled
    suggestions = []
    for old in dict.fromkeys(name for name in used if name not in topics):
        close_matches = difflib.get_close_matches(old, unused, n=1, cutoff=0) if len(unused) > 1 else unused[:]
        if close_matches:
            unused.remove(close_matches[0])
            suggestions.append(Rename(old, close_matches[0], _count_uses(record, old)))
    return tuple(suggestions)


def rename_topic(record: DesignRecord, old: str, new: str) -> DesignRecord:
    """Replace a topic's name in the whole record, including names of dead letter queues."""

    def rename(value: str | None) -> str | None:
        return new + value.removeprefix(old) if value is not None and _belongs_to_topic(value, old) else value

    queues = {field: rename(getattr(record.topology, field)) for field in ("queue", "dead_letter_queue")}
    return record.model_copy(
        update={
            "topology": record.topology.model_copy(update=queues),
            "topics": tuple(
                topic.model_copy(update={"name": rename(topic.name), "dead_letter": rename(topic.dead_letter)})
                for topic in record.topics
            ),
            "events": tuple(event.model_copy(update={"topic": rename(event.topic)}) for event in record.events),
            "ordering": tuple(
                ordering.model_copy(update={"topic": rename(ordering.topic)}) for ordering in record.ordering
            ),
        }
    )


def _iter_topic_references(record: DesignRecord) -> Iterator[str]:
    """Yield the names that must refer to a topic."""
    yield from (ordering.topic for ordering in record.ordering if ordering.topic)
    yield from (event.topic for event in record.events if event.topic)
    if record.topology.queue:
        yield record.topology.queue


def _count_uses(record: DesignRecord, old: str) -> int:
    name_counts = Counter([*_iter_topic_references(record), *filter(None, iter_dead_letter_queues(record))])
    return sum(count for name, count in name_counts.items() if _belongs_to_topic(name, old))


def iter_dead_letter_queues(record: DesignRecord) -> Iterator[str | None]:
    yield record.topology.dead_letter_queue
    yield from (topic.dead_letter for topic in record.topics)


def _belongs_to_topic(name: str, topic: str) -> bool:
    return name == topic or (name.startswith(topic) and name[len(topic)] in _SUFFIX_SEPARATORS)
