"""Releases: the signed and numbered settings of an approved version for one environment."""

import hashlib
from collections.abc import Iterable
from datetime import datetime
from typing import Any

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.delivery.document import compile_settings
from registry.delivery.overrides import OverriddenRecord, apply_override
from registry.design.record.documents import to_canonical_bytes
from registry.design.record.findings import InvalidRecord
from registry.models import (
    Environment,
    Integration,
    Override,
    PendingPromotion,
    Person,
    Release,
    ReleaseCounter,
    Revision,
)
from registry.services import compared_contracts, locks, outbox
from registry.services.audit import events
from registry.services.notifications import integration_notices
from registry.services.validation import MAX_REMARK_LENGTH, clean_remark
from registry.services.withholding import guards
from registry.support import signing
from registry.support.errors import Conflict


@transaction.atomic
def publish(
    revision: Revision, environment: Environment, *, by: Person, reason: str = "", seen_release: int | None = None
) -> Release:
    """Release the settings of an approved version in an environment.

    `seen_release` is the number of the release the user saw in force, or 0 for none. If another one is in force, the
    call fails.
    """
    permissions.require_releaser(by)
    reason = clean_remark("reason", reason)
    integration, locked_revision = locks.lock_revision(revision.pk)
    require_releasable(integration, locked_revision)
    require_served_before(locked_revision, environment)
    before = require_seen_in_force(integration, environment, seen_release)
    guards.warn_about_release(locked_revision)
    kind = Release.Kind.PUBLISHED
    [release] = issue(locked_revision, [environment], kind=kind, by=by, at=timezone.now(), reason=reason)
    record_event("release.published", release, before, by=by)
    return release


@transaction.atomic
def promote(
    integration: Integration, environment: Environment, *, by: Person, reason: str = "", seen_release: int | None = None
) -> Release:
    """Release what the previous environment serves. Overrides there aren't copied."""
    permissions.require_releaser(by)
    reason = clean_remark("reason", reason)
    locked_integration = locks.lock_integration(integration.pk)
    source = environment.promoted_from
    if source is None:
        raise Conflict(f"{environment.name} does not use promotion.", "Publish a version there instead.")
    source_release = get_in_force(locked_integration, source)
    if source_release is None:
        raise Conflict(f"{locked_integration.name} has no release in {source.name} yet.", "Release it there first.")
    before = require_seen_in_force(locked_integration, environment, seen_release)
    if before is not None and before.revision_id == source_release.revision_id:
        raise Conflict(
            f"{environment.name} serves {source_release.revision.version} already.", "There is nothing to promote."
        )
    require_releasable(locked_integration, source_release.revision)
    guards.warn_about_release(source_release.revision)
    kind = Release.Kind.PROMOTED
    [release] = issue(source_release.revision, [environment], kind=kind, by=by, at=timezone.now(), reason=reason)
    record_event("release.promoted", release, before, by=by)
    return release


@transaction.atomic
def roll_back(release: Release, *, by: Person, reason: str, seen_release: int | None = None) -> Release:
    """Release the version of an older release again, under a new number."""
    permissions.require_releaser(by)
    reason = clean_remark("reason", reason, required=True)
    integration, revision = locks.lock_revision(release.revision_id)
    require_not_retired(integration)
    before = require_seen_in_force(integration, release.environment, seen_release)
    assert before is not None
    if before.revision_id == revision.pk:
        raise Conflict(f"{release.environment.name} serves {revision.version} already.", "Choose an older release.")
    guards.warn_about_release(revision)
    return return_to(revision, release.environment, before, by=by, reason=reason)


def return_to(
    revision: Revision, environment: Environment, before: Release, *, by: Person, reason: str, alert: str = ""
) -> Release:
    """Make and announce the release of a roll-back. If an alert caused it, the event's actor is the registry."""
    [release] = issue(revision, [environment], kind=Release.Kind.ROLLED_BACK, by=by, at=timezone.now(), reason=reason)
    cause = {"alert": alert} if alert else {}
    record_event("release.rolled_back", release, before, by=None if alert else by, **cause)
    integration_notices.notify_rolled_back(release, before, is_automatic=bool(alert))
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
    integrations = {key: locks.lock_integration(key) for key in sorted({integration for integration, _, _ in served})}
    epoch = int(at.timestamp()) // 60
    for counter in ReleaseCounter.objects.select_for_update().order_by("environment"):
        counter.epoch = max(counter.epoch + 1, epoch)
        counter.save(update_fields=("epoch",))
    new_releases = []
    for before in (
        Release.objects.in_force().filter(integration__in=integrations).select_related("revision", "environment")
    ):
        before.revision.integration = integrations[before.integration_id]
        [release] = issue(before.revision, [before.environment], kind=Release.Kind.RESTORED, by=by, at=at)
        record_event("release.restored", release, before, by=by)
        new_releases.append(release)
    return new_releases


def get_in_force(integration: Integration, environment: Environment) -> Release | None:
    releases = Release.objects.filter(integration=integration, environment=environment).defer("body")
    return releases.select_related("revision__integration", "environment", "override").order_by("-number").first()


def issue(
    revision: Revision,
    environments: Iterable[Environment],
    *,
    kind: Release.Kind,
    by: Person,
    at: datetime,
    reason: str = "",
    rollout: dict[str, Any] | None = None,
) -> list[Release]:
    """Create the next release in each environment. The caller locks the integration and records the event."""
    # A fixed order avoids deadlocks between transactions that create releases.
    sorted_environments = sorted(environments, key=lambda environment: environment.pk)
    running = {
        override.environment_id: override
        for override in Override.objects.running().filter(integration=revision.integration)
    }
    releases = [
        _issue(
            revision, environment, running.get(environment.pk), kind=kind, by=by, at=at, reason=reason, rollout=rollout
        )
        for environment in sorted_environments
    ]
    compared_contracts.mark(revision.integration)
    if kind != Release.Kind.APPROVAL:
        PendingPromotion.objects.filter(revision=revision, environment__in=sorted_environments).delete()
    outbox.put("release.published", *map(_build_hint, releases))
    return releases


def _apply_override(
    revision: Revision, environment: Environment, override: Override, *, at: datetime
) -> OverriddenRecord | None:
    """Apply an override to another version than it was created for. If it doesn't fit, end it."""
    try:
        return apply_override(revision.record, environment.slug, override.patch)
    except InvalidRecord as error:
        problem = error.problems[0]
        note = f"It does not fit {revision.version}: {problem.path} {problem.message}."
        end_override(override, note[:MAX_REMARK_LENGTH], by=None, at=at)
        return None


def end_override(override: Override, note: str, *, by: Person | None, at: datetime) -> None:
    """End an override for a caller that issues the next release itself."""
    override.ended_at, override.ended_by, override.end_note = at, by, note
    override.save(update_fields=("ended_at", "ended_by", "end_note"))
    integration = override.integration
    subject = f"integration/{integration.slug}/{override.environment.slug}/override/{override.pk}"
    data = {"override": override.pk, "note": note}
    events.record("override.ended", by=by, integration=integration, subject=subject, data=data)


def _issue(
    revision: Revision,
    environment: Environment,
    override: Override | None,
    *,
    kind: Release.Kind,
    by: Person,
    at: datetime,
    reason: str,
    rollout: dict[str, Any] | None,
) -> Release:
    overlay = _apply_override(revision, environment, override, at=at) if override else None
    override = override if overlay else None
    counter = _increment_counter(environment)
    record, forced = (overlay.record, overlay.forced) if overlay else (revision.record, {})
    body = to_canonical_bytes(
        {
            **compile_settings(record, environment.slug, forced=forced),
            **({"override": override.served} if override else {}),
            **({"rollout": rollout} if rollout else {}),
            "integration": revision.integration.slug,
            "environment": environment.slug,
            "release": counter.number,
            "revision": revision.version,
            "content_hash": revision.content_hash,
            "epoch": counter.epoch,
            "published_at": at.isoformat(timespec="microseconds"),
        }
    )
    signature = signing.sign(body)
    return Release.objects.create(
        integration=revision.integration,
        environment=environment,
        number=counter.number,
        body=body,
        sha256=hashlib.sha256(body).hexdigest(),
        revision=revision,
        content_hash=revision.content_hash,
        epoch=counter.epoch,
        released_by=by,
        released_at=at,
        signature=signature.signature,
        key_id=signature.key_id,
        kind=kind,
        reason=reason,
        override=override,
    )


def _increment_counter(environment: Environment) -> ReleaseCounter:
    counter, _ = ReleaseCounter.objects.select_for_update().get_or_create(environment=environment)
    counter.number += 1
    counter.save(update_fields=("number",))
    return counter


def _build_hint(release: Release) -> dict[str, str | int]:
    return {
        "environment": release.environment.slug,
        "integration": release.integration.slug,
        "number": release.number,
    }


def require_not_retired(integration: Integration) -> None:
    if integration.state == Integration.State.RETIRED:
        raise Conflict(f"{integration.name} is retired, so it can't be released.")


def require_releasable(integration: Integration, revision: Revision) -> None:
    """Raise an error if the version isn't approved, or the integration is retired."""
    if revision.approved_at is None:
        raise Conflict(f"Version {revision.version} is not approved.", "Have it reviewed and approved first.")
    require_not_retired(integration)


def require_served_before(revision: Revision, environment: Environment) -> None:
    """Raise an error if the environment's policy requires that the version is served elsewhere first."""
    source = environment.promoted_from
    if source is not None and not Release.objects.filter(revision=revision, environment=source).exists():
        raise Conflict(
            f"{environment.name} only gets versions from {source.name}, and {revision.version} was never live there.",
            f"Release it in {source.name} first.",
        )


def require_seen_in_force(
    integration: Integration, environment: Environment, seen_release: int | None
) -> Release | None:
    """Return the release in force. Raise an error if the user saw another one."""
    release = get_in_force(integration, environment)
    number = release.number if release else 0
    if seen_release is not None and seen_release != number:
        raise Conflict(
            f"{environment.name} serves release {number} now; you saw {seen_release or 'none'}.",
            "Check what is served now and try again.",
        )
    return release


def record_event(kind: str, release: Release, before: Release | None, *, by: Person | None, **more: Any) -> None:
    integration = release.integration
    data = {
        "before": before and {"number": before.number, "content_hash": before.content_hash},
        "after": {
            "number": release.number,
            "content_hash": release.content_hash,
            "version": release.revision.version,
        },
        **({"reason": release.reason} if release.reason else {}),
        **more,
    }
    subject = f"integration/{integration.slug}/{release.environment.slug}/{release.number}"
    events.record(kind, by=by, integration=integration, subject=subject, data=data)
