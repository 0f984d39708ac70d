"""Carries out plans. This is the only code that writes a release."""

import hashlib
from collections.abc import Collection, Iterator, Sequence
from dataclasses import asdict
from typing import Any

from registry.audit import events
from registry.delivery.rollouts import hash_instance_name
from registry.design.phrases import join_words
from registry.design.record.documents import to_canonical_bytes
from registry.file_deliveries import settling
from registry.models import Override, PendingPromotion, Person, Release, ReleaseCounter, Rollout, ScheduledRelease
from registry.models.releases.releases import MAX_BODY_SIZE
from registry.notifications import integration_notices, outbox
from registry.releases import checked_versions, compared_contracts
from registry.releases.plans import endings
from registry.releases.plans.obstacles import RELEASE_TO_ALL
from registry.releases.plans.plan import Ending, Plan, StalePlan, require_as_seen
from registry.releases.plans.state import Action
from registry.support import signing
from registry.support.errors import Conflict

KINDS = {
    Action.APPROVE: (Release.Kind.APPROVAL, ""),
    Action.PUBLISH: (Release.Kind.PUBLISHED, "release.published"),
    Action.PROMOTE: (Release.Kind.PROMOTED, "release.promoted"),
    Action.ROLL_BACK: (Release.Kind.ROLLED_BACK, "release.rolled_back"),
    Action.RUN_SCHEDULE: (Release.Kind.SCHEDULED, "release.published"),
    Action.START_ROLLOUT: (Release.Kind.ROLLOUT, "rollout.started"),
    Action.COMPLETE_ROLLOUT: (Release.Kind.PUBLISHED, "release.published"),
    Action.ROLL_BACK_ROLLOUT: (Release.Kind.ROLLED_BACK, "release.rolled_back"),
    Action.BEGIN_OVERRIDE: (Release.Kind.OVERRIDDEN, "override.begun"),
    Action.EXTEND_OVERRIDE: (Release.Kind.OVERRIDDEN, "override.begun"),
    Action.END_OVERRIDE: (Release.Kind.OVERRIDE_ENDED, "override.ended"),
    Action.RESTORE: (Release.Kind.RESTORED, "release.restored"),
}
"""The kinds of each action's release and event. An approval has one event of its own for all environments."""


def require_applicable(
    plan: Plan,
    *,
    seen_release: int | None = None,
    seen_plan: str | None = None,
    confirmed_contracts: Collection[str] = (),
) -> None:
    """Raise an error if the plan has an objection, or isn't what the caller saw and confirmed.

    `seen_release` is the number of the release that a program saw in force, or 0 for none.
    """
    number = plan.before.release_number
    if seen_release not in (None, number):
        raise Conflict(
            f"Release {number} is live in {plan.environment.name} now; you saw {seen_release or 'none'}.",
            "Check what is live now and try again.",
        )
    if plan.objection:
        raise plan.objection
    if seen_plan is None or plan.after is plan.before:
        return
    lost_contracts = plan.lost_contracts if plan.needs_confirmation else ()
    unconfirmed = [name for name in lost_contracts if name not in confirmed_contracts]
    require_as_seen(seen_plan, plan.digest, lost_contracts=unconfirmed)
    # A form's button names the rollback, so naming the plan is enough.
    if plan.rollbacks_to_confirm and not seen_plan:
        raise StalePlan(
            f"{join_words(list(map(str, plan.rollbacks_to_confirm)))}, and this undoes that.",
            "Confirm the plan, or release another version.",
        )


def apply_plans(plans: Sequence[Plan], *, by: Person) -> list[Release]:
    """Carry out plans for different environments of one integration, whose lock the caller holds.

    Return their releases in the same order, each followed by those that it causes.
    """
    releasing = list(_iter_releasing(plans))
    if not releasing:
        return []
    for plan in releasing:
        if plan.before.revision and plan.after.revision and plan.before.revision != plan.after.revision:
            settling.hand_over(plan.environment, plan.before.revision, plan.after.revision)
    # Counters are locked in a fixed order, and before the audit log, which avoids deadlocks.
    counters = {key: _increment_counter(key) for key in sorted(plan.environment.pk for plan in releasing)}
    releases = []
    for plan in releasing:
        if plan.step.action.creates_override:
            _save_override(plan, by)
        release = _write_release(plan, counters[plan.environment.pk], by)
        for ending in plan.endings:
            _end_work(ending, plan, release)
        for override in plan.reverted_overrides:
            reason = f" Reason: “{release.reason}”" if release.reason else ""
            endings.tell_owner_of_reversal(override, _describe_cause(plan, release) + reason)
        _record_event(plan, release, _finish_step(plan, release))
        if plan.step.action != Action.APPROVE and release.revision != plan.before.revision:
            PendingPromotion.objects.filter(revision=release.revision, environment=plan.environment).delete()
        releases.append(release)
    checked_versions.update_checks(releases[0].integration_id)
    compared_contracts.mark(releases[0].integration)
    outbox.put("release.published", *map(_build_hint, releases))
    return releases


def _get_kinds(plan: Plan) -> tuple[Release.Kind, str]:
    return KINDS[Action.ROLL_BACK if plan.promotes_older_version else plan.step.action]


def _iter_releasing(plans: Sequence[Plan]) -> Iterator[Plan]:
    for plan in plans:
        if plan.makes_release:
            yield plan
            yield from _iter_releasing(plan.stopped_rollouts)


def _increment_counter(environment_key: int) -> ReleaseCounter:
    counter, _ = ReleaseCounter.objects.select_for_update().get_or_create(environment_id=environment_key)
    counter.number += 1
    counter.save(update_fields=("number",))
    return counter


def _save_override(plan: Plan, by: Person) -> None:
    override = plan.after.override
    assert override is not None
    if running := plan.before.override:
        note = f"{'Extended' if override.original_id else 'Replaced'} by the next override."
        endings.close_override(running, note, by=by, at=plan.at)
        endings.record_override_end(running)
        if override.original_id:
            endings.tell_owner_of_extension(running, override, by=by)
        elif running.expires_at > plan.at:
            reason = f"{by.name}’s override replaces it and inherits its values, until {override.expires_at:%H:%M} UTC."
            _tell_other_owner(Ending(running, reason), by)
    override.begun_by = by
    override.save()


def _write_release(plan: Plan, counter: ReleaseCounter, by: Person) -> Release:
    revision, override = plan.after.revision, plan.after.override
    assert revision is not None
    document = {
        **plan.settings,
        **_build_temporary_parts(plan),
        "integration": plan.state.integration.slug,
        "environment": plan.environment.slug,
        "release": counter.number,
        "revision": revision.version,
        "content_hash": revision.content_hash,
        "epoch": counter.epoch,
        "published_at": plan.at.isoformat(timespec="microseconds"),
    }
    body = to_canonical_bytes(document)
    if override and len(body) > MAX_BODY_SIZE:
        # The SDKs would refuse the whole release. The override matters more than what applies after it.
        body = to_canonical_bytes(document | {"override": override.served})
    if plan.after.rollout and len(body) > MAX_BODY_SIZE:
        raise Conflict("The settings of both versions are too large for one release.", RELEASE_TO_ALL)
    signature = signing.sign(body)
    return Release.objects.create(
        integration=plan.state.integration,
        environment=plan.environment,
        number=counter.number,
        body=body,
        sha256=hashlib.sha256(body).hexdigest(),
        revision=revision,
        content_hash=revision.content_hash,
        epoch=counter.epoch,
        released_by=by,
        released_at=plan.at,
        signature=signature.signature,
        key_id=signature.key_id,
        kind=_get_kinds(plan)[0],
        reason=override.reason if override and plan.step.action.creates_override else plan.step.reason,
        override=override,
        override_patch=plan.after.patch if override and plan.after.patch != override.patch else None,
    )


def _build_temporary_parts(plan: Plan) -> dict[str, Any]:
    """Return the part of a release's body that describes its override or rollout, if it has one.

    An override carries what applies after it, for instances that are cut off when it ends.
    """
    after, canaries = plan.after, plan.step.canaries
    if after.override and after.patch:
        contracts = {name: plan.designed_settings["contracts"][name] for name in after.patch["contracts"]}
        return {"override": after.override.served | {"afterwards": {"contracts": contracts}}}
    if after.rollout and canaries:
        version = {"revision": after.rollout.revision.version, "content_hash": after.rollout.revision.content_hash}
        instances = sorted(map(hash_instance_name, canaries.names))
        return {"rollout": plan.designed_settings | version | {"instances": instances}}
    return {}


def _end_work(ending: Ending, plan: Plan, release: Release) -> None:
    work, by = ending.work, release.released_by
    if isinstance(work, Override):
        if not ending.contracts:
            endings.close_override(work, ending.reason, by=None, at=plan.at)
            endings.record_override_end(work)
    elif isinstance(work, Rollout):
        endings.replace_rollout(work, release.number, plan.at)
    elif plan.step.action == Action.APPROVE:
        endings.close_schedule(work, ScheduledRelease.State.CANCELLED, ending.reason, by=by, at=plan.at)
    else:
        endings.close_schedule(work, ScheduledRelease.State.REFUSED, ending.reason, by=None, at=plan.at)
    endings.tell_owner(ending, _describe_cause(plan, release))


def _describe_cause(plan: Plan, release: Release) -> str:
    actor = "the registry" if plan.step.is_automatic else release.released_by.name
    return f"{release.get_kind_display()} by {actor} in {plan.environment.name}."


def _finish_step(plan: Plan, release: Release) -> dict[str, Any]:
    """Update the override, rollout or schedule that the step is about. Return the details for its event."""
    step, before, after, by = plan.step, plan.before, plan.after, release.released_by
    actor = None if step.is_automatic else by
    if before.revision and (step.action == Action.ROLL_BACK or release.revision.number < before.revision.number):
        integration_notices.notify_rolled_back(release, before.revision, is_automatic=step.is_automatic)
    match step.action:
        case Action.ROLL_BACK:
            return {"alert": step.alert} if step.alert else {}
        case Action.RUN_SCHEDULE if before.schedule:
            before.schedule.release = release
            endings.close_schedule(before.schedule, ScheduledRelease.State.RELEASED, "", by=None, at=plan.at)
            return {"scheduled_by": by.username}
        case Action.START_ROLLOUT if after.rollout and step.canaries:
            after.rollout.release, after.rollout.started_by = release, by
            after.rollout.save()
            return {"rollout": endings.describe_rollout(after.rollout) | asdict(step.canaries.options)}
        case Action.COMPLETE_ROLLOUT if before.rollout:
            endings.close_rollout(before.rollout, Rollout.State.COMPLETED, step.reason, by=actor, at=plan.at)
            _tell_other_owner(Ending(before.rollout, f"{by.name} released it to all instances. {step.reason}"), by)
            return {"rollout": endings.describe_rollout(before.rollout)}
        case Action.ROLL_BACK_ROLLOUT if before.rollout:
            endings.close_rollout(before.rollout, Rollout.State.ROLLED_BACK, step.reason, by=actor, at=plan.at)
            integration_notices.notify_rollout_rolled_back(before.rollout)
            return {"rollout": endings.describe_rollout(before.rollout)}
        case Action.BEGIN_OVERRIDE | Action.EXTEND_OVERRIDE if after.override:
            expires_at = after.override.expires_at.isoformat()
            chain = {"original": after.override.original_id} if after.override.original_id else {}
            return {"override": after.override.pk, "patch": after.patch, "expires_at": expires_at, **chain}
        case Action.END_OVERRIDE if before.override:
            endings.close_override(before.override, step.reason if actor else "", by=actor, at=plan.at)
            _tell_other_owner(Ending(before.override, f"{by.name} ended it early. {step.reason}"), by)
            return {"override": before.override.pk}
    return {}


def _tell_other_owner(ending: Ending, by: Person) -> None:
    if ending.owner != by:
        endings.tell_owner(ending)


def _record_event(plan: Plan, release: Release, step_details: dict[str, Any]) -> None:
    kind, before = _get_kinds(plan)[1], plan.before
    if not kind:
        return
    details: dict[str, Any] = {
        "before": before.revision and {"number": before.release_number, "content_hash": before.revision.content_hash},
        "after": {"number": release.number, "content_hash": release.content_hash, "version": release.revision.version},
    }
    if release.reason:
        details["reason"] = release.reason
    if release.override_patch:
        details["override_patch"] = release.override_patch
    by = None if plan.step.is_automatic else release.released_by
    subject = f"integration/{release.integration.slug}/{release.environment.slug}/{release.number}"
    events.record(kind, by=by, integration=release.integration, subject=subject, data=details | step_details)


def _build_hint(release: Release) -> dict[str, str | int]:
    return {"environment": release.environment.slug, "integration": release.integration.slug, "number": release.number}
