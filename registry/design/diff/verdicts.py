"""The verdict on a change, with the effects that it rests on."""

from collections.abc import Iterable
from dataclasses import dataclass, field, replace

from ..compatibility.effects import NEW_VALUE, Effect, VerdictName, find_worst, merge
from ..record import DesignRecord
from .breaking import judge_changes
from .changes import Change, compare


@dataclass(slots=True)
class Verdict:
    """What a change means for the consumers of one integration."""

    effects: list[Effect] = field(default_factory=list)
    by_change: dict[tuple[str, str], list[Effect]] = field(default_factory=dict)
    """The effects of changes to the record by their kind and path, except those that an API description made."""
    field_effects: set[Effect] = field(default_factory=set)
    """The effects of changes to single fields, as opposed to those inside schemas and sources."""
    described_effects: dict[str, list[Effect]] = field(default_factory=dict)
    """All changes of each changed API description, also to what this integration doesn't use."""
    unused_effects: list[Effect] = field(default_factory=list)
    """Those that only reach operations and events that this integration doesn't use."""
    dispute: str = ""
    """Why the author thinks that no consumer breaks."""
    has_open_enums: bool = False

    @property
    def name(self) -> VerdictName:
        return find_worst(self.effects)

    @property
    def breaking(self) -> list[str]:
        return [str(effect) for effect in self.effects if effect.verdict == "breaking"]

    @property
    def not_compared(self) -> list[str]:
        return [str(effect) for effect in self.effects if effect.verdict == "not_compared"]

    @property
    def definition_effects(self) -> list[Effect]:
        """The effects that the list of changed fields doesn't show by itself."""
        return [effect for effect in self.effects if effect not in self.field_effects]

    @property
    def changed_descriptions(self) -> list[str]:
        return list(self.described_effects)

    def get_for_change(self, change: Change) -> VerdictName:
        return find_worst(self.by_change.get((change.kind, change.path), ()))

    @property
    def has_new_values(self) -> bool:
        return any(
            effect.reason == NEW_VALUE
            for effects in (self.effects, *self.described_effects.values())
            for effect in effects
        )

    def open_enums(self) -> "Verdict":
        """Return the verdict for consumers that accept unknown values of an enum."""
        return replace(
            self,
            effects=_accept_new_values(self.effects),
            by_change={change: _accept_new_values(effects) for change, effects in self.by_change.items()},
            described_effects={name: _accept_new_values(effects) for name, effects in self.described_effects.items()},
            unused_effects=_accept_new_values(self.unused_effects),
            has_open_enums=True,
        )


def _accept_new_values(effects: list[Effect]) -> list[Effect]:
    return [effect.to_harmless() if effect.reason == NEW_VALUE else effect for effect in effects]


def judge_records(old: DesignRecord | None, new: DesignRecord, *, changes: Iterable[Change] | None = None) -> Verdict:
    """Judge all changes between two records, or only these."""
    if old is None:
        return Verdict()
    judged = list(judge_changes(old, new, compare(old, new) if changes is None else list(changes)))
    return Verdict(
        merge(effect for _, change_effects in judged for effect in change_effects),
        {(change.kind, change.path): change_effects for change, change_effects in judged},
        {effect for change, change_effects in judged if not change.language for effect in change_effects},
    )
