"""What an edit leaves as it was, although its author may expect it to follow."""

import re
from collections.abc import Iterator

from ..record import DesignRecord
from .deriving import derive, iter_changed
from .renames import find_renames


def describe_leftovers(before: DesignRecord, edited: DesignRecord) -> Iterator[str]:
    if edited.notes:
        yield from _describe_old_names(before, edited)
    if before.events != edited.events:
        yield from _describe_unused_topics(before, edited)


def _describe_old_names(before: DesignRecord, edited: DesignRecord) -> Iterator[str]:
    """Yield a sentence for each old name that a note still has.

    People's sentences aren't rewritten, because a name may also be an ordinary word.
    """
    for section in ("contracts", "events", "topics"):
        old_parts, parts = getattr(before, section), getattr(edited, section)
        if [part.name for part in old_parts] == [part.name for part in parts]:
            continue
        for old_name in find_renames(old_parts, parts):
            whole_name = re.compile(rf"(?<![\w.-]){re.escape(old_name)}(?![.-]?\w)")
            if any(whole_name.search(note.text or "") for note in edited.notes):
                yield f"A paragraph or note still says “{old_name}”."


def _describe_unused_topics(before: DesignRecord, edited: DesignRecord) -> Iterator[str]:
    listed_topics = {topic.name for topic in edited.topics if topic.name}
    unused_topics = listed_topics - {event.topic for event in edited.events}
    for old_event, _, event in iter_changed(before.events, edited.events):
        if not event.topic or event.topic in listed_topics or old_event.topic not in unused_topics:
            continue
        if event.topic in {topic.name for topic in derive(before, edited).topics}:
            yield f"This adds a topic beside {old_event.topic}. To rename that one, undo, and edit the table of topics."
