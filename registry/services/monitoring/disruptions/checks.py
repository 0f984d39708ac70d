"""Synthetic checks that fail. Each run records its own events."""

from collections.abc import Collection, Iterator

from django.db.models import Q

from registry.models import DisruptionWatch, SyntheticCheck
from registry.services.monitoring import outages
from registry.services.monitoring.disruptions.signs import Kind, Sign, State
from registry.support.page_paths import build_path
from registry.telemetry.current import Reading

_STATES: dict[str, State] = {SyntheticCheck.Outcome.FAILED: State.FAILING, SyntheticCheck.Outcome.PASSED: State.CALM}


def read_signs(keys: Collection[str], _: DisruptionWatch) -> Iterator[Sign]:
    running = SyntheticCheck.objects.running().filter(environment__is_production=True)
    running = running.select_related("integration").defer("integration__search_text")
    checks = list(running.filter(Q(outcome=SyntheticCheck.Outcome.FAILED) | Q(pk__in=keys)))
    callers = outages.load_callers(
        [(check.integration, Reading(environment_id=check.environment_id, contract=check.contract)) for check in checks]
    )
    for check, caller in zip(checks, callers, strict=True):
        yield Sign(
            key=str(check.pk),
            state=_STATES.get(check.outcome, State.UNCLEAR),
            observed_at=check.checked_at,
            environment=caller.environment,
            group=f"system/{caller.provider.slug}",
            group_name=caller.provider.name,
            name=f"{check.integration.name}, the check of {check.contract}",
            problem="Its last run failed.",
            page=build_path("monitoring", check.integration.slug),
            integration=check.integration,
            system_slugs=(caller.consumer.slug, caller.provider.slug),
        )


KIND = Kind(
    name="checks",
    read=read_signs,
    title="Check failed",
    failure_kind="check.failed",
    recovery_kind="check.recovered",
    records_events=False,
)
