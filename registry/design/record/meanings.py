"""What a field means beyond its type. Verdicts, merging, copying and the catalog all follow from it (ADR 67)."""

from dataclasses import dataclass
from typing import Literal, TypedDict

Comparer = Literal[
    "base_url",
    "column_description",
    "description_in_text",
    "event_schema",
    "example",
    "format",
    "input",
    "new_column",
    "new_event",
    "path",
    "required_column",
    "schedule",
    "schema",
    "scopes",
    "source",
    "status",
    "topic_kind",
]
SystemRole = Literal[
    "party", "consumer", "provider", "middleware", "writer", "reader", "group", "orchestrator", "step", "pact"
]
"""A consumer group and a name in the Pact broker are often a system's name, but needn't be."""
NameKind = Literal["teams", "environments", "topics", "brokers", "operations"]


@dataclass(frozen=True, slots=True)
class Breaks:
    reason: str
    """Who can fail."""


@dataclass(frozen=True, slots=True)
class Compared:
    """The verdict depends on the values. `diff/breaking.py` has the comparers."""

    by: Comparer


Impact = Breaks | Compared | Literal["harmless", "not_compared"]
"""What a change does to the other side: it breaks it, a comparer decides, it is harmless, or nobody can tell."""


@dataclass(frozen=True, slots=True)
class OnChange:
    """What a change of a value, or of a list's row, means for the other side."""

    added: Impact
    changed: Impact
    """For a row: it is renamed, or moves in a list whose order matters."""
    removed: Impact


def always(impact: Impact) -> OnChange:
    return OnChange(added=impact, changed=impact, removed=impact)


def once_stated(impact: Impact) -> OnChange:
    """Stating it for the first time is harmless."""
    return OnChange(added="harmless", changed=impact, removed=impact)


def if_replaced(impact: Impact) -> OnChange:
    """Stating it and leaving it out are harmless."""
    return OnChange(added="harmless", changed=impact, removed="harmless")


def compare_by(comparer: Comparer) -> OnChange:
    return always(Compared(comparer))


HARMLESS = always("harmless")
NOT_COMPARED = always("not_compared")
BREAKS_USERS = Breaks("Programs that use it under the old name or in the old way can fail")
BREAKS_ROUTE = Breaks("Callers of the old address fail")
BREAKS_RESPONSE = Breaks("Callers that expect the old response can fail")
BREAKS_ACCESS = Breaks("Callers that authenticate as before are refused")
BREAKS_READERS = Breaks("Consumers can miss or misread messages and files")


@dataclass(frozen=True, slots=True)
class Meaning:
    on_change: OnChange | None = None
    """Without it, the part's `ON_CHANGE` applies. Without both, a change is not compared, and a test fails."""
    names_system: SystemRole | None = None
    refers_to: NameKind | None = None
    """What it names, if that is no system."""
    address_of: SystemRole | None = None
    """Whose address it is: that of the system with this role in the same contract, event, step or party."""
    is_ordered: bool = False


class MeaningArguments(TypedDict, total=False):
    on_change: OnChange
    names_system: SystemRole
    refers_to: NameKind
    address_of: SystemRole
    is_ordered: bool
