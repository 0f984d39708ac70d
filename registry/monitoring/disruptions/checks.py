"""Synthetic checks that fail. Each run records its own events."""

from collections.abc import Collection, Iterator

from django.db.models import Q
from django.utils import timezone

from registry.models import DisruptionWatch, SyntheticCheck
from registry.monitoring import outages
from registry.monitoring.disruptions.symptoms import Kind, State, Symptom
from registry.monitoring.promises import promise
from registry.monitoring.promises.testing import judge_check
from registry.notifications import kinds
from registry.support.page_paths import build_checks_path
from registry.telemetry.current import Reading

_STATES = {promise.State.FAILS: State.FAILING, promise.State.HOLDS: State.CALM}


def read_symptoms(keys: Collection[str], _: DisruptionWatch) -> Iterator[Symptom]:
    running = SyntheticCheck.objects.running().filter(environment__is_production=True)
    running = running.select_related("integration").defer("integration__search_text")
    checks = list(running.filter(Q(outcome=SyntheticCheck.Outcome.FAILED) | Q(pk__in=keys)))
    callers = outages.load_callers(
        [(check.integration, Reading(environment_id=check.environment_id, contract=check.contract)) for check in checks]
    )
    for check, caller in zip(checks, callers, strict=True):
        state = _STATES.get(judge_check(check, timezone.now())[0], State.UNCLEAR)
        if state is not State.FAILING and str(check.pk) not in keys:
            continue
        yield Symptom(
            key=str(check.pk),
            state=state,
            observed_at=check.checked_at,
            environment=caller.environment,
            group=caller.provider_group,
            group_name=caller.provider.name,
            name=f"{check.integration.name}, the check of {check.contract}",
            problem="Its last run failed.",
            page=build_checks_path(check.integration.slug),
            integration=check.integration,
            system_slugs=(caller.consumer.slug, caller.provider.slug),
        )


KIND = Kind(
    name="checks",
    read=read_symptoms,
    title="Check failed",
    failure_kind=kinds.CHECK_FAILED,
    recovery_kind=kinds.CHECK_RECOVERED,
    records_events=False,
)
