"""Whether dead letters wait in a queue."""

from collections.abc import Mapping
from datetime import datetime
from functools import partial
from typing import Any

from django.db.models import JSONField

from registry.design.quantities.plurals import format_count
from registry.models.monitoring.conditions import Level
from registry.models.sql import Sql
from registry.services.monitoring.promises.condition import NOT_KNOWN, Condition
from registry.services.monitoring.promises.promise import Kind, Step
from registry.services.monitoring.waiting_letters import WAITING
from registry.services.server_readings import explain_unread_queue
from registry.support.page_paths import build_path

QUEUES = f"""
    SELECT jsonb_build_object('id', source.id, 'place', place, 'environment_id', environment_id, 'waiting', {WAITING},
        'open_since', open_since, 'looked_at', looked_at, 'trouble', source.trouble)
    FROM registry_deadlettersource source JOIN registry_broker broker ON broker.id = source.broker_id
    WHERE source.is_active AND broker.is_active"""  # noqa: S608
QUEUE = Sql(QUEUES + " AND source.id = {}", "pk", output_field=JSONField())
"""An annotation of sources, for `judge_queue`."""


def judge_queue(queue: Mapping[str, Any], now: datetime, *, total: int = 0) -> Condition | None:
    """`total` counts the letters of all queues that share a badge."""
    place, waiting = queue["place"], queue["waiting"]
    step = Step("Open the queue", build_path("source", queue["id"]))
    condition = partial(Condition, Kind.DEAD_LETTER_QUEUE, step=step, environment_id=queue["environment_id"])
    looked_at = queue["looked_at"] and datetime.fromisoformat(queue["looked_at"])
    doubt = explain_unread_queue(place, queue["trouble"], looked_at, now)
    if waiting or queue["open_since"]:
        letters = format_count(waiting, "dead letter") if waiting else "Dead letters"
        label = format_count(total, "dead letter") if total else letters
        since = datetime.fromisoformat(queue["open_since"]) if queue["open_since"] else None
        detail = f"{doubt}, so there may be more. {queue['trouble']}".strip() if doubt else ""
        return condition(Level.ATTENTION, label, f"{letters} in {place}", detail, since=since)
    return condition(Level.NOT_KNOWN, NOT_KNOWN, doubt, queue["trouble"]) if doubt else None
