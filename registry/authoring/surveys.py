"""Compares all integrations after each change, and stores the findings of the rules that compare integrations."""

from collections.abc import Iterable, Iterator
from dataclasses import asdict, replace
from datetime import timedelta

from django.db import connection, transaction
from django.db.models import Max
from django.utils import timezone

from registry.authoring import across, older_versions, rechecks
from registry.design.record.findings import Severity
from registry.design.rules import CrossFinding, survey
from registry.models import Integration, LivePeriod, Survey, SurveyFinding

MAX_UNSURVEYED = timedelta(minutes=15)
"""The maximum age of a comparison. It catches changes that were committed late and missed."""
MAX_STORED_FINDINGS = 10_000
"""The maximum number of findings stored, the most severe first."""
_LOCK = 7_316_402
"""An arbitrary key for PostgreSQL's advisory lock."""


def run() -> Survey | None:
    """Compare all integrations. Return None if nothing has changed, or if another worker is doing it."""
    with transaction.atomic():
        return _run() if _try_lock() else None


def _run() -> Survey | None:
    now = timezone.now()
    changed_at = Integration.objects.aggregate(at=Max("updated_at"))["at"]
    released_at = LivePeriod.objects.aggregate(at=Max("started_at"))["at"]
    newest = max(filter(None, (changed_at, released_at)), default=None)
    last = Survey.objects.first()
    if last is not None and last.covers == newest and last.taken_at > now - MAX_UNSURVEYED:
        return None
    findings = _list_findings()
    old_keys = _load_finding_keys()
    SurveyFinding.objects.all().delete()
    Survey.objects.all().delete()
    integration_count = Integration.objects.exclude(state=Integration.State.RETIRED).count()
    new_survey = Survey.objects.create(taken_at=now, covers=newest, integrations=integration_count, found=len(findings))
    SurveyFinding.objects.bulk_create(_build_rows(new_survey, findings[:MAX_STORED_FINDINGS]), batch_size=1_000)
    changed_ids = {integration_id for integration_id, *_ in old_keys ^ _load_finding_keys()}
    transaction.on_commit(lambda: rechecks.request(changed_ids))
    return new_survey


def _list_findings() -> list[CrossFinding]:
    """Return the findings among the versions in force, and those that older live ones add, the worst first."""
    facts_by_key = {older_versions.get_key(facts.owner): facts for facts in across.load_all_facts()}
    in_force, *with_older = older_versions.list_combinations(facts.owner for facts in facts_by_key.values())
    findings = survey(facts for key, facts in facts_by_key.items() if key in in_force)
    for keys in with_older:
        positions = {(entry.slug, entry.finding.key): position for position, entry in enumerate(findings)}
        for entry in survey(facts for key, facts in facts_by_key.items() if key in keys):
            position = positions.get((entry.slug, entry.finding.key))
            if position is None:
                findings.append(replace(entry, finding=older_versions.explain(entry.finding)))
            else:
                reported = findings[position]
                findings[position] = replace(reported, finding=older_versions.join(reported.finding, entry.finding))
    return sorted(findings, key=lambda entry: list(Severity).index(entry.finding.severity))


def _load_finding_keys() -> set[tuple[int, str, str, str]]:
    return set(SurveyFinding.objects.values_list("integration", "version", "code", "path"))


def _build_rows(new_survey: Survey, findings: Iterable[CrossFinding]) -> Iterator[SurveyFinding]:
    findings = list(findings)
    integration_ids = dict(
        Integration.objects.filter(slug__in={entry.slug for entry in findings}).values_list("slug", "pk")
    )
    for entry in findings:
        finding = entry.finding
        yield SurveyFinding(
            survey=new_survey,
            integration_id=integration_ids[entry.slug],
            version=entry.version,
            state=entry.state,
            code=finding.code,
            severity=finding.severity,
            path=finding.path,
            message=finding.message,
            fix=finding.fix,
            elsewhere=[asdict(other) for other in finding.others],
            cause=entry.cause,
            involved_slugs=entry.involved_slugs,
        )


def _try_lock() -> bool:
    """Return False at once if another worker has the lock, because that worker is already doing the same survey."""
    with connection.cursor() as cursor:
        cursor.execute("SELECT pg_try_advisory_xact_lock(%s)", [_LOCK])
        return bool(cursor.fetchone()[0])
