"""Reads an Alertmanager's inhibition rules, and finds what holds back an alert that doesn't fire yet."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from .proof_rules import TEST_LABEL
from .routing_tree import Matcher, is_matched, read_matchers

Labels = Mapping[str, str]


class Inhibition(NamedTuple):
    """A firing alert that matches `source` mutes those that match `target`, if their labels in `equal` agree."""

    source: list[Matcher]
    target: list[Matcher]
    equal: list[str]
    firing: list[dict[str, str]]
    """The firing alerts that match `source`, with only the labels that matter here."""

    def holds_back(self, labels: Labels, *, by: Labels) -> bool:
        if any(labels.get(name, "") != by.get(name, "") for name in self.equal):
            return False
        if not is_matched(self.target, labels) or not is_matched(self.source, by):
            return False
        # Alerts that match both sides don't inhibit each other.
        return not (is_matched(self.source, labels) and is_matched(self.target, by))


def parse_inhibitions(configuration: dict[str, Any], firing: Sequence[Labels]) -> list[Inhibition]:
    inhibitions = []
    for rule in configuration.get("inhibit_rules") or ():
        source, target = list(read_matchers(rule, "source_")), list(read_matchers(rule, "target_"))
        equal = rule.get("equal") or []
        names = sorted({"alertname", TEST_LABEL, *equal, *(matcher[0] for matcher in source + target)})
        distinct = {tuple(labels.get(name, "") for name in names) for labels in firing if is_matched(source, labels)}
        sources = [dict(zip(names, texts, strict=True)) for texts in sorted(distinct)]
        inhibitions.append(Inhibition(source, target, equal, sources))
    return inhibitions


def name_inhibitor(inhibitions: Iterable[Inhibition], labels: Labels) -> str:
    for inhibition in inhibitions:
        if not is_matched(inhibition.target, labels):
            continue
        for source in inhibition.firing:
            if inhibition.holds_back(labels, by=source):
                name = source["alertname"] or "another alert"
                return "a test alert" if source[TEST_LABEL] else name
    return ""
