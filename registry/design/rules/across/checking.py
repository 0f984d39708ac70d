"""Runs the rules that compare one record with the others that describe the same systems, topics and events.

Another team's record never blocks a submission: the findings are warnings and hints. A revision is compared with the
revisions in force, and with the newest revision of integrations that have none in force.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from ...record import DesignRecord
from ...record.findings import MAX_OTHERS, Finding, RelatedPlace, Severity
from ..base import Rule
from ..checking import sort_findings
from . import cross_rules  # noqa: F401  (the import registers the rules)
from .facts import Fact, Facts, to_related_place
from .landscape import CROSS_RULES, MIRRORS, Landscape, Remark


def check_across(landscape: Landscape, facts: Facts, record: DesignRecord) -> list[Finding]:
    """Return the findings of the rules across integrations for one record, in the order of its fields."""
    return sort_findings(
        record, [_build_finding(rule, remark, facts) for rule in CROSS_RULES for remark in rule.check(landscape, facts)]
    )


@dataclass(frozen=True, slots=True)
class CrossFinding:
    """A finding across integrations, from the side of one of them."""

    slug: str
    version: str
    state: str
    finding: Finding
    cause: str
    involved_slugs: list[str]


def survey(all_facts: Iterable[Facts]) -> list[CrossFinding]:
    """Return the findings across all these records, the worst first. Each is reported for one side only."""
    records = list(all_facts)
    landscape = Landscape.from_facts(records)
    remarks: list[tuple[Rule, Remark, Facts]] = []
    for facts in records:
        for rule in CROSS_RULES:
            if rule.code not in MIRRORS:
                remarks += [(rule, remark, facts) for remark in rule.check(landscape, facts)]
    findings = [
        CrossFinding(
            facts.owner.slug,
            facts.owner.version,
            facts.owner.state,
            _build_finding(rule, remark, facts),
            cause=remark.cause or remark.subject,
            involved_slugs=sorted({fact.owner.slug for fact in remark.about}),
        )
        for rule, remark, facts in _deduplicate(remarks)
    ]
    severities = list(Severity)
    return sorted(
        findings, key=lambda entry: (severities.index(entry.finding.severity), entry.finding.code, entry.slug)
    )


def _deduplicate(remarks: list[tuple[Rule, Remark, Facts]]) -> Iterator[tuple[Rule, Remark, Facts]]:
    """Skip each remark whose facts are all covered by another remark on the same subject."""
    reported: dict[tuple[str, str], list[set[Fact]]] = defaultdict(list)
    for rule, remark, facts in sorted(remarks, key=lambda entry: -len(entry[1].about)):
        about = set(remark.about)
        before = reported[rule.code, remark.subject]
        if not any(about <= earlier for earlier in before):
            before.append(about)
            yield rule, remark, facts


def _build_finding(rule: Rule, remark: Remark, facts: Facts) -> Finding:
    return Finding(
        rule.code,
        remark.severity or rule.severity,
        remark.path,
        remark.message,
        remark.fix,
        _list_related_places(remark.about, facts),
    )


def _list_related_places(about: Iterable[Fact], facts: Facts) -> tuple[RelatedPlace, ...]:
    """Return the first place in each other integration, in the order of the facts."""
    places = {
        fact.owner.slug: to_related_place(fact) for fact in reversed(list(about)) if fact.owner.slug != facts.owner.slug
    }
    order = dict.fromkeys(fact.owner.slug for fact in about)
    return tuple(places[slug] for slug in order if slug in places)[:MAX_OTHERS]
