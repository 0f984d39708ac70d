"""Temporary overrides: started for a limited time, ended manually or automatically, and reviewed afterwards by another
user.
"""

from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Any

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.delivery.overrides import OverriddenRecord, apply_override, merge_patches
from registry.design.record.findings import InvalidRecord
from registry.models import Environment, Integration, Override, Person, Release
from registry.models.live.overrides import MAX_OVERRIDE
from registry.services import locks
from registry.services.audit import events
from registry.services.live import releases
from registry.services.validation import MAX_REMARK_LENGTH, Validator, clean_remark
from registry.support.errors import Conflict, Invalid

DEFAULT_MINUTES = 60
"""The default duration."""
MAX_MINUTES = MAX_OVERRIDE // timedelta(minutes=1)


@transaction.atomic
def begin(
    integration: Integration,
    environment: Environment,
    *,
    patch: Mapping[str, Any],
    reason: str,
    minutes: int = DEFAULT_MINUTES,
    by: Person,
    seen: int | None = None,
    adds: bool = False,
) -> Override:
    """Serve other values temporarily: creates a release now, and another one when the override ends.

    `seen` is the number of the release the user saw. With `adds`, a running override is replaced by one with the
    values and reasons of both, which ends no earlier. A double click changes nothing.
    """
    permissions.require_overrider(by)
    validator = Validator()
    reason = validator.clean_line("reason", reason, max_length=MAX_REMARK_LENGTH)
    if isinstance(minutes, bool) or not 1 <= minutes <= MAX_MINUTES:
        validator.add_error("minutes", "is not a valid duration", f"Write 1 to {MAX_MINUTES} minutes.")
    validator.raise_if_invalid()
    locked_integration = locks.lock_integration(integration.pk)
    releases.require_not_retired(locked_integration)
    running = Override.objects.running().filter(integration=integration, environment=environment).first()
    if running and not adds:
        raise Conflict(
            f"{running.begun_by.name} overrides {environment.name} until {running.expires_at:%H:%M} UTC: "
            f"{running.reason}",
            "End that one first. Only one override can be active.",
        )
    before = releases.require_seen_in_force(locked_integration, environment, seen)
    if before is None:
        raise Conflict(f"{integration.name} has no release in {environment.name}.", "There is nothing to override.")
    now = timezone.now()
    expires_at = now + timedelta(minutes=minutes)
    if running and running.expires_at > now:
        patch = merge_patches(running.patch, patch)
        if patch == running.patch and expires_at - running.expires_at < timedelta(minutes=1):
            return running
        reason = f"{reason} (before: {running.reason})"[:MAX_REMARK_LENGTH]
        expires_at = max(expires_at, running.expires_at)
    overlay = _apply_patch(before, environment, patch)
    if running:
        # Without a release of its own, so that the design's values aren't served in between.
        releases.end_override(running, "Replaced by the next override.", by=by, at=now)
    override = Override.objects.create(
        integration=locked_integration,
        environment=environment,
        patch=overlay.patch,
        reason=reason,
        begun_by=by,
        begun_at=now,
        expires_at=expires_at,
    )
    [release] = releases.issue(
        before.revision, [environment], kind=Release.Kind.OVERRIDDEN, by=by, at=now, reason=reason
    )
    event_data = {"override": override.pk, "patch": override.patch, "expires_at": override.expires_at.isoformat()}
    releases.record_event("override.begun", release, before, by=by, **event_data)
    return override


@transaction.atomic
def end(override: Override, *, by: Person, note: str = "") -> Release:
    """End an override early, and serve the values of the design again."""
    permissions.require_override_ender(by)
    note = clean_remark("note", note)
    release = _end(override.pk, by=by, note=note, at=timezone.now())
    if release is None:
        raise Conflict("This override has already ended.", "The design's settings are served again.")
    return release


def expire_due(*, at: datetime | None = None) -> int:
    """End overrides whose time is over. Safe to run concurrently. Return how many were ended."""
    now = at or timezone.now()
    due = list(Override.objects.due(now).order_by("expires_at", "id").values_list("pk", flat=True))
    return sum(_expire(key, now) for key in due)


@transaction.atomic
def _expire(key: int, now: datetime) -> bool:
    return _end(key, by=None, note="", at=now) is not None


def _end(key: int, *, by: Person | None, note: str, at: datetime) -> Release | None:
    """Serve the values of the design again. Return None if the override has already ended, or isn't due yet."""
    override = Override.objects.select_related("environment", "begun_by").get(pk=key)
    integration = locks.lock_integration(override.integration_id)
    running = Override.objects.running().filter(pk=key)
    if by is None:
        running = running.filter(expires_at__lte=at)
    if not running.update(ended_at=at, ended_by=by, end_note=note):
        return None
    before = releases.get_in_force(integration, override.environment)
    assert before is not None
    kind = Release.Kind.OVERRIDE_ENDED
    reason = note or ("" if by else "It expired.")
    releaser = by or override.begun_by
    [release] = releases.issue(before.revision, [override.environment], kind=kind, by=releaser, at=at, reason=reason)
    releases.record_event("override.ended", release, before, by=by, override=override.pk)
    return release


@transaction.atomic
def review(override: Override, *, by: Person, note: str = "") -> Override:
    """Record that the user reviewed an override after it ended."""
    note = clean_remark("note", note)
    integration = locks.lock_integration(override.integration_id)
    locked_override = Override.objects.select_for_update(of=("self",)).select_related("environment").get(pk=override.pk)
    permissions.require_override_reviewer(by, locked_override)
    if locked_override.is_running:
        raise Conflict("This override is still active.", "Review it after it has ended, or end it.")
    if locked_override.reviewed_at is not None:
        raise Conflict("This override was already reviewed.", "No action is needed.")
    locked_override.reviewed_at = timezone.now()
    locked_override.reviewed_by = by
    locked_override.review_note = note
    locked_override.is_reviewed_alone = by.pk == locked_override.begun_by_id
    locked_override.save(update_fields=("reviewed_at", "reviewed_by", "review_note", "is_reviewed_alone"))
    subject = f"integration/{integration.slug}/{locked_override.environment.slug}/override/{locked_override.pk}"
    data = {"override": locked_override.pk, "note": note}
    if locked_override.is_reviewed_alone:
        data["is_alone"] = True
    events.record("override.reviewed", by=by, integration=integration, subject=subject, data=data)
    return locked_override


def _apply_patch(before: Release, environment: Environment, patch: Mapping[str, Any]) -> OverriddenRecord:
    try:
        return apply_override(before.revision.record, environment.slug, patch)
    except InvalidRecord as error:
        raise Invalid(error.problems, "These values cannot be served.") from None
