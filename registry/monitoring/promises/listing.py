"""Runs all checks of whether the promises of a signed record hold."""

import logging
from collections import Counter, defaultdict
from collections.abc import Iterable
from dataclasses import replace
from datetime import datetime

from django.utils import timezone

from registry.design.phrases import join_words
from registry.design.record import DesignRecord
from registry.models import Person
from registry.monitoring.promises import (
    alerts,
    consumers,
    design,
    files,
    progress,
    service_levels,
    settings,
    testing,
    topics,
)
from registry.monitoring.promises.condition import INTERNAL_KINDS, Condition, to_condition
from registry.monitoring.promises.evidence import Evidence
from registry.monitoring.promises.promise import Kind, Promise, State, Step

logger = logging.getLogger(__name__)
CHECKS = {
    Kind.PROGRESS: ("Consumers", progress.check_progress),
    Kind.FILE: ("Files", files.check_deadlines),
    Kind.SETTINGS: ("Settings", settings.check_settings),
    Kind.SERVICE_LEVEL: ("Service levels", service_levels.check_service_levels),
    Kind.ALERT: ("Alerts", alerts.check_alerts),
    Kind.ROLLBACK: ("The automatic rollback", alerts.check_rollback),
    Kind.SYNTHETIC_CHECK: ("Synthetic checks", testing.check_synthetic_checks),
    Kind.SCENARIO: ("Tests", testing.check_results),
    Kind.DEDUPLICATION: ("Duplicates", consumers.check_deduplication),
    Kind.TOPIC: ("Topics", topics.check_topics),
}
PLURALS = {
    Kind.FILE: ("files", "in time"),
    Kind.ALERT: ("alerts", "routed as signed"),
    Kind.SYNTHETIC_CHECK: ("synthetic checks", "passed"),
    Kind.PACT: ("pacts", "verified"),
    Kind.SCENARIO: ("test scenarios", "passed"),
    Kind.DEDUPLICATION: ("checks for duplicates", "in use"),
    Kind.PROGRESS: ("consumers", "working"),
    Kind.TOPIC: ("topics", "as signed"),
    Kind.DEAD_LETTER_QUEUE: ("dead-letter queues", "empty"),
}


def check_promises(record: DesignRecord, evidence: Evidence, now: datetime) -> list[Promise]:
    """Return the record's promises with their states, the worst first. Reads neither the database nor the clock."""
    promises: list[Promise] = []
    for kind, (noun, check) in CHECKS.items():
        if kind not in evidence.unread_kinds:
            try:
                promises += list(check(record, evidence, now))
                continue
            except Exception:
                logger.exception("%s of %s couldn't be checked", noun, evidence.release.integration.slug)
        promises.append(describe_error(kind, noun, evidence))
    return sorted(dict.fromkeys(promises), key=lambda promise: list(State).index(promise.state))


def describe_error(kind: Kind, noun: str, evidence: Evidence) -> Promise:
    step, title = Step("See the design", evidence.build_path("design")), f"{noun} couldn't be checked"
    return Promise(kind, "overview", noun, State.NOT_KNOWN, "The registry's log has the error", step, title=title)


def list_conditions(evidence: Evidence, promises: Iterable[Promise]) -> list[Condition]:
    """Return the problems, and one condition for each kind that isn't set up or is to be tidied up."""
    conditions: dict[tuple[Kind, str], Condition] = {}
    for promise in promises:
        is_untidy = promise.is_past and not promise.is_listed_elsewhere
        if promise.is_problem or is_untidy or promise.is_installation_wide or promise.state == State.NOT_SET_UP:
            condition = to_condition(promise, evidence.environment.pk)
            conditions.setdefault((promise.kind, condition.title if promise.is_problem else ""), condition)
    return [*conditions.values(), *design.judge_design(evidence)]


def list_visible(evidence: Evidence, by: Person) -> list[Promise]:
    promises = check_promises(evidence.record, evidence, timezone.now())
    return [promise for promise in promises if not by.is_restricted or promise.kind not in INTERNAL_KINDS]


def fold(promises: Iterable[Promise]) -> list[Promise]:
    """Return the rows of a page, with short titles as sentences. Promises that hold or share a gap are merged."""
    groups = defaultdict(list)
    totals: Counter[Kind] = Counter()
    for promise in promises:
        gap = None if promise.state == State.HOLDS else (promise.evidence, promise.step)
        groups[promise.kind, promise.state, gap, promise.title, promise.is_problem].append(promise)
        totals[promise.kind] += 1
    rows = []
    for first, *others in groups.values():
        if others:
            rows.append(_combine([first, *others], totals[first.kind]))
        else:
            rows.append(replace(first, sentence=first.name or first.sentence))
    return rows


def _combine(group: list[Promise], total: int) -> Promise:
    """`total` counts the promises of their kind."""
    first, *others = group
    evidence = [promise.evidence for promise in group if promise.evidence]
    if first.kind in PLURALS:
        noun, predicate = PLURALS[first.kind]
        title = noun.capitalize() if len(group) == total else f"{len(group)} {noun}"
        if first.state == State.HOLDS:
            # That an alert has further receivers is the only evidence that a count doesn't sum up.
            remarks = evidence if first.kind == Kind.ALERT else []
            title, count = noun.capitalize(), str(len(group))
            if len(group) < total:
                title, count = f"Other {noun}", f"{len(group)} of {total}"
            evidence = [f"{count} {predicate}", *remarks]
    elif first.kind == Kind.SERVICE_LEVEL and len(group) == total:
        title = "Service levels"
    else:
        title = join_words([first.name, *(promise.name.lower() for promise in others)])
    return replace(
        first,
        sentence=title,
        evidence=" · ".join(dict.fromkeys(evidence)),
        source=", ".join(dict.fromkeys(promise.source for promise in group if promise.source)),
        observed_at=min((promise.observed_at for promise in group if promise.observed_at), default=None),
    )
