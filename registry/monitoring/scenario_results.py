"""Results of test scenarios, which CI and users report."""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Literal

from django.db import transaction
from django.db.models import Exists, OuterRef
from django.utils import timezone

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
    to_version,
)
from registry.monitoring import failed_tests
from registry.monitoring.branches import NO_BRANCH, Branch, explain_ignored
from registry.releases import effective_results
from registry.releases.effective_results import hash_tests, load_version_results
from registry.support.validation import Validator

Outcome = Literal["passed", "failed"]
MAX_DETAIL_LENGTH = 500
_LINK = re.compile(r"https://[A-Za-z0-9._~\-\[\]:]+(?:[/?#][^\s<>\"`\\^{}|]*)?")


@dataclass(frozen=True, slots=True)
class ReportedResult:
    """The result of one scenario, with an optional link to the CI run."""

    scenario: str
    outcome: Outcome
    detail: str = ""
    url: str = ""
    verified_at: datetime | None = None
    """The Pact broker's date."""


@transaction.atomic
def report(
    integration: Integration,
    version: Version,
    results: Sequence[ReportedResult],
    *,
    by: Person | System,
    at: datetime | None = None,
    unmatched_failure_count: int = 0,
) -> None:
    """Store the results, each in place of the scenario's last one. If one is invalid, none is stored."""
    permissions.require_result_reporter(by, integration)
    rows = _build_rows(version, results, by=by, now=at or timezone.now())
    # Rows are always written in the same order, to avoid deadlocks between two reports.
    ScenarioResult.objects.bulk_create(
        [rows[title] for title in sorted(rows)],
        update_conflicts=True,
        unique_fields=("revision", "content_hash", "scenario"),
        update_fields=(
            "outcome",
            "detail",
            "url",
            "system",
            "person",
            "reported_at",
            "verified_at",
            "tested_hash",
            "is_withdrawn",
        ),
    )
    event_data: dict[str, object] = {
        "version": version.number,
        "content_hash": version.content_hash,
        "results": {title: row.outcome for title, row in rows.items()},
    }
    if unmatched_failure_count:
        event_data["unmatched_failures"] = unmatched_failure_count
    subject = f"integration/{integration.slug}"
    events.record("scenario.reported", by=by, integration=integration, subject=subject, data=event_data)


def _build_rows(
    version: Version, results: Sequence[ReportedResult], *, by: Person | System, now: datetime
) -> dict[str, ScenarioResult]:
    validator = Validator()
    hashes = hash_tests(version)
    rows: dict[str, ScenarioResult] = {}
    for index, scenario_report in enumerate(results):
        path = f"results.{index}"
        title = scenario_report.scenario.strip()
        if title not in hashes:
            message = f"names {title[:300]!r}, which is not a scenario of version {version}"
            validator.add_error(f"{path}.scenario", message, "Use a title from section 6.3 of that version.")
        elif title in rows:
            validator.add_error(f"{path}.scenario", f"names {title!r} again", "Send one result for each scenario.")
        verified_at = scenario_report.verified_at
        rows[title] = ScenarioResult(
            revision=version.revision,
            content_hash=version.content_hash,
            scenario=title,
            outcome=scenario_report.outcome,
            detail=_validate_detail(validator, f"{path}.detail", scenario_report.detail),
            url=validate_link(validator, f"{path}.url", scenario_report.url),
            system=by if isinstance(by, System) else None,
            person=by if isinstance(by, Person) else None,
            reported_at=now,
            verified_at=verified_at,
            tested_hash=_hash_test_at(version, title, verified_at) if verified_at else hashes.get(title, ""),
        )
    validator.raise_if_invalid()
    return rows


@transaction.atomic
def report_explicitly(
    integration: Integration,
    version: Version,
    results: Sequence[ReportedResult],
    *,
    branch: Branch = NO_BRANCH,
    by: Person | System,
) -> str:
    """Store results that are about whole scenarios, unlike those of a JUnit file or a Pact broker.

    Return why they are ignored, or "". Those are validated too, so that a wrong title shows before it is merged.
    """
    if ignored_because := explain_ignored(branch):
        permissions.require_result_reporter(by, integration)
        _build_rows(version, results, by=by, now=timezone.now())
        return ignored_because
    locks.lock_integration(integration.pk)
    report(integration, version, results, by=by)
    passed_titles = {reported.scenario.strip() for reported in results if reported.outcome == "passed"}
    failed_tests.end_own(version, passed_titles, by=by)
    return ""


@transaction.atomic
def withdraw(integration: Integration, version: Version, title: str, *, by: System) -> None:
    """Forget the result of a pact that a newer, unverified one has replaced."""
    permissions.require_result_reporter(by, integration)
    if effective := load_version_results(version).get(title):
        ScenarioResult.objects.filter(pk=effective.result.pk).update(is_withdrawn=True)
    event_data = {"version": version.number, "content_hash": version.content_hash, "results": {}, "unverified": [title]}
    subject = f"integration/{integration.slug}"
    events.record("scenario.reported", by=by, integration=integration, subject=subject, data=event_data)


def list_titles(version: Version) -> list[str]:
    """Return the titles of the scenarios and pacts that the version promises to test."""
    return effective_results.list_titles(version.record)


@transaction.atomic
def prune(*, at: datetime | None = None) -> int:
    """Delete results that were received over 90 days ago, unless a failure would be lost or would return."""
    now = at or timezone.now()
    failed_tests.prune(now)
    own_tests = FailedTest.objects.filter(revision=OuterRef("revision"), scenario=OuterRef("scenario"))
    outdated = ScenarioResult.objects.outdated(now).filter(~Exists(own_tests))
    same_test = ScenarioResult.objects.filter(
        revision__integration=OuterRef("revision__integration"), scenario=OuterRef("scenario")
    )
    live_between = LivePeriod.objects.now().filter(
        integration=OuterRef("revision__integration"),
        revision__number__gte=OuterRef(OuterRef("revision__number")),
        revision__number__lt=OuterRef("revision__number"),
    )
    later_passes = same_test.filter(
        ~Exists(live_between),
        outcome="passed",
        reported_at__gt=OuterRef("reported_at"),
        revision__approved_at__isnull=False,
        revision__number__gte=OuterRef("revision__number"),
    )
    failure_count, _ = outdated.filter(Exists(later_passes), outcome="failed").delete()
    earlier_failures = same_test.filter(outcome="failed", revision__number__lte=OuterRef("revision__number"))
    pass_count, _ = outdated.filter(~Exists(earlier_failures), outcome="passed").delete()
    return failure_count + pass_count


def _hash_test_at(version: Version, title: str, at: datetime) -> str:
    """Return the hash of what a Pact broker tested at that time.

    A broker doesn't know the record, so its result is about the version that was approved then, or the first.
    """
    approved = Revision.objects.filter(integration=version.revision.integration_id, approved_at__isnull=False).order_by(
        "number"
    )
    revision = approved.filter(approved_at__lte=at).last() or approved.first() or version.revision
    return hash_tests(to_version(revision)).get(title, revision.content_hash)


def _validate_detail(validator: Validator, path: str, text: str) -> str:
    return validator.clean_line(path, " ".join(text.split()), max_length=MAX_DETAIL_LENGTH, required=False)


def validate_link(validator: Validator, path: str, text: str) -> str:
    link = validator.clean_line(path, text, max_length=2_000, required=False, verbatim=True)
    if link and not _LINK.fullmatch(link):
        validator.add_error(
            path, "is not an https URL", "Use the URL of the CI run, such as https://ci.example.com/run/7."
        )
    return link
