"""Keeps synthetic checks on the version that their environment serves, or else on the approved one."""

from django.db.models import BigIntegerField, OuterRef, Subquery
from django.db.models.functions import Coalesce
from django.utils import timezone

from registry.design.record import DesignRecord, documents
from registry.design.synthetic_requests import get_trigger, list_environments
from registry.models import Environment, Integration, Release, Revision, SyntheticCheck, SyntheticCheckOutage


def select_revision(integration: int | OuterRef, environment: OuterRef, approved: int | str) -> Coalesce:
    """Select the key of the version to check. During a rollout, it is that of the instances that are no canaries."""
    releases = Release.objects.filter(integration=integration, environment=environment).order_by("-number")
    return Coalesce(Subquery(releases.values("revision")[:1]), approved, output_field=BigIntegerField())


def load_records(integration: Integration) -> dict[Environment, DesignRecord]:
    """Return the record to check in each environment. Empty if no version is approved."""
    approved = integration.in_force
    if approved is None:
        return {}
    environments = Environment.objects.annotate(checked_id=select_revision(integration.pk, OuterRef("pk"), approved.pk))
    revisions = Revision.objects.in_bulk({environment.checked_id for environment in environments} - {approved.pk})
    revisions[approved.pk] = approved
    return {environment: revisions[environment.checked_id].record for environment in environments}


def hash_target(record: DesignRecord, name: str, environment: str) -> str:
    """Return a hash of where and when a contract is checked, or "" if the record lacks it in this environment."""
    for contract in record.contracts:
        if contract.name == name and list_environments(contract, [environment]):
            address = [contract.protocol, contract.find_endpoint(environment), documents.dump(contract.definition)]
            return documents.hash_plain([address, get_trigger(record, environment)])
    return ""


def update_checks(integration_id: int) -> None:
    """Follow a release or an approval. The caller holds the integration's lock."""
    started = SyntheticCheck.objects.running_or_paused().filter(integration=integration_id)
    checks = list(started.select_for_update(of=("self",)).select_related("environment", "integration"))
    if not checks:
        return
    records = load_records(checks[0].integration)
    for check in checks:
        follow(check, hash_target(records[check.environment], check.contract, check.environment.slug))


def end_outages(integration: Integration) -> None:
    """The checks of a retired integration never run again."""
    outages = SyntheticCheckOutage.objects.filter(synthetic_check__integration=integration, ended_at=None)
    outages.update(ended_at=timezone.now())


def follow(check: SyntheticCheck, target_hash: str) -> None:
    """Update a locked check to a result of `hash_target`: pause it if that is empty, and make it due if it is new."""
    if (check.target_hash, check.is_paused) == (target_hash, not target_hash):
        return
    now = timezone.now()
    check.target_hash = target_hash
    check.is_paused = not target_hash
    check.due_at = now
    check.stale_at = now
    if check.is_paused:
        check.outcome = ""
        check.detail = ""
        SyntheticCheckOutage.objects.filter(synthetic_check=check, ended_at=None).update(ended_at=now)
    check.save(update_fields=("target_hash", "is_paused", "due_at", "stale_at", "outcome", "detail"))
