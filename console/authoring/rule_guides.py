"""The help pages of rules: the reason, a bad and a good example, the fix, and the fields that the rule checks."""

import functools
import re
from collections.abc import Iterator
from dataclasses import dataclass

from registry.design.phrases import lower_first
from registry.design.record import DesignRecord, labels, pointers
from registry.design.record.base import Part
from registry.design.record.documents import get_part_type
from registry.design.rules import CROSS_RULES, RULES, Rule
from registry.design.rules.across.landscape import MIRRORS

_EXAMPLE = re.compile(r"(Bad|Example): (.*?)(?: (?:Good|Better): (.*?))?(?=$| Bad: )", re.DOTALL)
ACROSS_INTEGRATIONS = "Across integrations"
WHOLE_RECORD = "The record as a whole"


@dataclass(frozen=True, slots=True)
class Example:
    """A bad and a good example."""

    bad: str
    good: str
    is_bad: bool
    """Whether the bad example is an error, rather than something to check."""


@dataclass(frozen=True, slots=True)
class Guide:
    """The help page of one rule, split into its parts."""

    rule: Rule
    reason: str
    requirement: str
    """What stands in place of the examples, if the rule has none."""
    examples: tuple[Example, ...]
    fix: str
    places: tuple[str, ...]
    group: str
    is_across: bool
    """Whether the rule compares integrations."""

    @property
    def is_surveyed(self) -> bool:
        """Whether the survey of all integrations reports this rule. Of two rules that mirror each other, it reports
        one.
        """
        return self.is_across and self.rule.code not in MIRRORS


@functools.cache
def get_guide(code: str) -> Guide:
    """Return the help page of a rule. It is parsed from the rule's docstring, which has the order: reason, example,
    fix.
    """
    rule = RULES[code]
    reason, middle, *rest = rule.help.split("\n\n")
    examples = tuple(_parse_examples(middle))
    is_across = rule in CROSS_RULES
    paths = tuple(path for name in rule.part.split(", ") for path in get_paths(name))
    return Guide(
        rule,
        reason,
        "" if examples else middle,
        examples,
        "\n\n".join(rest),
        paths,
        _name_group(paths, is_across),
        is_across,
    )


@functools.cache
def group_guides() -> dict[str, tuple[Guide, ...]]:
    """Return all rules by topic, in the order of the document."""
    order = list(_map_part_paths())
    # A rule with several codes is listed once, under its first.
    codes = [code for code, rule in RULES.items() if code not in rule.codes[1:]]
    guides = sorted(
        map(get_guide, codes), key=lambda guide: (not guide.is_across, order.index(guide.rule.part.split(",")[0]))
    )
    names = dict.fromkeys(guide.group for guide in guides)
    return {name: tuple(guide for guide in guides if guide.group == name) for name in names}


def search(query: str, severity: str) -> dict[str, tuple[Guide, ...]]:
    """Return the rules that contain every word and have this severity, by topic. Empty strings match all rules."""
    words = query.lower().split()
    matches = {
        name: tuple(
            guide
            for guide in guides
            if severity in ("", *_list_severities(guide.rule))
            and all(word in _build_search_text(guide) for word in words)
        )
        for name, guides in group_guides().items()
    }
    return {name: guides for name, guides in matches.items() if guides}


def list_related(guide: Guide) -> list[Guide]:
    """Other rules about the same part."""
    return [
        other
        for other in group_guides()[guide.group]
        if other.rule.part == guide.rule.part and other.rule.check != guide.rule.check
    ]


def _list_severities(rule: Rule) -> list[str]:
    return [RULES[code].severity for code in rule.codes or [rule.code]]


def _build_search_text(guide: Guide) -> str:
    return f"{guide.rule.code} {' '.join(guide.rule.codes)} {guide.rule.title} {guide.rule.help}".lower()


def _parse_examples(text: str) -> Iterator[Example]:
    for kind, bad, good in _EXAMPLE.findall(text) if text.startswith(("Bad: ", "Example: ")) else ():
        yield Example(bad, good, kind == "Bad")


def _name_group(paths: tuple[str, ...], is_across: bool) -> str:
    if is_across:
        return ACROSS_INTEGRATIONS
    section, _, below = (paths[0] if paths else "").partition(".")
    if not section:
        return WHOLE_RECORD
    title = labels.format_field(section.removesuffix("[]"))
    inner = labels.format_field(below.split(".")[-1].removesuffix("[]"))
    return f"{title}: {lower_first(inner)}" if below else title


@functools.cache
def _map_part_paths() -> dict[str, list[str]]:
    """Return the paths of each part in a record, as pointers with empty brackets, in the order of the document."""
    paths: dict[str, list[str]] = {}
    for pointer, part in _walk("", DesignRecord):
        paths.setdefault(part.__name__, []).append(pointer)
    return paths


def _walk(pointer: str, part: type[Part]) -> Iterator[tuple[str, type[Part]]]:
    yield pointer, part
    for name, info in part.model_fields.items():
        inner = get_part_type(info.annotation)
        if inner is not None:
            yield from _walk(pointers.join(pointer, name) + ("[]" if info.default == () else ""), inner)


def get_paths(part: str) -> list[str]:
    """Return the paths at which parts of this type occur in a record."""
    return _map_part_paths().get(part, [])
