"""Temporary overrides: started for a limited time, extended, ended manually or automatically, and reviewed afterwards
by another user.

An extension is a new override that takes over. An override and its extensions are a chain, and share a `chain_key`.
"""

from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Any

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.models import Environment, Integration, Override, Person, Release, locks
from registry.models.releases.overrides import MAX_OVERRIDE
from registry.notifications.override_notices import notify_ending_soon
from registry.releases.plans.applying import apply_plans, require_applicable
from registry.releases.plans.endings import find_owners
from registry.releases.plans.loading import load_plan
from registry.releases.plans.obstacles import OVERRIDE_HAS_ENDED
from registry.releases.plans.state import DEFAULT_OVERRIDE_MINUTES, Action, Step
from registry.support.errors import Conflict
from registry.support.validation import MAX_REMARK_LENGTH, Validator, clean_remark

MAX_MINUTES = MAX_OVERRIDE // timedelta(minutes=1)
REMINDER_LEAD = timedelta(minutes=15)
"""The owner of a short override is reminded when a third of its time is left."""


@transaction.atomic
def begin(
    integration: Integration,
    environment: Environment,
    *,
    patch: Mapping[str, Any],
    reason: str,
    minutes: int = DEFAULT_OVERRIDE_MINUTES,
    by: Person,
    seen: int | None = None,
    seen_plan: str | None = None,
    adds: bool = False,
) -> Override:
    """Serve other values temporarily: creates a release now, and another one when the override ends.

    `seen` is the number of the release the user saw. With `adds`, a running override is replaced by one with the
    values and reasons of both, which ends no earlier. A double click changes nothing.
    """
    permissions.require_overrider(by)
    validator = Validator()
    reason = validator.clean_line("reason", reason, max_length=MAX_REMARK_LENGTH)
    _check_minutes(validator, minutes)
    validator.raise_if_invalid()
    step = Step(
        action=Action.BEGIN_OVERRIDE, environment=environment, patch=patch, reason=reason, minutes=minutes, adds=adds
    )
    plan = load_plan(locks.lock_integration(integration.pk), step)
    require_applicable(plan, seen_release=seen, seen_plan=seen_plan)
    apply_plans([plan], by=by)
    assert plan.after.override is not None
    return plan.after.override


@transaction.atomic
def extend(
    override: Override,
    *,
    by: Person,
    minutes: int = DEFAULT_OVERRIDE_MINUTES,
    reason: str = "",
    seen_plan: str | None = None,
) -> Override:
    """Serve the same values until `minutes` from now. Return the override that takes over, in a single release."""
    permissions.require_overrider(by)
    validator = Validator()
    reason = validator.clean_line("reason", reason, max_length=MAX_REMARK_LENGTH, required=False)
    _check_minutes(validator, minutes)
    validator.raise_if_invalid()
    step = Step(action=Action.EXTEND_OVERRIDE, environment=override.environment, reason=reason, minutes=minutes)
    plan = load_plan(locks.lock_integration(override.integration_id), step)
    _require_running(override, plan.before.override)
    require_applicable(plan, seen_plan=seen_plan)
    apply_plans([plan], by=by)
    assert plan.after.override is not None
    return plan.after.override


def _check_minutes(validator: Validator, minutes: int) -> None:
    if isinstance(minutes, bool) or not 1 <= minutes <= MAX_MINUTES:
        validator.add_error("minutes", "is not a valid duration", f"Write 1 to {MAX_MINUTES} minutes.")


def _require_running(override: Override, running: Override | None) -> None:
    if running is None or running.chain_key != override.chain_key:
        raise Conflict(*OVERRIDE_HAS_ENDED)
    if running != override:
        raise Conflict(
            f"{running.begun_by.name} has extended this override until {running.expires_at:%H:%M} UTC.",
            f"It continues as override {running.pk}.",
        )


@transaction.atomic
def end(override: Override, *, by: Person, note: str = "", seen_plan: str | None = None) -> Release:
    """End an override early, and serve the values of the design again. Its present owner may use an earlier ID."""
    permissions.require_override_ender(by)
    step = Step(action=Action.END_OVERRIDE, environment=override.environment, reason=clean_remark("note", note))
    plan = load_plan(locks.lock_integration(override.integration_id), step)
    running = plan.before.override
    if running and running.chain_key == override.chain_key and running.begun_by_id == by.pk:
        override = running
    _require_running(override, running)
    require_applicable(plan, seen_plan=seen_plan)
    return apply_plans([plan], by=by)[0]


def remind_due() -> int:
    """Tell the owners of overrides that end soon, once. Safe to run concurrently. Return the number of overrides."""
    now = timezone.now()
    ending = Override.objects.due(now + REMINDER_LEAD).filter(expires_at__gt=now, reminded_at=None)
    count = 0
    for override in ending.select_related("integration", "environment", "begun_by"):
        if override.expires_at - now <= (override.expires_at - override.begun_at) / 3:
            count += _remind(override, now)
    return count


@transaction.atomic
def _remind(override: Override, now: datetime) -> bool:
    override.integration = locks.lock_integration(override.integration_id)
    if not Override.objects.running().filter(pk=override.pk, reminded_at=None).update(reminded_at=now):
        return False
    notify_ending_soon(override, find_owners(override))
    return True


def expire_due(*, at: datetime | None = None) -> int:
    """End overrides whose time is over. Safe to run concurrently. Return how many were ended."""
    now = at or timezone.now()
    due = Override.objects.due(now).select_related("environment", "begun_by").order_by("expires_at", "id")
    return sum(_expire(override, now) for override in due)


@transaction.atomic
def _expire(override: Override, now: datetime) -> bool:
    step = Step(action=Action.END_OVERRIDE, environment=override.environment, reason="It expired.", is_automatic=True)
    plan = load_plan(locks.lock_integration(override.integration_id), step, now)
    if plan.before.override != override:
        return False
    apply_plans([plan], by=override.begun_by)
    return True


@transaction.atomic
def review(override: Override, *, by: Person, note: str = "") -> Override:
    """Record that the user reviewed an override and all its extensions, after the last one ended."""
    note = clean_remark("note", note)
    integration = locks.lock_integration(override.integration_id)
    chain = list(Override.objects.in_chain_of(override).select_for_update(of=("self",)).select_related("environment"))
    locked_override = chain[-1]
    permissions.require_override_reviewer(by, locked_override)
    if locked_override.is_running:
        raise Conflict("This override is still active.", "Review it after it has ended, or end it.")
    if locked_override.reviewed_at is not None:
        raise Conflict("This override was already reviewed.", "No action is needed.")
    Override.objects.in_chain_of(override).filter(reviewed_at=None).update(
        reviewed_at=timezone.now(),
        reviewed_by=by,
        review_note=note,
        is_reviewed_alone=any(period.begun_by_id == by.pk for period in chain),
    )
    locked_override.refresh_from_db(fields=("reviewed_at", "reviewed_by", "review_note", "is_reviewed_alone"))
    subject = f"integration/{integration.slug}/{locked_override.environment.slug}/override/{locked_override.pk}"
    data: dict[str, Any] = {"override": locked_override.pk, "note": note}
    if locked_override.original_id:
        data["chain"] = [period.pk for period in chain]
    if locked_override.is_reviewed_alone:
        data["is_alone"] = True
    events.record("override.reviewed", by=by, integration=integration, subject=subject, data=data)
    return locked_override
