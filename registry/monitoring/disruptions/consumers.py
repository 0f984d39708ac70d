"""Consumers that report a message which has waited for long."""

from collections import defaultdict
from collections.abc import Collection, Iterator

from django.utils import timezone

from registry.models import DisruptionWatch, Environment, Integration
from registry.models.monitoring.messages import Postponement, load_production_postponements
from registry.monitoring.disruptions.symptoms import CALM_MINUTES, Kind, State, Symptom
from registry.monitoring.promises import progress
from registry.notifications import kinds
from registry.support.page_paths import build_path


def read_symptoms(keys: Collection[str], _: DisruptionWatch) -> Iterator[Symptom]:
    by_place: dict[tuple[int, int], list[Postponement]] = defaultdict(list)
    for integration_id, environment_id, postponement in load_production_postponements(timezone.now()):
        by_place[integration_id, environment_id].append(postponement)
    watched = {}
    for (integration_id, environment_id), postponements in by_place.items():
        if f"{integration_id}/{environment_id}" in keys or any(map(progress.is_stuck, postponements)):
            watched[integration_id, environment_id] = postponements
    integrations = Integration.objects.defer("search_text").in_bulk({key for key, _ in watched})
    environments = Environment.objects.in_bulk({key for _, key in watched})
    for (integration_id, environment_id), postponements in watched.items():
        yield _build_symptom(integrations[integration_id], environments[environment_id], postponements)


def _build_symptom(integration: Integration, environment: Environment, postponements: list[Postponement]) -> Symptom:
    """It names no topic or group, because a service may report any text as these."""
    is_stuck = any(map(progress.is_stuck, postponements))
    return Symptom(
        key=f"{integration.pk}/{environment.pk}",
        state=State.FAILING if is_stuck else State.CALM,
        observed_at=max(postponement.reported_at for postponement in postponements),
        environment=environment,
        group=f"consumers/{integration.pk}",
        group_name=integration.name,
        name=f"A consumer of {integration.name}",
        problem=f"{progress.describe_wait(postponements)}." if is_stuck else "",
        page=f"{build_path('integration', integration.slug)}?environment={environment.slug}",
        integration=integration,
        event_subject=f"integration/{integration.slug}/{environment.slug}/consumers",
    )


KIND = Kind(
    name="consumers",
    read=read_symptoms,
    title="Stuck consumer",
    failure_kind=kinds.CONSUMER_STUCK,
    recovery_kind=kinds.CONSUMER_RECOVERED,
    recovery_text=f"No message has waited long for at least {CALM_MINUTES} minutes.",
)
