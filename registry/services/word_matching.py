"""Lets documents and comparisons read the words of alert routes as the generated files do."""

from registry.design.alerts.routes import WordMatching
from registry.design.record import DesignRecord
from registry.models import Compatibility


def load_word_matching(slug: str, *records: DesignRecord | None) -> WordMatching:
    """The switch for 0.4.0 is only read if one of these records has a route that it could change."""
    matching = WordMatching(slug)
    older_matching = WordMatching(slug, follows_0_4=True)
    for record in records:
        if record and matching.plan(record).unrouted != older_matching.plan(record).unrouted:
            return older_matching if Compatibility.is_on() else matching
    return matching
