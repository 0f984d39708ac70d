"""Starts and stops synthetic checks, and summarizes their results."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from datetime import timedelta
from typing import Literal

from django.db import transaction
from django.db.models import F, Q, Sum
from django.db.models.functions import Round
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.design.phrases import lower_first
from registry.design.record import DesignRecord
from registry.design.record.contracts import Contract
from registry.design.synthetic_requests import (
    Brokers,
    CannotCheck,
    SyntheticRequest,
    build_synthetic_request,
    find_default_path,
    list_environments,
)
from registry.models import (
    Broker,
    Environment,
    Integration,
    Person,
    SyntheticCheck,
    SyntheticCheckHour,
    SyntheticCheckOutage,
    locks,
)
from registry.monitoring import check_credentials
from registry.releases import checked_versions
from registry.support.errors import Conflict
from registry.support.validation import Validator
from registry.withholding import guards

DAY = timedelta(days=1)
MONTH = timedelta(days=30)
_PATH = re.compile(r"/?[^\s<>\"`\\^{}|#]*")
_SECRET = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.-]*")


@dataclass(frozen=True, slots=True)
class CheckTarget:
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
    is_retired: bool = False
    signed_token_endpoint: str = ""

    @property
    def is_running(self) -> bool:
        return self.check is not None and self.check.due_at is not None and not self.is_retired

    @property
    def is_paused(self) -> bool:
        return self.check is not None and self.is_running and self.check.is_paused

    @property
    def has_run_lately(self) -> bool:
        return self.check is not None and self.is_running and self.check.has_run_lately(timezone.now())

    @property
    def outcome(self) -> Literal["passed", "failed", "not_checked"]:
        if self.check is None or not self.check.outcome or self.is_retired:
            return "not_checked"
        return "failed" if self.check.outcome == SyntheticCheck.Outcome.FAILED else "passed"


@transaction.atomic
def start(
    integration: Integration,
    environment: Environment,
    contract: str,
    *,
    path: str = "",
    secret: str = "",
    token_endpoint: str | None = None,
    by: Person,
) -> SyntheticCheck:
    """Start a check, or change its path, secret and token endpoint. Its first run is due at once."""
    permissions.require_check_keeper(by, integration)
    locked_integration = locks.lock_integration(integration.pk)
    if locked_integration.in_force is None or locked_integration.state == Integration.State.RETIRED:
        raise Conflict(
            f"{locked_integration.name} has no approved version, or is retired.", "Checks follow the approved version."
        )
    validator = Validator()
    path = path.strip()
    secret = secret.strip()
    if not _PATH.fullmatch(path) or "//" in path.partition("?")[0] or len(path) > 2_000:
        validator.add_error("path", "is not a path", "Use real values instead of placeholders, as in /orders/ord_1.")
    if secret and (not _SECRET.fullmatch(secret) or len(secret) > 100):
        validator.add_error(
            "secret", "is not the name of a file", "Use letters, digits, dots, hyphens and underscores."
        )
    validator.raise_if_invalid()
    served_record = checked_versions.load_records(locked_integration)[environment]
    target_hash = checked_versions.hash_target(served_record, contract, environment.slug)
    # A check of a contract that is approved, but not served yet, starts paused.
    record = served_record if target_hash else locked_integration.in_force.record
    try:
        request = build_synthetic_request(
            record, contract, environment.slug, path, load_amqp_brokers().get(environment.pk, ())
        )
    except CannotCheck as error:
        validator.add_error("path", lower_first(str(error)).rstrip("."), "Then start the check again.")
        validator.raise_if_invalid()
    now = timezone.now()
    earlier = locked_integration.synthetic_checks.filter(environment=environment, contract=contract).first()
    design = next(candidate for candidate in record.contracts if candidate.name == contract)
    columns = check_credentials.build_columns(earlier, design, request.url, secret, token_endpoint)
    typed = {"path": path, "secret": secret}
    if columns["token_endpoint"]:
        typed["token_endpoint"] = columns["token_endpoint"]
        if earlier and not earlier.outcome:
            columns["detail"] = ""
    guards.refuse_typed(typed)
    defaults = {**columns, "path": path, "started_by": by, "started_at": now, "due_at": now, "stale_at": now}
    check, _ = SyntheticCheck.objects.update_or_create(
        integration=locked_integration, environment=environment, contract=contract, defaults=defaults
    )
    checked_versions.follow(check, target_hash)
    record_event("check.started", check, typed, by=by)
    return check


@transaction.atomic
def stop(check: SyntheticCheck, *, by: Person) -> None:
    """Stop a check. Its results are kept, and an outage ends."""
    permissions.require_check_keeper(by, check.integration)
    locks.lock_integration(check.integration_id)
    locked_check = SyntheticCheck.objects.select_for_update(of=("self",)).select_related("environment").get(pk=check.pk)
    if locked_check.due_at is None:
        return
    locked_check.due_at = None
    locked_check.outcome = ""
    locked_check.is_paused = False
    locked_check.save(update_fields=("due_at", "outcome", "is_paused"))
    SyntheticCheckOutage.objects.filter(synthetic_check=locked_check, ended_at__isnull=True).update(
        ended_at=timezone.now()
    )
    record_event("check.stopped", locked_check, {}, by=by)


def list_targets(integration: Integration) -> list[CheckTarget]:
    """Return each served or approved contract in each of its environments, and every other check that is started."""
    return [target for target, is_listed in _iter_targets(integration) if is_listed]


def find(integration: Integration, environment: str, contract: str) -> CheckTarget | None:
    """Also finds the stopped check of a contract that is gone."""
    for target, _ in _iter_targets(integration):
        if (target.environment.slug, target.contract) == (environment, contract):
            return target
    return None


def _iter_targets(integration: Integration) -> Iterator[tuple[CheckTarget, bool]]:
    if integration.in_force is None:
        return
    records = checked_versions.load_records(integration)
    contracts = _index_contracts(integration.in_force.record, records)
    checks = {
        (check.environment, check.contract): check
        for check in SyntheticCheck.objects.filter(integration=integration).select_related("environment", "started_by")
    }
    pass_rates = _load_pass_rates([check.pk for check in checks.values()])
    brokers = load_amqp_brokers() if any(contract.protocol == "amqp" for contract in contracts.values()) else {}
    is_retired = integration.state == Integration.State.RETIRED
    for environment, name in dict.fromkeys([*contracts, *checks]):
        contract = contracts.get((environment, name))
        check = checks.get((environment, name))
        path = check.path if check else find_default_path(contracts[environment, name])
        request, reason = _describe_request(
            records[environment], name, environment, path, brokers.get(environment.pk, ())
        )
        day, month = pass_rates.get(check.pk if check else 0, (None, None))
        protocol = contract.protocol if contract else None
        endpoint = contract.authentication.token_endpoint if contract else None
        target = CheckTarget(
            environment, name, protocol or "rest", path, request, reason, check, day, month, is_retired, endpoint or ""
        )
        yield target, contract is not None or target.is_running


def _index_contracts(
    approved: DesignRecord, records: dict[Environment, DesignRecord]
) -> dict[tuple[Environment, str], Contract]:
    """Return the contracts that can have a check. A served one takes the place of the approved one."""
    environments = {environment.slug: environment for environment in records}
    sources = [(approved, list(environments))]
    sources += [(record, [environment.slug]) for environment, record in records.items()]
    contracts = {}
    for record, slugs in sources:
        for contract in record.contracts:
            for slug in list_environments(contract, slugs):
                contracts[environments[slug], contract.name or ""] = contract
    return contracts


def _describe_request(
    record: DesignRecord, name: str, environment: Environment, path: str, brokers: Brokers
) -> tuple[SyntheticRequest | None, str]:
    """Return the request to show, or why there is none."""
    if not checked_versions.hash_target(record, name, environment.slug):
        return None, f"{name} isn't live in {environment.name}."
    # Show names instead of addresses, which not every reader may see.
    named_brokers = tuple((slug, f"broker:{slug}") for slug, _ in brokers)
    try:
        return build_synthetic_request(record, name, environment.slug, path, named_brokers), ""
    except CannotCheck as error:
        return None, str(error)


def load_amqp_brokers() -> dict[int, Brokers]:
    """Return the brokers that checks of AMQP contracts can use, by environment."""
    brokers: dict[int, Brokers] = {}
    for broker in Broker.objects.filter(url__istartswith="amqp", is_active=True):
        brokers[broker.environment_id] = (*brokers.get(broker.environment_id, ()), (broker.slug, broker.url))
    return brokers


def list_outages(integration: Integration, limit: int = 20) -> Iterable[SyntheticCheckOutage]:
    """Return the last outages that the checks of an integration found, newest first."""
    outages = SyntheticCheckOutage.objects.filter(synthetic_check__integration=integration)
    return outages.select_related("synthetic_check__environment")[:limit]


def _load_pass_rates(keys: list[int]) -> dict[int, tuple[float | None, float | None]]:
    """Return the percentage of runs that passed in the last day and month, by check."""
    now = timezone.now()
    hours = SyntheticCheckHour.objects.filter(synthetic_check__in=keys, hour__gte=now - MONTH)

    def build_percent(period: timedelta) -> Round:
        within = Q(hour__gte=now - period)
        return Round(100.0 * Sum("passed", filter=within) / Sum(F("passed") + F("failed"), filter=within), 2)

    rows = hours.values_list("synthetic_check").annotate(day=build_percent(DAY), month=build_percent(MONTH))
    return {key: (day, month) for key, day, month in rows}


def record_event(kind: str, check: SyntheticCheck, data: dict[str, str], *, by: Person | None) -> None:
    event_data = {"environment": check.environment.slug, "contract": check.contract, **data}
    subject = f"integration/{check.integration.slug}"
    events.record(kind, by=by, integration=check.integration, subject=subject, data=event_data)
