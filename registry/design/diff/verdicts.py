"""The verdict on a change, with the effects that it rests on."""

from collections.abc import Callable, Collection, Iterable, Iterator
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
    documentation_keywords: list[str] = field(default_factory=list)
    """The changed extensions and options that the organisation has marked as documentation."""

    @property
    def name(self) -> VerdictName:
        """The verdict itself, which is the worst of its effects."""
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
        """Whether a change breaks because an enum has gained values."""
        return any(effect.reason == NEW_VALUE for effect in self._iterate_effects())

    @property
    def unknown_keywords(self) -> list[str]:
        """The changed extensions, options and directives for which there is no rule."""
        keywords = {effect.keyword for effect in self._iterate_effects() if effect.verdict == "not_compared"}
        return sorted(keywords - {""})

    @property
    def has_extended_examples(self) -> bool:
        return any(effect.is_extended_example for effect in self.effects)

    def accept_extended_examples(self) -> Verdict:
        """Return the verdict if it is harmless that examples of responses have gained fields."""
        return self._accept(lambda effect: effect.is_extended_example)

    def open_enums(self) -> Verdict:
        """Return the verdict for consumers that accept unknown values of an enum."""
        return replace(self._accept(lambda effect: effect.reason == NEW_VALUE), has_open_enums=True)

    def accept_documentation(self, keywords: Collection[str]) -> Verdict:
        """Return the verdict if no program reads these keywords. Their changes stay listed, as harmless."""
        changed = [keyword for keyword in self.unknown_keywords if keyword in keywords]
        if not changed:
            return self
        verdict = self._accept(lambda effect: effect.verdict == "not_compared" and effect.keyword in changed)
        return replace(verdict, documentation_keywords=changed)

    def _iterate_effects(self) -> Iterator[Effect]:
        yield from self.effects
        for effects in self.described_effects.values():
            yield from effects

    def _accept(self, is_harmless: Callable[[Effect], bool]) -> Verdict:
        def accept(effects: list[Effect]) -> list[Effect]:
            return [effect.to_harmless() if is_harmless(effect) else effect for effect in effects]

        return replace(
            self,
            effects=accept(self.effects),
            by_change={change: accept(effects) for change, effects in self.by_change.items()},
            described_effects={name: accept(effects) for name, effects in self.described_effects.items()},
            unused_effects=accept(self.unused_effects),
        )


def judge_records(old: DesignRecord | None, new: DesignRecord, *, changes: Iterable[Change] | None = None) -> Verdict:
    """Judge all changes between two records, or only these."""
    if old is None:
        return Verdict()
    if changes is None:
        changes = compare(old, new)
    judged = list(judge_changes(old, new, list(changes)))
    return Verdict(
        merge(effect for _, change_effects in judged for effect in change_effects),
        {(change.kind, change.path): change_effects for change, change_effects in judged},
        {effect for change, change_effects in judged if not change.language for effect in change_effects},
    )
