"""What is wrong with a served design: its GraphQL errors are not counted, or it differs from what was observed."""

from collections.abc import Iterator

from registry.models.monitoring.conditions import Level
from registry.models.monitoring.observations import SYMPTOMS, Observation
from registry.monitoring.promises import service_levels, topics
from registry.monitoring.promises.condition import Condition
from registry.monitoring.promises.evidence import Evidence
from registry.monitoring.promises.promise import Kind, Step

TITLES = service_levels.TITLES | {"timeout": "The slowest calls take longer than the signed timeout"}


def judge_design(evidence: Evidence) -> Iterator[Condition]:
    instances = Step("See the instances", evidence.build_path("live"))
    for name in evidence.http_only_contracts:
        title = f"Only HTTP errors of {name} are counted"
        yield Condition(
            Kind.GRAPHQL_ERRORS,
            Level.NOT_SET_UP,
            "",
            title,
            "",
            instances,
            environment_id=evidence.environment.pk,
            subject=name,
        )
    for entry in evidence.differences:
        if not entry.is_accepted and (difference := _judge_difference(entry, evidence)):
            yield difference


def _judge_difference(entry: Observation, evidence: Evidence) -> Condition | None:
    """Return the condition for a difference, or None if consumers' messages have disproved it since."""
    period = " over up to a week of telemetry" if entry.kind in ("errors", "cut_off") else ""
    topic = next((topic for topic in evidence.record.topics if topic.name == entry.subject), None)
    if topic and (report := evidence.topics.get((topic.broker or "", entry.subject))):
        if topics.is_overtaken(topic, entry.kind, evidence):
            return None
        period = period or f" on {report.read_at:%-d %B at %H:%M} UTC"
    title = TITLES.get(entry.kind, entry.title)
    if topic:
        # Several topics of a record can differ in the same way.
        title = f"{title}: {topic.name}"
    is_past = entry.kind == "errors" and not service_levels.do_calls_fail_now(evidence)
    return Condition(
        Kind.SYMPTOM if entry.kind in SYMPTOMS else Kind.DIFFERENCE,
        Level.UNTIDY if is_past else Level.ATTENTION,
        "Not as signed",
        title,
        f"Signed: {entry.designed}. Observed{period}: {entry.observed.rstrip('.')}.",
        Step("See the difference", f"{evidence.build_path('integration')}&show=observed#observed"),
        environment_id=evidence.environment.pk,
        subject=entry.subject,
        since=entry.started_at,
    )
