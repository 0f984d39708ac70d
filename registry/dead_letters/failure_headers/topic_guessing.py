"""Guesses from the name of a dead letter queue which topic it belongs to. A suggestion for its owner, never a redrive
target.
"""

import re
from collections.abc import Sequence

_PREFIX = "dead-letter-topic-"
_SUFFIX = re.compile(r"(?:[.-]dlt|-retry(?:-[0-9]{1,9})?|-dlq|_error|_skipped|/\$deadletterqueue)$")
_SUBSCRIPTION_SUFFIXES = ("-dlq", "-retry")
"""Pulsar puts the names of the topic and the subscription before these suffixes."""


def guess_topic(place: str, topics: Sequence[str]) -> str:
    """Return the topic whose dead letters are in this place, according to the suffixes that libraries add, or ""."""
    full_name = place.lower()
    bare_name = _SUFFIX.sub("", full_name.removeprefix(_PREFIX))
    if bare_name == full_name:
        return ""
    matches = [topic for topic in topics if topic.lower() == bare_name]
    if not matches and full_name.endswith(_SUBSCRIPTION_SUFFIXES):
        matches = [topic for topic in topics if bare_name.startswith(f"{topic.lower()}-")]
    return matches[0] if len(matches) == 1 else ""
