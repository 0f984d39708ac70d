"""Compares all integrations after each change, and stores the findings of the rules that compare integrations."""

from collections.abc import Iterable, Iterator
from dataclasses import asdict
from datetime import timedelta

from django.db import connection, transaction
from django.db.models import Max
from django.utils import timezone

from registry.models import Integration, Survey, SurveyFinding
from registry.rules import CrossFinding, survey
from registry.services.authoring import across

MAX_UNSURVEYED = timedelta(minutes=15)
"""The maximum age of a comparison. It catches changes that were committed late and missed."""
MAX_KEPT = 10_000
"""The maximum number of findings stored, the most severe first."""
_LOCK = 7_316_402


def take() -> Survey | None:
    """Compare all integrations. Return None if nothing has changed, or if another worker is doing it."""
    with transaction.atomic():
        return _take() if _is_alone() else None


def _take() -> Survey | None:
    now, newest = timezone.now(), Integration.objects.aggregate(at=Max("updated_at"))["at"]
    last = Survey.objects.first()
    if last is not None and last.covers == newest and last.taken_at > now - MAX_UNSURVEYED:
        return None
    known = across.everything()
    seen = survey(known)
    SurveyFinding.objects.all().delete()
    Survey.objects.all().delete()
    looked_at = Integration.objects.exclude(state=Integration.State.RETIRED).count()
    taken = Survey.objects.create(taken_at=now, covers=newest, integrations=looked_at, found=len(seen))
    SurveyFinding.objects.bulk_create(_rows(taken, seen[:MAX_KEPT]), batch_size=1_000)
    return taken


def _rows(taken: Survey, seen: Iterable[CrossFinding]) -> Iterator[SurveyFinding]:
    seen = list(seen)
    known = dict(Integration.objects.filter(slug__in={each.slug for each in seen}).values_list("slug", "pk"))
    for each in seen:
        found = each.finding
        yield SurveyFinding(
            survey=taken,
            integration_id=known[each.slug],
            version=each.version,
            state=each.state,
            code=found.code,
            severity=found.severity,
            path=found.path,
            message=found.message,
            fix=found.fix,
            elsewhere=[asdict(other) for other in found.others],
        )


def _is_alone() -> bool:
    """Take a lock until the end of the transaction. Return whether no other worker has it."""
    with connection.cursor() as cursor:
        cursor.execute("SELECT pg_try_advisory_xact_lock(%s)", [_LOCK])
        return bool(cursor.fetchone()[0])
