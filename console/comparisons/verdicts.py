"""The changes behind a verdict as a page lists them: by verdict, and by the schema or operation that changed."""

from collections.abc import Iterable
from dataclasses import dataclass

from registry.design.compatibility import Effect
from registry.design.compatibility.effects import Example
from registry.design.record.field_names import spell_label

MAX_OPEN_GROUPS = 8
MAX_GROUPS = 300
MAX_LINES = 60


@dataclass(frozen=True, slots=True)
class Group:
    """The changes to one schema, operation or event that affect the same programs in the same way."""

    subject: str
    lines: list[tuple[str, Example | None]]
    more_lines: int
    reason: str
    reaches: list[str]


@dataclass(frozen=True, slots=True)
class EffectList:
    count: int
    first: list[Group]
    folded: list[Group]
    left_out: int
    """The number of changes in the groups that aren't shown."""
    keywords: list[str]
    """The extensions and options for which there is no rule."""


def build_list(effects: Iterable[Effect]) -> EffectList:
    by_subject: dict[tuple[str, str], list[Effect]] = {}
    for effect in effects:
        by_subject.setdefault((effect.subject, effect.reason), []).append(effect)
    members = list(by_subject.values())
    groups = [_build_group(group_effects) for group_effects in members[:MAX_GROUPS]]
    count = sum(map(len, members))
    left_out = sum(map(len, members[MAX_GROUPS:]))
    keywords = sorted({effect.keyword for group_effects in members for effect in group_effects if effect.keyword})
    return EffectList(count, groups[:MAX_OPEN_GROUPS], groups[MAX_OPEN_GROUPS:], left_out, keywords)


def _build_group(effects: list[Effect]) -> Group:
    subject = effects[0].subject
    reaches = dict.fromkeys(name for names in dict.fromkeys(effect.reaches for effect in effects) for name in names)
    # An example that several lines share follows the last of them.
    last_with_example = {effect.example: effect for effect in effects[:MAX_LINES]}
    effects_with_example = set(last_with_example.values())
    lines = [(effect.what, effect.example if effect in effects_with_example else None) for effect in effects]
    others = [] if list(reaches) == [subject] else list(reaches)
    return Group(spell_label(subject), lines[:MAX_LINES], len(lines[MAX_LINES:]), effects[0].reason, others)
