"""Keeps a failed test until it passes, or an owner dismisses it (ADR 73).

A failure counts from its version on, until the version that `passed_in` names.
"""

from collections.abc import Collection, Iterable, Sequence
from datetime import datetime

from django.db import transaction
from django.db.models import Exists, OuterRef, Q

from registry.access import permissions
from registry.audit import events
from registry.models import (
    FailedTest,
    Integration,
    LivePeriod,
    Person,
    Revision,
    ScenarioResult,
    System,
    Version,
    locks,
)
from registry.models.monitoring.scenarios import RETENTION
from registry.releases.effective_results import find_titles, hash_tests, select_failed_tests
from registry.support.errors import Conflict
from registry.support.shortening import shorten
from registry.support.validation import clean_remark

MAX_LISTED = 200
HAS_CHANGED = "One of these tests has run again, or was dismissed."


def store_run(
    version: Version, failures: Sequence[FailedTest], passed_keys: Collection[str], *, by: Person | System
) -> bool:
    """Store a run's failures, and end the earlier ones that it passed or repeated.

    Return whether that changed anything. The caller holds the integration's lock.
    """
    revision = version.revision
    earlier_tests = select_failed_tests([revision.integration_id])
    failed_keys = {failure.key for failure in failures}
    replaced_tests, ended_tests = {}, []
    for test in earlier_tests.filter(_is_reported_by(by)):
        # If it fails again, the new row takes over from this version on.
        if test.key in passed_keys or test.key in failed_keys:
            ended_tests.append(test)
            if test.revision_id == revision.pk:
                replaced_tests[test.scenario, test.key] = test
    # A person tries a test once, and leaves the next run to CI. Two pipelines may have different tests of one name.
    for test in earlier_tests.filter(person__is_machine=False).exclude(_is_reported_by(by)):
        if test.key in passed_keys:
            ended_tests.append(test)
    repairs = _find_later_designs(version) if failures else {}
    for failure in failures:
        failure.passed_in_id = repairs.get(failure.scenario)
        if replaced := replaced_tests.get((failure.scenario, failure.key)):
            failure.passed_in_id = replaced.passed_in_id if failure.passed_in_id else None
            failure.removed_in = replaced.removed_in
    has_ended_tests = _end(ended_tests, revision)
    FailedTest.objects.bulk_create(failures, batch_size=1_000)
    return bool(failures) or has_ended_tests


def end_own(version: Version, passed_titles: set[str], *, by: Person | System) -> None:
    """End the reporter's failures of scenarios that it says have passed. The caller holds the integration's lock."""
    all_titles = hash_tests(version)
    ended_tests = []
    for test in select_failed_tests([version.revision.integration_id]).filter(_is_reported_by(by)):
        titles = find_titles(test, all_titles)
        if titles and passed_titles.issuperset(titles):
            ended_tests.append(test)
    _end(ended_tests, version.revision)


def _is_reported_by(reporter: Person | System) -> Q:
    return Q(system=reporter) if isinstance(reporter, System) else Q(person=reporter)


def _end(tests: Sequence[FailedTest], revision: Revision) -> bool:
    """End these failures from this version on, and return whether one of them counted for it.

    A failure of an earlier version still counts for that version.
    """
    own_ids = [test.pk for test in tests if test.revision_id == revision.pk]
    inherited_ids = [test.pk for test in tests if test.revision_id != revision.pk and test.counts_for(revision)]
    FailedTest.objects.filter(pk__in=own_ids).delete()
    FailedTest.objects.filter(pk__in=inherited_ids).update(passed_in=revision)
    return bool(own_ids or inherited_ids)


def _find_later_designs(version: Version) -> dict[str, int]:
    """Return, by title, the first later version that passed with another design. This one's failures don't stop it."""
    passes = ScenarioResult.objects.filter(
        revision__integration=version.revision.integration_id,
        revision__number__gt=version.revision.number,
        outcome=ScenarioResult.Outcome.PASSED,
    )
    passes = passes.exclude(tested_hash__in=hash_tests(version).values())
    passes = passes.exclude(revision__state=Revision.State.DISCARDED)
    revision_ids: dict[str, int] = {}
    for title, revision_id in passes.order_by("revision__number").values_list("scenario", "revision"):
        revision_ids.setdefault(title, revision_id)
        revision_ids.setdefault("", revision_id)
    return revision_ids


def list_open(integration: Integration) -> list[FailedTest]:
    """Return those that count for a served version, the approved one or the draft."""
    served = LivePeriod.objects.now().filter(integration=integration).values("revision")
    is_in_use = Q(pk__in=served) | Q(pk__in=[integration.in_force_id, integration.current_id])
    revisions = Revision.objects.filter(is_in_use).only("number")
    tests = select_failed_tests([integration.pk])
    return shorten([test for test in tests if any(map(test.counts_for, revisions))], MAX_LISTED, "failed tests")


@transaction.atomic
def dismiss(integration: Integration, test_ids: Iterable[int], *, reason: str, by: Person) -> None:
    """Forget failures of tests that won't run again. That is no pass."""
    permissions.require_test_dismisser(by, integration)
    reason = clean_remark("reason", reason, required=True)
    locks.lock_integration(integration.pk)
    chosen_ids = set(test_ids)
    tests = select_failed_tests([integration.pk]).filter(pk__in=chosen_ids)
    if len(tests) != len(chosen_ids):
        raise Conflict(HAS_CHANGED, "Check the list, and send it again.")
    same_run = tests.filter(
        revision=OuterRef("revision"), scenario=OuterRef("scenario"), reported_at=OuterRef("reported_at")
    )
    ScenarioResult.objects.filter(Exists(same_run)).update(is_withdrawn=True)
    event_data = {"tests": [test.detail for test in tests], "reason": reason}
    tests.delete()
    subject = f"integration/{integration.slug}"
    events.record("scenario.dismissed", by=by, integration=integration, subject=subject, data=event_data)


def prune(now: datetime) -> None:
    """Delete old failures that a later version has passed, unless a version between the two is served."""
    live_between = LivePeriod.objects.now().filter(
        integration=OuterRef("revision__integration"),
        revision__number__gte=OuterRef("revision__number"),
        revision__number__lt=OuterRef("passed_in__number"),
    )
    outdated = FailedTest.objects.filter(reported_at__lt=now - RETENTION, passed_in__approved_at__isnull=False)
    outdated.filter(~Exists(live_between)).delete()
