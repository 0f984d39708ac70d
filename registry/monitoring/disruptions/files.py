"""Files that have missed their deadline. Each deadline is told once."""

from collections.abc import Collection, Iterator
from datetime import timedelta

from django.utils import timezone

from registry.file_deliveries.histories import MAX_LISTED, load_histories, load_terms
from registry.models import DisruptionWatch, Environment, FileFeed, Integration
from registry.monitoring.disruptions.symptoms import Kind, State, Symptom
from registry.notifications import kinds
from registry.support.page_paths import build_path

MAX_AGE = timedelta(days=3)


def read_symptoms(keys: Collection[str], _: DisruptionWatch) -> Iterator[Symptom]:
    now = timezone.now()
    misses = []
    for history in load_histories(load_terms(FileFeed.objects.filter(environment__is_production=True)), now):
        by_deadline = {run.due_at: run for run in history.passed_runs[-MAX_LISTED:] if run.is_missed}
        misses += [(history, run) for due_at, run in by_deadline.items() if due_at > now - MAX_AGE]
    integrations = Integration.objects.defer("search_text").in_bulk(
        {history.terms.integration_id for history, _ in misses}
    )
    environments = Environment.objects.in_bulk({history.terms.environment_id for history, _ in misses})
    for history, due in misses:
        terms = history.terms
        integration, environment = integrations[terms.integration_id], environments[terms.environment_id]
        group = f"files/{integration.pk}/{due.due_at.isoformat()}"
        key = f"{group}/{environment.pk}/{due.contract}"
        yield Symptom(
            key=key,
            # A deadline that already has a disruption isn't announced again.
            state=State.IDLE if key in keys else State.FAILING,
            observed_at=now,
            environment=environment,
            group=group,
            group_name=integration.name,
            name=f"{integration.name}, {terms.contract}",
            problem=f"{history.describe(due)} ({terms.timetable.zone_name}).",
            page=f"{build_path('integration', integration.slug)}?environment={environment.slug}",
            integration=integration,
            event_subject=f"integration/{integration.slug}/{environment.slug}/contract/{terms.contract}",
            event_data={"contract": terms.contract, "due_at": due.due_at.isoformat()},
        )


KIND = Kind(name="files", read=read_symptoms, title="Late file", failure_kind=kinds.FILE_LATE, forgotten_after=MAX_AGE)
