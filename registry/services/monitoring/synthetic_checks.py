"""Starts and stops synthetic checks, and summarizes their results."""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import timedelta
from typing import Literal

from django.db import transaction
from django.db.models import F, Q, Sum
from django.db.models.functions import Round
from django.utils import timezone

from registry import permissions
from registry.errors import Conflict
from registry.models import (
    Broker,
    Environment,
    Integration,
    Person,
    SyntheticCheck,
    SyntheticCheckHour,
    SyntheticCheckOutage,
)
from registry.monitoring.synthetic_requests import (
    Brokers,
    CannotCheck,
    SyntheticRequest,
    build_synthetic_request,
    find_default_path,
    list_environments,
)
from registry.record import DesignRecord
from registry.services import locks
from registry.services.audit import events
from registry.services.text import Reading

DAY, MONTH = timedelta(days=1), timedelta(days=30)
_PATH = re.compile(r"/?[^\s<>\"`\\^{}|#]*")
_SECRET = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.-]*")


@dataclass(frozen=True, slots=True)
class Possible:
    """A contract in one environment, with its check if it was ever started."""

    environment: Environment
    contract: str
    protocol: str
    path: str
    request: SyntheticRequest | None
    """None if it can't be checked."""
    why_not: str
    check: SyntheticCheck | None = None
    day_percent: float | None = None
    month_percent: float | None = None
    """The share of runs that passed, in the last 24 hours and 30 days. None if there were none."""

    @property
    def is_running(self) -> bool:
        return self.check is not None and self.check.due_at is not None

    @property
    def outcome(self) -> Literal["passed", "failed", "not_checked"]:
        if self.check is None or not self.check.outcome:
            return "not_checked"
        return "failed" if self.check.outcome == SyntheticCheck.Outcome.FAILED else "passed"


@transaction.atomic
def start(
    integration: Integration, environment: Environment, contract: str, *, path: str = "", secret: str = "", by: Person
) -> SyntheticCheck:
    """Start a check, or change its path and secret. Its first run is due at once."""
    permissions.require_check_keeper(by, integration)
    held = locks.integration(integration.pk)
    if held.in_force is None or held.state == Integration.State.RETIRED:
        raise Conflict(f"{held.name} has no approved version in force.", "Checks follow the approved version.")
    reading = Reading()
    path, secret = path.strip(), secret.strip()
    if not _PATH.fullmatch(path) or "//" in path.partition("?")[0] or len(path) > 2_000:
        reading.refuse("path", "is not a path", "Write one such as /orders/ord_1, with values instead of braces.")
    if secret and (not _SECRET.fullmatch(secret) or len(secret) > 100):
        reading.refuse("secret", "is not the name of a file", "Use letters, digits, dots, hyphens and underscores.")
    reading.done()
    try:
        build_synthetic_request(
            held.in_force.record, contract, environment.slug, path, amqp_brokers().get(environment.pk, ())
        )
    except CannotCheck as why:
        reading.refuse("path", str(why)[:1].lower() + str(why)[1:].rstrip("."), "Then start the check again.")
        reading.done()
    now = timezone.now()
    started = {"path": path, "secret": secret, "started_by": by, "started_at": now, "due_at": now}
    check, _ = SyntheticCheck.objects.update_or_create(
        integration=held, environment=environment, contract=contract, defaults=started
    )
    tell("check.started", check, {"path": path, "secret": secret}, by=by)
    return check


@transaction.atomic
def stop(check: SyntheticCheck, *, by: Person) -> None:
    """Stop a check. Its results are kept, and an outage ends."""
    permissions.require_check_keeper(by, check.integration)
    locks.integration(check.integration_id)
    held = SyntheticCheck.objects.select_for_update(of=("self",)).select_related("environment").get(pk=check.pk)
    if held.due_at is None:
        return
    held.due_at, held.outcome = None, ""
    held.save(update_fields=("due_at", "outcome"))
    SyntheticCheckOutage.objects.filter(synthetic_check=held, ended_at__isnull=True).update(ended_at=timezone.now())
    tell("check.stopped", held, {}, by=by)


def possible(integration: Integration, record: DesignRecord) -> list[Possible]:
    """Return each contract in each of its environments, with the results of its check."""
    environments = {each.slug: each for each in Environment.objects.all()}
    checks = {
        (each.environment.slug, each.contract): each
        for each in SyntheticCheck.objects.filter(integration=integration).select_related("environment", "started_by")
    }
    passed = _passed([each.pk for each in checks.values()])
    brokers = amqp_brokers() if any(each.protocol == "amqp" for each in record.contracts) else {}
    # Show names instead of addresses, which not every reader may see.
    brokers = {key: tuple((name, f"broker:{name}") for name, _ in here) for key, here in brokers.items()}
    found = []
    for contract in record.contracts:
        for slug in list_environments(contract, list(environments)):
            place, name = environments[slug], contract.name or ""
            check = checks.get((slug, name))
            path = check.path if check else find_default_path(contract)
            request, why_not = None, ""
            try:
                request = build_synthetic_request(record, name, slug, path, brokers.get(place.pk, ()))
            except CannotCheck as why:
                why_not = str(why)
            day, month = passed.get(check.pk if check else 0, (None, None))
            found.append(Possible(place, name, contract.protocol or "rest", path, request, why_not, check, day, month))
    return found


def find(integration: Integration, environment: str, contract: str) -> Possible | None:
    """Return one contract of the version in force, in one environment."""
    found = possible(integration, integration.in_force.record) if integration.in_force else []
    return next((each for each in found if (each.environment.slug, each.contract) == (environment, contract)), None)


def amqp_brokers() -> dict[int, Brokers]:
    """Return the brokers that checks of AMQP contracts can use, by environment."""
    found: dict[int, Brokers] = {}
    for each in Broker.objects.filter(kind=Broker.Kind.RABBITMQ, is_active=True):
        found[each.environment_id] = (*found.get(each.environment_id, ()), (each.slug, each.url))
    return found


def outages(integration: Integration, limit: int = 20) -> Iterable[SyntheticCheckOutage]:
    """Return the last outages that the checks of an integration found, newest first."""
    found = SyntheticCheckOutage.objects.filter(synthetic_check__integration=integration)
    return found.select_related("synthetic_check__environment")[:limit]


def _passed(keys: list[int]) -> dict[int, tuple[float | None, float | None]]:
    """Return the percentage of runs that passed in the last day and month, by check."""
    now = timezone.now()
    hours = SyntheticCheckHour.objects.filter(synthetic_check__in=keys, hour__gte=now - MONTH)

    def percent(period: timedelta) -> Round:
        within = Q(hour__gte=now - period)
        return Round(100.0 * Sum("passed", filter=within) / Sum(F("passed") + F("failed"), filter=within), 2)

    summed = hours.values_list("synthetic_check").annotate(day=percent(DAY), month=percent(MONTH))
    return {key: (day, month) for key, day, month in summed}


def tell(kind: str, check: SyntheticCheck, data: dict[str, str], *, by: Person | None) -> None:
    """Record an event of a check."""
    told = {"environment": check.environment.slug, "contract": check.contract, **data}
    subject = f"integration/{check.integration.slug}"
    events.record(kind, by=by, integration=check.integration, subject=subject, data=told)
