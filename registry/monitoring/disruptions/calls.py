"""Contracts that *Problems* lists as broken."""

from collections.abc import Collection, Iterator

from registry.models import DisruptionWatch, Environment, Integration
from registry.models.monitoring.health import Health, select_health
from registry.monitoring import outage_words, outages
from registry.monitoring.disruptions.symptoms import CALM_MINUTES, Kind, State, Symptom
from registry.notifications import kinds
from registry.support.page_paths import build_path
from registry.telemetry.current import Doubt, Reading, is_failing_share


def read_symptoms(keys: Collection[str], _: DisruptionWatch) -> Iterator[Symptom]:
    callers = outages.load_callers(_load_readings(keys))
    facts_by_place = _list_outage_facts(callers)
    for caller in callers:
        integration, environment, reading = caller.integration, caller.environment, caller.reading
        problem = f"{reading.sentence}." if reading.is_known else reading.reason
        if reading.open_breakers:
            problem += " The breaker is open."
        remaining_problem = ""
        if reading.is_above_signed_level:
            remaining_problem = f"{problem} At most {reading.signed_percent:g} % are signed."
        group_names = {
            caller.provider_group: caller.provider.name,
            caller.credentials_group: f"Credentials of {caller.consumer.name}",
        }
        yield Symptom(
            key=f"{integration.pk}/{environment.pk}/{reading.contract}",
            state=_find_phase(reading),
            observed_at=reading.ends_at,
            environment=environment,
            group=caller.group,
            group_name=group_names[caller.group],
            possible_group_names=group_names,
            name=f"{integration.name}, {reading.contract}",
            problem=problem,
            latest_problem=outage_words.describe_caller(caller) if reading.is_broken and reading.is_known else "",
            outage_facts=facts_by_place.get((environment.pk, caller.group), ()),
            remaining_problem=remaining_problem,
            page=build_path("integration", integration.slug),
            integration=integration,
            system_slugs=(caller.consumer.slug, caller.failing_system.slug),
            event_subject=f"integration/{integration.slug}/{environment.slug}",
            event_data={"contract": reading.contract, "provider": caller.provider.slug},
        )


def _list_outage_facts(callers: list[outages.Caller]) -> dict[tuple[int, str], tuple[str, ...]]:
    """Return the lines about each outage, by environment ID and group.

    This also sets `latest` on the failing callers of those environments.
    """
    facts = {}
    for environment in {caller.environment for caller in callers if caller.reading.is_broken}:
        for outage in outages.group_by_provider(caller for caller in callers if caller.environment == environment):
            facts[environment.pk, outage.group] = tuple(outage_words.list_facts(outage))
    return facts


def _load_readings(keys: Collection[str]) -> list[tuple[Integration, Reading]]:
    readings = {}
    for key in keys:
        integration_key, environment_key, contract = key.split("/", 2)
        missing = Reading(environment_id=int(environment_key), contract=contract, doubt=Doubt.UNREAD)
        readings[int(integration_key), missing.environment_id, contract] = missing
    integration_ids = {place[0] for place in readings}.union(outages.list_suspect_ids(limit=None))
    in_use = Integration.objects.exclude(state=Integration.State.RETIRED).only("slug", "name")
    integrations = in_use.annotate(health=select_health()).in_bulk(integration_ids)
    for integration in integrations.values():
        for reading in Health.parse(vars(integration)["health"]).readings:
            place = integration.pk, reading.environment_id, reading.contract
            if reading.is_broken or place in readings:
                readings[place] = reading
    production_ids = set(Environment.objects.filter(is_production=True).values_list("pk", flat=True))
    return [
        (integrations[integration_id], reading)
        for (integration_id, environment_id, _), reading in readings.items()
        if integration_id in integrations and environment_id in production_ids
    ]


def _find_phase(reading: Reading) -> State:
    """Say what a reading means for the calm period. Webhooks depend on that, so the signed level doesn't count."""
    if reading.is_broken:
        return State.FAILING
    if reading.doubt or reading.lacks_successes:
        return State.UNCLEAR
    if not reading.calls:
        return State.IDLE
    if is_failing_share(reading.failed, reading.calls) and not reading.has_recovered:
        return State.UNCLEAR
    return State.CALM


KIND = Kind(
    name="calls",
    read=read_symptoms,
    title="Broken",
    failure_kind=kinds.CONTRACT_BROKEN,
    recovery_kind=kinds.CONTRACT_RECOVERED,
    recovery_text=f"Few or no calls have failed for at least {CALM_MINUTES} minutes.",
)
