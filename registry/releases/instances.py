"""Reports of running instances about the settings they use. Reports are validated, and deleted after a while."""

from collections.abc import Mapping
from datetime import datetime

from django.db import connection, transaction
from django.db.models import Exists, OuterRef
from django.utils import timezone

from registry.delivery.report_store import Allotments, store_reports
from registry.delivery.reports import (
    MAX_CONTRACT_NAME_LENGTH,
    MAX_CONTRACTS,
    MAX_REASON_LENGTH,
    SILENT_RETENTION,
    Breaker,
    BreakerState,
    Counters,
    IntegrationReport,
    Refusal,
    Report,
    shorten_reason,
)
from registry.models import (
    Environment,
    IndexedParty,
    Instance,
    Integration,
    Release,
    SharedLimit,
    System,
)
from registry.models.monitoring import messages, minutes
from registry.models.releases.instances import LEDGER_RETENTION, REPORT_EVERY_SECONDS, TRAFFIC_RETENTION
from registry.support.validation import Validator

__all__ = ["Breaker", "BreakerState", "Counters", "IntegrationReport", "Refusal", "prune", "report"]


@transaction.atomic
def report(
    *,
    system: System,
    environment: Environment,
    instance: str,
    sdk: str,
    started_at: datetime,
    integrations: Mapping[str, IntegrationReport],
    unserved: Mapping[tuple[str, str], Counters] | None = None,
    features: frozenset[str] = frozenset(),
    now: datetime | None = None,
) -> Allotments:
    """Store the report of an instance, and return its shares. Integrations it doesn't mention keep their last report.

    Reports aren't recorded in the audit log: they contain no decisions, and thousands of instances that report every 30
    seconds would bury all other events.
    """
    validator = Validator()
    instance = validator.clean_line("instance", instance, verbatim=True)
    sdk = validator.clean_line("sdk", sdk, verbatim=True)
    for slug, reported in integrations.items():
        if reported.refused:
            reason = shorten_reason(reported.refused.reason)
            validator.clean_line(f"integrations.{slug}.refused.reason", reason, max_length=MAX_REASON_LENGTH)
    _validate_bounds(validator, integrations)
    served_slugs = _load_served_slugs(integrations, system, environment)
    for slug in integrations:
        if slug not in served_slugs:
            fix = "Report only integrations whose settings this system reads."
            validator.add_error(f"integrations.{slug[:100]}", "is not live for this system here", fix)
    validator.raise_if_invalid()
    valid_report = Report(
        system.slug, environment.slug, instance, sdk, features, started_at, integrations, unserved or {}
    )
    with connection.cursor() as cursor:
        return store_reports(cursor, [valid_report], now or timezone.now(), REPORT_EVERY_SECONDS)[0]


def prune(*, at: datetime | None = None, limit: int = 5_000) -> int:
    """Delete instances that stopped reporting long ago, `limit` at a time, and counts that nothing reads any more.
    Return the number of instances.
    """
    now = at or timezone.now()
    minutes.prune(now - TRAFFIC_RETENTION, silent_since=now - SILENT_RETENTION)
    messages.prune(now)
    SharedLimit.objects.filter(updated_at__lt=now - LEDGER_RETENTION).delete()
    expired = Instance.objects.filter(seen_at__lt=now - SILENT_RETENTION).order_by("seen_at")
    deleted_count = 0
    while expired_ids := list(expired.values_list("pk", flat=True)[:limit]):
        Instance.objects.filter(pk__in=expired_ids).delete()
        deleted_count += len(expired_ids)
    return deleted_count


def _validate_bounds(validator: Validator, integrations: Mapping[str, IntegrationReport]) -> None:
    for slug, integration_report in integrations.items():
        names = integration_report.contract_names
        if len(names) > MAX_CONTRACTS:
            validator.add_error(
                f"integrations.{slug}",
                f"has more than {MAX_CONTRACTS} contracts",
                "Report only contracts of this integration.",
            )
        for name in names:
            validator.clean_line(
                f"integrations.{slug}.contracts", name, max_length=MAX_CONTRACT_NAME_LENGTH, verbatim=True
            )


def _load_served_slugs(
    integrations: Mapping[str, IntegrationReport], system: System, environment: Environment
) -> set[str]:
    """Return the integrations that were ever served to the system in this environment. A system that was removed from
    a record may still use its old settings.
    """
    slugs = [slug for slug in integrations if "\x00" not in slug]
    party = IndexedParty.objects.filter(revision=OuterRef("revision"), system_slug=system.slug)
    served = Release.objects.filter(Exists(party), integration=OuterRef("pk"), environment=environment)
    return set(Integration.objects.filter(Exists(served), slug__in=slugs).values_list("slug", flat=True))
