"""Keeps the list of approved versions that wait for someone to release them."""

from collections.abc import Collection

from django.db.models import Q

from registry.models import Environment, LivePeriod, PendingPromotion, Revision
from registry.releases.plans.loading import load_states, make_plans
from registry.releases.plans.risks import UndoneRollback
from registry.releases.plans.state import Action, Step


def request(revision: Revision) -> None:
    """After an approval, ask for the version wherever an older one is live, and in production if none is live there."""
    periods = list(LivePeriod.objects.now().filter(integration=revision.integration_id).select_related("environment"))
    environments = {period.environment for period in periods if period.revision_id != revision.pk}
    if not any(period.environment.is_production for period in periods):
        environments.update(Environment.objects.filter(is_production=True)[:1])
    PendingPromotion.objects.filter(integration=revision.integration_id).delete()
    PendingPromotion.objects.bulk_create(
        PendingPromotion(integration_id=revision.integration_id, environment=environment, revision=revision)
        for environment in environments
    )


def list_rolled_back_environments(revision: Revision) -> list[Environment]:
    """Return the environments in which promoting this version would bring back values that were rolled back."""
    pending = PendingPromotion.objects.filter(revision=revision).with_rollback_flag().filter(Q(had_rollback=True))
    environments = {promotion.pk: promotion.environment for promotion in pending.select_related("environment")}
    return [environments[key] for key, undone in find_undone_rollbacks(environments).items() if undone]


def find_undone_rollbacks(keys: Collection[int]) -> dict[int, list[UndoneRollback]]:
    """Return the rollbacks that each of these pending promotions would undo."""
    if not keys:
        return {}
    pending = list(
        PendingPromotion.objects.filter(pk__in=keys).select_related("integration", "environment", "revision")
    )
    states = load_states([promotion.integration for promotion in pending])
    steps = [Step(action=Action.PUBLISH, environment=row.environment, revision=row.revision) for row in pending]
    plans = make_plans(list(zip(states, steps, strict=True)))
    return {promotion.pk: plan.undone_rollbacks for promotion, plan in zip(pending, plans, strict=True)}
