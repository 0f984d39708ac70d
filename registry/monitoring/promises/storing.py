"""Stores the judges' answers. What has changed is judged at once, and everything else in turns.

A place is an integration in one environment. Its fingerprint is a hash of the stored facts that change most often.
"""

import logging
import time
from collections import defaultdict
from dataclasses import asdict
from datetime import datetime
from typing import Any

from django.db import transaction
from django.db.models import Exists, OuterRef
from django.utils import timezone

from registry.delivery.uptake import GRACE_PERIOD
from registry.models import Environment, Integration, Judgement, LivePeriod, StoredCondition, sql
from registry.models.releases.instances import SILENT_AFTER
from registry.monitoring.promises import files, listing
from registry.monitoring.promises.condition import Condition, to_condition
from registry.monitoring.promises.evidence import Evidence, load_evidence
from registry.monitoring.promises.promise import Kind

logger = logging.getLogger(__name__)
BATCH = 200
IN_TURN = 200
"""How many unchanged places one run judges again, the least recently judged first."""
BUDGET_S = 15
_PLACES = """
    WITH live AS (SELECT DISTINCT integration_id, environment_id FROM registry_liveperiod WHERE ended_at IS NULL),
    fact (integration_id, environment_id, text) AS (
        SELECT *, (SELECT max(number)::text FROM registry_release
            WHERE (integration_id, environment_id) = (live.integration_id, live.environment_id)) FROM live
        UNION ALL SELECT DISTINCT integration_id, environment_id,
            (release_number, content_hash, refused_number, own_urls)::text
            FROM registry_instancereport WHERE reported_at >= %(running_since)s
        UNION ALL SELECT integration_id, environment_id, postponements::text FROM registry_processtotal
            JOIN registry_instance instance ON instance.id = instance_id
            WHERE reported_at >= %(running_since)s AND postponements <> '[]'
        UNION ALL SELECT integration_id, environment_id, (id, outcome, is_paused, detail = '')::text
            FROM registry_syntheticcheck
        UNION ALL SELECT integration_id, environment_id, (listed_at, settled_at,
            (SELECT max(arrived_at) FROM registry_filedelivery WHERE feed_id = feed.id))::text
            FROM registry_filefeed feed
        UNION ALL SELECT integration_id, environment_id, (id, accepted_until)::text FROM registry_observation
            WHERE state = 'different' AND ended_at IS NULL
        UNION ALL SELECT integration_id, environment_id, (id, silenced_until, is_inhibited)::text FROM registry_alert
            WHERE ended_at IS NULL
        UNION ALL SELECT live.*, id::text FROM live JOIN registry_loadedrules USING (integration_id)
        UNION ALL SELECT live.*, id::text FROM live JOIN registry_loadedroutes USING (integration_id)
        UNION ALL SELECT live.*, (failure.id, passed_in_id)::text FROM registry_failedtest failure
            JOIN registry_revision revision ON revision.id = revision_id JOIN live USING (integration_id)
        UNION ALL SELECT live.*, (result.id, outcome)::text FROM registry_scenarioresult result
            JOIN registry_revision revision ON revision.id = revision_id JOIN live USING (integration_id)
    ), place AS (
        SELECT integration_id, environment_id, sum(hashtext(text)) AS fingerprint
        FROM fact JOIN live USING (integration_id, environment_id) GROUP BY 1, 2)
    SELECT place.*, place.fingerprint IS DISTINCT FROM judgement.fingerprint OR due_at <= %(now)s AS is_due
    FROM place LEFT JOIN registry_judgement judgement USING (integration_id, environment_id)
    JOIN registry_environment environment ON environment.id = environment_id
    ORDER BY judged_at, is_production DESC"""


def refresh() -> None:
    """Judge the places that are due and some of the others, and store their conditions.

    Safe to run twice at once: an answer from older evidence has the older fingerprint, and is judged again.
    """
    now, ends_s = timezone.now(), time.monotonic() + BUDGET_S
    served = LivePeriod.objects.now().filter(integration=OuterRef("integration"), environment=OuterRef("environment"))
    StoredCondition.objects.exclude(Exists(served)).delete()
    Judgement.objects.exclude(Exists(served)).delete()
    environments = Environment.objects.in_bulk()
    places = sql.select(_PLACES, now=now, running_since=now - SILENT_AFTER)
    due = [place for place in places if place.is_due]
    due.sort(key=lambda place: not environments[place.environment_id].is_production)
    waiting = [place for place in places if not place.is_due]
    # Those in turn come second, so that a stream of changes can't hold them up for ever.
    queue = due[:BATCH] + waiting[:IN_TURN] + due[BATCH:]
    while queue and time.monotonic() < ends_s:
        fingerprints: dict[int, dict[int, int]] = defaultdict(dict)
        for place in queue[:BATCH]:
            fingerprints[place.environment_id][place.integration_id] = place.fingerprint
        del queue[:BATCH]
        for environment_id, own_fingerprints in fingerprints.items():
            _judge(environments[environment_id], own_fingerprints)


def _judge(environment: Environment, fingerprints: dict[int, int]) -> None:
    now = timezone.now()
    integrations = Integration.objects.filter(pk__in=fingerprints).select_related("in_force").defer("search_text")
    judgements, rows = [], []
    for key, evidence in load_evidence(integrations, environment).items():
        place: dict[str, Any] = {"integration_id": key, "environment": environment, "fingerprint": fingerprints[key]}
        place["punctual_contracts"] = files.list_punctual_contracts(evidence, now)
        judgements.append(Judgement(**place, judged_at=now, due_at=_find_due_time(evidence, now)))
        rows += [StoredCondition(integration_id=key, **asdict(condition)) for condition in _ask_judges(evidence, now)]
    with transaction.atomic():
        sql.select("SELECT pg_advisory_xact_lock(hashtext('store conditions'))")
        earlier = StoredCondition.objects.filter(integration__in=fingerprints, environment=environment)
        starts = {_identify(row): row.since for row in earlier}
        for row in rows:
            row.since = row.since or starts.get(_identify(row), now)
        earlier.delete()
        StoredCondition.objects.bulk_create(rows)
        Judgement.objects.bulk_create(
            judgements,
            update_conflicts=True,
            unique_fields=("integration", "environment"),
            update_fields=("judged_at", "fingerprint", "due_at", "punctual_contracts"),
        )


def _identify(row: StoredCondition) -> tuple[int, str, int, str]:
    return row.integration_id, row.kind, row.level, row.subject


def _ask_judges(evidence: Evidence, now: datetime) -> list[Condition]:
    try:
        return listing.list_conditions(evidence, listing.check_promises(evidence.record, evidence, now))
    except Exception:
        logger.exception("%s couldn't be checked", evidence.release.integration.slug)
        return [to_condition(listing.describe_error(Kind.JUDGEMENT, "The record", evidence), evidence.environment.pk)]


def _find_due_time(evidence: Evidence, now: datetime) -> datetime | None:
    """Return the next time at which an answer can change without new evidence."""
    times = [evidence.release.released_at + GRACE_PERIOD]
    times += [history.next_run.due_at for history in evidence.files if history.next_run]
    return min((moment for moment in times if moment >= now), default=None)
