"""What a user may read of the audit log. Every page, export and endpoint shows events through this module."""

from collections.abc import Iterable, Iterator

from registry.audit import letter_reasons
from registry.models import Event, Person
from registry.review import comment_versions


def prepare(log: Iterable[Event], reader: Person) -> Iterator[Event]:
    """Yield the events without what is hidden from this user. Their rows stay as they are."""
    return letter_reasons.add_to_events(comment_versions.hide_earlier_texts(log, reader), reader)
