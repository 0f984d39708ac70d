"""Publishes, promotes and rolls back versions.

`seen_release` and `seen_plan` say what the caller has read. If that has changed since, nothing is released. An empty
`seen_plan` confirms nothing, so a release that drops a contract in use or undoes a rollback is refused.
"""

from datetime import datetime

from django.db import transaction

from registry.access import permissions
from registry.models import Environment, Integration, Person, Release, ReleaseCounter, Revision, locks
from registry.releases.plans.applying import apply_plans, require_applicable
from registry.releases.plans.loading import load_plan, load_state, make_plans
from registry.releases.plans.state import Action, Step
from registry.support.validation import clean_remark
from registry.withholding import guards


@transaction.atomic
def publish(
    revision: Revision,
    environment: Environment,
    *,
    by: Person,
    reason: str = "",
    seen_release: int | None = None,
    seen_plan: str | None = None,
) -> Release:
    """Release the settings of an approved version in an environment."""
    permissions.require_releaser(by)
    reason = clean_remark("reason", reason)
    integration, revision = locks.lock_revision(revision.pk)
    step = Step(action=Action.PUBLISH, environment=environment, revision=revision, reason=reason)
    return _release(integration, step, by, seen_release, seen_plan)


@transaction.atomic
def promote(
    integration: Integration,
    environment: Environment,
    *,
    by: Person,
    revision: Revision | None = None,
    reason: str = "",
    seen_release: int | None = None,
    seen_plan: str | None = None,
) -> Release:
    """Release what the previous environment serves, which has to be `revision` if that is named."""
    permissions.require_releaser(by)
    reason = clean_remark("reason", reason)
    if revision:
        integration, revision = locks.lock_revision(revision.pk)
    else:
        integration = locks.lock_integration(integration.pk)
    step = Step(action=Action.PROMOTE, environment=environment, revision=revision, reason=reason)
    return _release(integration, step, by, seen_release, seen_plan)


@transaction.atomic
def roll_back(
    release: Release, *, by: Person, reason: str, seen_release: int | None = None, seen_plan: str | None = None
) -> Release:
    """Release the version of an older release again, under a new number."""
    permissions.require_releaser(by)
    reason = clean_remark("reason", reason, required=True)
    integration, revision = locks.lock_revision(release.revision_id)
    step = Step(action=Action.ROLL_BACK, environment=release.environment, revision=revision, reason=reason)
    return _release(integration, step, by, seen_release, seen_plan)


def _release(
    integration: Integration, step: Step, by: Person, seen_release: int | None, seen_plan: str | None
) -> Release:
    plan = load_plan(integration, step)
    require_applicable(plan, seen_release=seen_release, seen_plan=seen_plan)
    release = apply_plans([plan], by=by)[0]
    guards.warn_about_release(release.revision)
    return release


@transaction.atomic
def raise_epoch(*, by: Person, at: datetime) -> list[Release]:
    """Release all settings in force again, in a new epoch, after a restore from a backup.

    Services may have release numbers that the restored database never assigned, and only accept lower numbers in a
    higher epoch. The epoch is the number of minutes since 1970, so that it is higher than any earlier one, including
    those lost in another restore.
    """
    permissions.require_releaser(by)
    served = Release.objects.in_force().values_list("integration_id", "environment_id", "pk")
    integrations = [locks.lock_integration(key) for key in sorted({integration for integration, _, _ in served})]
    epoch = int(at.timestamp()) // 60
    for counter in ReleaseCounter.objects.select_for_update().order_by("environment"):
        counter.epoch = max(counter.epoch + 1, epoch)
        counter.save(update_fields=("epoch",))
    new_releases = []
    for state in map(load_state, integrations):
        environments = [current.environment for current in state.environments.values() if current.revision]
        steps = [(state, Step(action=Action.RESTORE, environment=environment)) for environment in environments]
        new_releases += apply_plans(make_plans(steps, at), by=by)
    return new_releases


def get_in_force(integration: Integration, environment: Environment) -> Release | None:
    releases = Release.objects.filter(integration=integration, environment=environment).defer("body")
    return releases.select_related("revision__integration", "environment", "override").order_by("-number").first()
