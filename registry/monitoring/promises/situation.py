"""The one answer to "what is wrong now?": an integration's live conditions, together with its stored ones."""

from dataclasses import replace
from datetime import datetime, timedelta
from typing import Any

from django.db.models import JSONField
from django.utils import timezone

from registry.design.alerts.listing import FAILING_CALL_ALERTS
from registry.design.alerts.signals import MISSING_FILE, SIGNALS, SYNTHETIC_CHECK
from registry.models import Alert, Environment, Integration
from registry.models.monitoring.alerts import REPEATED_WITHIN
from registry.models.monitoring.conditions import Level
from registry.models.monitoring.health import Health, select_environment_ids, select_health
from registry.models.sql import Sql
from registry.monitoring import queue_counts, queue_states
from registry.monitoring.promises import live, queues
from registry.monitoring.promises.condition import NOT_KNOWN, Condition
from registry.monitoring.promises.promise import Kind, Step
from registry.support.page_paths import build_path

OVERDUE_AFTER = timedelta(minutes=3)
FIELDS = ("slug", "health", "facts")
"""What a `Situation` reads of a row."""
_ALERTS_OF_KIND = {
    Kind.CALLS: FAILING_CALL_ALERTS,
    Kind.SYNTHETIC_CHECK: (SYNTHETIC_CHECK.alert,),
    Kind.FILE: (MISSING_FILE.alert,),
    Kind.DEAD_LETTER_QUEUE: (SIGNALS["dlq_depth"].alert,),
}
_OWN_ROWS = "integration_id = asked.integration AND environment_id = ANY(asked.environments)"
_FACTS = f"""
    SELECT jsonb_build_object(
        'environments', ARRAY(SELECT jsonb_build_array(id, slug) FROM registry_environment),
        'names', ARRAY(SELECT jsonb_build_array(id, name) FROM registry_environment WHERE id = ANY(asked.environments)),
        'stored', ARRAY(
            SELECT to_jsonb(condition) - 'id' - 'integration_id' FROM registry_storedcondition condition
            WHERE {_OWN_ROWS} AND (level < {Level.NOT_SET_UP} OR kind = '{Kind.GRAPHQL_ERRORS}') ORDER BY id),
        'overdue', ARRAY(
            SELECT environment_id FROM registry_liveperiod
            LEFT JOIN registry_judgement USING (integration_id, environment_id)
            WHERE {_OWN_ROWS} AND ended_at IS NULL AND asked.overdue_at > CASE
                WHEN judged_at IS NOT NULL THEN least(due_at, (SELECT max(judged_at) FROM registry_judgement))
                WHEN EXISTS (SELECT FROM registry_judgement) THEN started_at END),
        'punctual', ARRAY(
            SELECT jsonb_build_array(environment_id, unnest(punctual_contracts)) FROM registry_judgement
            WHERE {_OWN_ROWS}),
        'alerts', ARRAY(
            SELECT to_jsonb(alert) FROM registry_alert alert
            WHERE integration_id = asked.integration AND coalesce(environment_id = ANY(asked.environments), true)
                AND ended_at IS NULL AND greatest(seen_at, polled_at) >= asked.heard_since ORDER BY started_at),
        'overrides', ARRAY(SELECT to_jsonb(override) FROM registry_override override
            WHERE {_OWN_ROWS} AND ended_at IS NULL),
        'queues', ARRAY({queue_counts.QUEUES}
            WHERE source.is_active AND broker.is_active AND {_OWN_ROWS} ORDER BY open_since, source.id))
    FROM (SELECT {{}}, ARRAY{{}}, {{}}::timestamptz, {{}}::timestamptz)
        AS asked (integration, environments, overdue_at, heard_since)"""  # noqa: S608


def select_situation(environment: str = "") -> dict[str, Sql]:
    """Return annotations of integrations, for the environment with this slug or else for all of production."""
    times = (timezone.now() - OVERDUE_AFTER, timezone.now() - REPEATED_WITHIN)
    facts = Sql(_FACTS, "pk", select_environment_ids(environment), *times, output_field=JSONField())
    return {"health": select_health(environment), "facts": facts}


class Situation:
    """Judges a row from `select_situation`. `fresh` replaces the stored conditions of environments, by their IDs.

    A stored condition is overdue if the worker should have judged its environment again by now. Its problems then count
    as not known.
    """

    def __init__(self, row: Any, fresh: dict[int, list[Condition]] | None = None) -> None:
        fresh = fresh or {}
        self.slug, self.facts = row.slug, row.facts
        self.readings = Health.parse(row.health).readings
        self.queues = [queue_states.parse(queue) for queue in self.facts["queues"]]
        self.overdue_ids = set(self.facts["overdue"]) - fresh.keys()
        self.conditions = self._judge_live()
        for columns in self.facts["stored"]:
            if columns["environment_id"] not in fresh:
                self._add(self._parse_stored(columns))
        for conditions in fresh.values():
            for condition in conditions:
                self._add(condition)
        self.alerts = [_parse_alert(columns) for columns in self.facts["alerts"]]
        for alert in self.alerts:
            self._add_alert(alert)
        self.conditions.sort(key=lambda condition: condition.level)
        self.problems = [condition for condition in self.conditions if condition.is_problem]

    def is_punctual(self, environment_id: int, contract: str) -> bool:
        return environment_id not in self.overdue_ids and [environment_id, contract] in self.facts["punctual"]

    def name_place(self, condition: Condition) -> str:
        """Return the name of its environment, if the situation is that of several."""
        names = dict(self.facts["names"])
        return str(names.get(condition.environment_id, "")) if len(names) > 1 else ""

    def _build_path(self, page: str, environment_id: int | None) -> str:
        if environment_id is None:
            return build_path(page, self.slug)
        return build_path(page, self.slug, environment=dict(self.facts["environments"])[environment_id])

    def _judge_live(self) -> list[Condition]:
        now = timezone.now()
        answers = [
            live.judge_contract(reading, self._build_path("integration", reading.environment_id), now)
            for reading in self.readings
        ]
        total = sum((queue.waiting for queue in self.queues), queue_states.Count())
        for queue in sorted(self.queues, key=lambda queue: -queue.waiting.number):
            answers += queues.judge_queue(queue, total=total)
        answers += [live.judge_override(override, self.slug) for override in self.facts["overrides"]]
        return [condition for condition in answers if condition]

    def _parse_stored(self, columns: dict[str, Any]) -> Condition:
        parsed: dict[str, Any] = {"step": Step(*columns["step"]), "since": datetime.fromisoformat(columns["since"])}
        condition = Condition(**columns | parsed)
        if condition.is_problem and condition.environment_id in self.overdue_ids:
            return replace(
                condition, level=Level.NOT_KNOWN, label=NOT_KNOWN, title=f"When last checked: {condition.title}"
            )
        return condition

    def _add(self, condition: Condition) -> None:
        """Add a condition, unless it is a symptom of failing calls that are already listed."""
        if condition.kind == Kind.SYMPTOM:
            place = Kind.CALLS, condition.environment_id, condition.subject
            for other in self.conditions:
                if (other.kind, other.environment_id, other.subject) == place and other.level != Level.NOT_KNOWN:
                    return
        self.conditions.append(condition)

    def _add_alert(self, alert: Alert) -> None:
        """Add a firing alert, or only note it on the listed problem that it is about.

        It makes waiting dead letters as urgent as it is.
        """
        firing = live.judge_alert(alert, self.readings, self._build_path("integration-alerts", alert.environment_id))
        for index, cause in enumerate(self.conditions):
            is_related = alert.environment_id in (None, cause.environment_id) and cause.level < Level.NOT_KNOWN
            if is_related and alert.name in _ALERTS_OF_KIND.get(cause.kind, ()):
                level = firing.level if cause.kind == Kind.DEAD_LETTER_QUEUE else cause.level
                note = " Its alert is silenced." if alert.is_silenced else " An alert fires."
                detail = cause.detail if note.strip() in cause.detail else (cause.detail + note).strip()
                self.conditions[index] = replace(cause, level=min(level, cause.level), detail=detail)
                return
        self.conditions.append(firing)


def load_row(integration: Integration, environment: Environment) -> Any:
    """Return the row for a `Situation`."""
    rows: Any = Integration.objects.filter(pk=integration.pk)
    return rows.annotate(**select_situation(environment.slug)).values_list(*FIELDS, named=True).get()


def _parse_alert(columns: dict[str, Any]) -> Alert:
    return Alert(**{field.attname: field.to_python(columns[field.attname]) for field in Alert._meta.fields})
