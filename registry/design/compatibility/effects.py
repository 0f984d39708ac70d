"""What a change means for programs that rely on the old version."""

import re
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from itertools import chain
from typing import Literal, NamedTuple

from ..phrases import join_first

VerdictName = Literal["breaking", "not_compared", "harmless"]
VERDICTS: tuple[VerdictName, ...] = ("breaking", "not_compared", "harmless")
"""The verdicts, the worst first."""
PLACEHOLDER = re.compile(r"\{([^}]*)\}")
Mode = Literal["backward", "forward", "full"]
"""An event's compatibility. Backward: new readers can read old events. Forward: the reverse. Full: both."""


class Example(NamedTuple):
    """A value that one version accepts and the other refuses."""

    place: str
    """What the value is, such as the request body of an operation."""
    json: str
    accepted_by: Literal["old", "new"]

    @property
    def caption(self) -> str:
        change = "Valid before, refused now" if self.accepted_by == "old" else "Valid now, refused before"
        return f"{change} ({self.place})" if self.place else change


@dataclass(frozen=True, slots=True)
class Effect:
    """One change with its verdict."""

    verdict: VerdictName
    subject: str
    """The schema, operation or event that changed."""
    what: str
    reason: str = ""
    """Who can fail, or why the change was not compared."""
    reaches: tuple[str, ...] = ()
    """The operations and events that the change affects. Empty if it affects the whole API."""
    mode: Mode = "full"
    """For an event, the only kind of compatibility that the change breaks."""
    keyword: str = field(default="", compare=False)
    """The extension, option or directive for which there is no rule."""
    example: Example | None = field(default=None, compare=False)
    is_extended_example: bool = field(default=False, compare=False)
    """Whether the example of a response has only gained fields."""
    is_rewording: bool = field(default=False, compare=False)
    """Whether only words have changed, so that it is harmless if they mean the same."""
    only_names_change: bool = field(default=False, compare=False)
    """Whether `what` says no more than the old and the new value of a field do."""

    @property
    def detail(self) -> str:
        return f"{self.what}. {self.reason}." if self.reason else f"{self.what}."

    def __str__(self) -> str:
        return f"{self.subject}: {self.detail}"

    def apply_modes(self, modes: Iterable[str]) -> Effect:
        """Return the effect for events with these compatibility modes."""
        if self.mode == "full" or not {self.mode, "full"}.isdisjoint(modes):
            return self
        return self.to_harmless()

    def to_harmless(self) -> Effect:
        return replace(self, verdict="harmless", reason="", mode="full", example=None)


@dataclass(frozen=True, slots=True)
class Direction:
    """Who writes a value and who reads it while one side still has the old version."""

    is_new_reader: bool
    """True if the new version reads what the old one writes, as for a request. False for the reverse."""
    reason: str
    """Who can fail if a change breaks this direction."""
    unsent_keyword: str = ""
    """Properties with this keyword don't travel in this direction."""
    mode: Mode = "full"
    is_text: bool = field(default=False, compare=False)
    """Whether the value travels as text, as a parameter does."""

    @property
    def is_call(self) -> bool:
        """Whether the value belongs to a call or a webhook, and not to an event."""
        return self.mode == "full"


REQUEST = Direction(True, "Callers that send it as before can be refused or misunderstood", "readOnly")
RESPONSE = Direction(False, "Callers that read it as before can fail", "writeOnly")
WEBHOOK = Direction(False, "Receivers that read it as before can fail", "writeOnly")
WEBHOOK_REPLY = Direction(True, "Receivers that answer as before can be misunderstood", "readOnly")
BACKWARD = Direction(True, "Consumers with the new schema can fail on old events", mode="backward")
FORWARD = Direction(False, "Consumers with the old schema can fail on new events", mode="forward")
EVENT = (BACKWARD, FORWARD)
BOTH_WAYS = "Consumers can fail on events that were written with the other schema"
NEW_VALUE = "Programs that only know the old values can fail"
"""The reason that doesn't hold where enums are open."""


def merge(effects: Iterable[Effect]) -> list[Effect]:
    """Return each change once, with its worst verdict and all that it reaches with that verdict."""
    by_change: dict[tuple[str, str], list[Effect]] = {}
    for effect in effects:
        by_change.setdefault((effect.subject, effect.what), []).append(effect)
    return [_merge_copies(copies) for copies in by_change.values()]


def _merge_copies(copies: list[Effect]) -> Effect:
    verdict = find_worst(copies)
    first, *others = (effect for effect in copies if effect.verdict == verdict)
    if not others:
        return first
    first = replace(first, example=next((effect.example for effect in (first, *others) if effect.example), None))
    if first.is_extended_example and not all(other.is_extended_example for other in others):
        first = replace(first, is_extended_example=False)
    reaches = first.reaches
    if any(other.reaches is not reaches for other in others):
        distinct_reaches = {id(effect.reaches): effect.reaches for effect in (first, *others)}
        reaches = tuple(dict.fromkeys(chain.from_iterable(distinct_reaches.values())))
    merged = replace(first, reaches=reaches if first.reaches and all(other.reaches for other in others) else ())
    if all(other.mode == first.mode for other in others):
        return merged
    return replace(merged, mode="full", reason=BOTH_WAYS if verdict == "breaking" else first.reason)


def find_worst(effects: Iterable[Effect]) -> VerdictName:
    return min((effect.verdict for effect in effects), key=VERDICTS.index, default="harmless")


def to_key(name: str) -> str:
    """Return what identifies an operation or event, without the names of placeholders and the style of a name."""
    if "/" in name:
        return re.sub(r"\{[^}]*\}", "{}", name.partition("?")[0])
    return re.sub(r"[\W_]", "", name).casefold()


def are_placeholders_swapped(old: str, new: str) -> bool:
    """Whether a placeholder of a path or address now stands where another one stood."""
    old_names, new_names = PLACEHOLDER.findall(old), PLACEHOLDER.findall(new)
    return any(name in old_names and name != former for former, name in zip(old_names, new_names, strict=False))


def format_list(names: Iterable[str], limit: int = 6) -> str:
    return join_first([name[:80] for name in names], limit)
