"""Reviews: signing, requesting changes, and withdrawing."""

from datetime import datetime
from typing import Any

from django.db import transaction
from django.utils import timezone

from registry import permissions, signing
from registry.diff import compare
from registry.errors import Conflict, Invalid, NotAllowed, Stale
from registry.models import (
    MEANINGS,
    ROLE_SECTIONS,
    Delegation,
    Environment,
    Integration,
    Person,
    Release,
    Review,
    Revision,
    Role,
    SignOff,
    Thread,
    Visit,
)
from registry.permissions import RoleOffer
from registry.record import SECTIONS, DesignRecord
from registry.record.findings import Problem
from registry.services import locks
from registry.services.accounts import passwords, single_sign_on
from registry.services.accounts.single_sign_on import Identity
from registry.services.audit import events
from registry.services.authoring import indexing, revisions, verdicts
from registry.services.authoring.revisions import subject
from registry.services.live import releases, schedules
from registry.services.notifications import notices
from registry.services.review import submitting
from registry.services.text import Reading

MAX_PATHS_SEEN = 500


def sign(
    review: Review, *, role: str, by: Person, seen_hash: str, password: str = "", identity: Identity | None = None
) -> SignOff:
    """Sign the reviewed version in a role, as the user saw it. The last required signature approves and releases it.

    The user proves who they are with their `password`, or with the `identity` from a new single sign-on.
    """
    if role not in Role.values:
        raise Invalid([Problem("role", "is not a role of a review", f"Choose from {', '.join(Role.values)}.")])
    proof = single_sign_on.confirm(by, identity) if identity else _confirm(by, password, review=review, role=role)
    return _sign(review.pk, Role(role), by=by, proof=proof, seen_hash=seen_hash)


def carry_over(
    review: Review, *, role: str, by: Person, seen_hash: str, password: str = "", identity: Identity | None = None
) -> SignOff:
    """Apply the user's signature of an earlier round to this one. All sections of the role must be unchanged."""
    if role not in Role.values:
        raise Invalid([Problem("role", "is not a role of a review", f"Choose from {', '.join(Role.values)}.")])
    proof = single_sign_on.confirm(by, identity) if identity else _confirm(by, password, review=review, role=role)
    return _sign(review.pk, Role(role), by=by, proof=proof, seen_hash=seen_hash, carried=True)


@transaction.atomic
def request_changes(review: Review, *, by: Person, comment: str) -> Review:
    """Return the version to its author as a draft. Signatures given so far become void."""
    reading = Reading()
    comment = reading.prose("comment", comment)
    reading.done()
    integration, revision, held = locks.review(review.pk)
    _require_open(held)
    permissions.require_change_requester(by, held)
    _end(held, Review.State.CHANGES_REQUESTED, comment, by=by)
    _reopen(integration, revision, held, "review.changes_requested", by=by)
    notices.changes_requested(held)
    return held


@transaction.atomic
def withdraw(review: Review, *, by: Person, reason: str) -> Review:
    """Withdraw the version from review to continue editing. Signatures given so far become void."""
    reading = Reading()
    reason = reading.prose("reason", reason)
    reading.done()
    integration, revision, held = locks.review(review.pk)
    _require_open(held)
    permissions.require_withdrawer(by, held)
    _end(held, Review.State.WITHDRAWN, reason, by=by)
    _reopen(integration, revision, held, "review.withdrawn", by=by)
    notices.review_withdrawn(held)
    return held


@transaction.atomic
def revise(review: Review, record: DesignRecord, *, by: Person, reason: str) -> Review | None:
    """Change the version under review. This ends the round and starts a new one with the changed text.

    Returns None if the new text has errors, or warnings without a justification. It is then a draft.
    """
    integration, revision, held = locks.review(review.pk)
    _require_open(held)
    permissions.require_review_editor(by, held)
    _end(held, Review.State.WITHDRAWN, reason, by=by)
    _reopen(integration, revision, held, "review.withdrawn", by=by)
    draft = revisions.replace(integration, revision, record, by=by)
    try:
        return submitting.submit(
            draft,
            by=by,
            if_match=draft.etag,
            change_note=f"{held.change_note}\n\n{reason}."[:2_000],
            justifications=held.justifications,
        )
    except Invalid:
        notices.review_withdrawn(held)
        return None


@transaction.atomic
def _sign(key: int, role: Role, *, by: Person, proof: dict[str, Any], seen_hash: str, carried: bool = False) -> SignOff:
    integration, revision, review = locks.review(key)
    _require_open(review)
    if seen_hash != review.content_hash:
        raise Stale(review.content_hash, review.document, *_what_changed(review, seen_hash))
    by = locks.signer(by)
    offer = _require_role(review, role, by)
    if carried and offer.carries is None:
        raise Conflict(
            "Sections your signature covers have changed, so it can't be carried over.", "Read it and sign again."
        )
    now = timezone.now()
    sign_off = _signed(integration, review, offer, by=by, proof=proof, at=now, carried=carried)
    lacking = review.lacking()
    missing = sum(lacking.values()) - 1
    if not missing:
        _require_settled(review)
    sign_off.save()
    notices.signed(review, by)
    if sign_off.authority_id != by.pk:
        notices.signed_for(review, sign_off)
    Visit.objects.get_or_create(person=by, revision=revision, defaults={"review": review, "at": now})
    told: dict[str, Any] = {
        "role": role.value,
        "printed_name": sign_off.printed_name,
        "content_hash": review.content_hash,
    }
    told |= {"on_behalf_of": sign_off.on_behalf_of} if sign_off.on_behalf_of else {}
    told |= {"carried_from_round": offer.carries.review.round} if carried and offer.carries else {}
    if missing:
        events.record("review.signed", by=by, integration=integration, subject=subject(revision), data=told)
        return sign_off
    told |= _approve(integration, revision, review, by=by, at=now)
    events.record("revision.approved", by=by, integration=integration, subject=subject(revision), data=told)
    notices.approved(review)
    return sign_off


def threads_in_the_way(review: Review) -> int:
    """Return the number of open threads that prevent the approval, if the review's rule requires resolving them."""
    if not review.requirement.get("threads_block"):
        return 0
    return Thread.objects.filter(revision=review.revision_id, resolved_at__isnull=True).count()


def _require_settled(review: Review) -> None:
    count = threads_in_the_way(review)
    if count:
        threads = "1 thread is" if count == 1 else f"{count} threads are"
        raise Conflict(
            f"{threads} still unresolved, and yours is the last signature.",
            "Resolve them on the review page, then sign.",
        )


def _approve(
    integration: Integration, revision: Revision, review: Review, *, by: Person, at: datetime
) -> dict[str, Any]:
    """Put the version in force, and release it in environments that need no promotion. Return the details for the audit
    log.
    """
    previous = integration.in_force
    before = {"state": integration.state, "version": previous and previous.version}
    verdict = verdicts.judge_draft(previous, revision)
    revision.major, revision.minor = approved_version(previous, revision, verdict)
    if previous is not None:
        previous.state = Revision.State.SUPERSEDED
        previous.save(update_fields=("state",))
    revision.state, revision.approved_at, revision.updated_at = Revision.State.APPROVED, at, at
    revision.save(update_fields=("state", "major", "minor", "approved_at", "updated_at"))
    _end(review, Review.State.APPROVED, "", by=by)
    integration.in_force, integration.updated_at = revision, at
    if integration.state == Integration.State.PROPOSED:
        # A deprecated integration stays deprecated: approving a correction is no decision to reactivate it.
        integration.state = Integration.State.ACTIVE
    integration.save(update_fields=("in_force", "state", "updated_at"))
    indexing.mark_compared(integration)
    at_once = list(Environment.objects.filter(release_policy=Environment.ReleasePolicy.AT_ONCE))
    issued = releases.issue(revision, at_once, kind=Release.Kind.APPROVAL, by=by, at=at)
    schedules.overtake(revision, at_once, by=by, at=at)
    return {
        "before": before,
        "after": {"state": str(integration.state), "version": revision.version, "reviewed_as": review.version},
        "releases": {release.environment.slug: release.number for release in issued},
    }


def approved_version(previous: Revision | None, revision: Revision, verdict: verdicts.Verdict) -> tuple[int, int]:
    """Return the number of the approved version: 1.0 first, the next major version after a breaking change, else the
    draft's own number.
    """
    if previous is None:
        return 1, 0
    if verdict.breaking:
        return previous.major + 1, 0
    return revision.major, revision.minor


def _signed(
    integration: Integration,
    review: Review,
    offer: RoleOffer,
    *,
    by: Person,
    proof: dict[str, Any],
    at: datetime,
    carried: bool,
) -> SignOff:
    role, earlier = offer.role, offer.carries if carried else None
    teams = {"teams": list(offer.teams)} if offer.teams else {}
    sign_off = SignOff(
        review=review,
        role=role,
        person=by,
        authority=offer.authority or by,
        on_behalf_of=_on_behalf(offer.delegation),
        carried_from=earlier,
        carried_signature=earlier.signature if earlier else "",
        username=by.username,
        printed_name=by.name,
        meaning=MEANINGS[role],
        content_hash=review.content_hash,
        section_hashes={section: review.section_hashes[section] for section in ROLE_SECTIONS[role]},
        # Inside `saw`, so that earlier releases of the registry can verify the signature too.
        saw=_saw(integration, review) | {"authentication": proof} | teams,
        signed_at=at,
    )
    signature = signing.sign(sign_off.signed_bytes)
    sign_off.key_id, sign_off.signature = signature.key_id, signature.signature
    return sign_off


def _on_behalf(delegation: Delegation | None) -> str:
    if delegation is None:
        return ""
    holder = delegation.holder
    return (
        f"{holder.name} ({holder.username}), who is away until {delegation.last_moment:%d %B %Y}: {delegation.reason}"[
            :400
        ]
    )


def _saw(integration: Integration, review: Review) -> dict[str, Any]:
    """Return what the page displayed: the round, its findings, and the changes since the version in force."""
    before = integration.in_force
    changes = compare(before.record if before else None, review.record)
    return {
        # The content hash of a copied record is the same, so the signature also names the integration.
        "integration": integration.slug,
        "version": review.version,
        "round": review.round,
        "compared_with": before.version if before else "",
        "changed_fields": len(changes),
        "changed_paths": [each.path for each in changes[:MAX_PATHS_SEEN]],
        "findings": [each["key"] for each in review.findings],
    }


def _end(review: Review, state: Review.State, note: str, *, by: Person) -> None:
    review.state, review.ended_at, review.ended_by, review.outcome_note = state, timezone.now(), by, note
    review.save(update_fields=("state", "ended_at", "ended_by", "outcome_note"))
    notices.review_ended(review)


def _reopen(integration: Integration, revision: Revision, review: Review, kind: str, *, by: Person) -> None:
    """Turn the version into a draft with a new number. The reviewed text keeps its own."""
    now = timezone.now()
    voided = _standing(review).update(
        voided_at=now, void_reason=f"{review.get_state_display()} by {by.name}: {review.outcome_note}"
    )
    told = {
        "round": review.round,
        "note": review.outcome_note,
        "voided_sign_offs": voided,
        "before": {"version": review.version},
    }
    about = subject(revision)
    revision.state, revision.minor, revision.updated_at = Revision.State.DRAFT, revision.minor + 1, now
    revision.save(update_fields=("state", "minor", "updated_at"))
    integration.updated_at = now
    integration.save(update_fields=("updated_at",))
    told["after"] = {"version": revision.version}
    events.record(kind, by=by, integration=integration, subject=about, data=told)


def note_visit(review: Review, *, by: Person) -> None:
    """Record which text the user saw last, to highlight later changes."""
    Visit.objects.update_or_create(
        person=by, revision_id=review.revision_id, defaults={"review": review, "at": timezone.now()}
    )


def _require_open(review: Review) -> None:
    if review.is_open:
        return
    assert review.ended_by is not None
    assert review.ended_at is not None
    raise Conflict(
        f"This review has ended: {review.get_state_display().lower()} by {review.ended_by.name} "
        f"on {review.ended_at:%d %B %Y at %H:%M} UTC.",
        "Open the review page to see its state.",
    )


def _require_role(review: Review, role: Role, by: Person) -> RoleOffer:
    offer = next((each for each in permissions.roles_for(by, review) if each.role == role), None)
    if offer is None:
        raise NotAllowed(f"This review doesn't need a signature as {role.label.lower()}.", "See the review page.")
    signed = [each.printed_name for each in _standing(review).filter(role=role)]
    if len(signed) >= review.minimums[role]:
        raise Conflict(f"{', '.join(signed)} signed as {role.label.lower()} already.", "There is nothing left to sign.")
    if not offer.allowed:
        raise NotAllowed(offer.reason, "See the review page for who may sign.")
    return offer


def _what_changed(review: Review, seen_hash: str) -> tuple[str, str]:
    fix = "Read the review page again before you sign."
    seen = review.integration.reviews.filter(content_hash=seen_hash).first()
    if seen is None:
        return "The page you used does not show the version under review.", fix
    changed = [name for name in SECTIONS if seen.section_hashes.get(name) != review.section_hashes.get(name)]
    return f"Changed since the page you used (version {seen.version}): {', '.join(changed)}.", fix


def _standing(review: Review) -> Any:
    return SignOff.objects.filter(review=review, voided_at__isnull=True)


def _confirm(by: Person, password: str, *, review: Review, role: str) -> dict[str, Any]:
    """Verify the user's password again. After five wrong ones, signing is blocked for 15 minutes.

    Each wrong password is logged outside the transaction, which is rolled back.
    """
    try:
        known = passwords.confirm(by, password)
    except passwords.WrongPassword:
        with transaction.atomic():
            integration = review.integration
            about = f"integration/{integration.slug}/{review.version}"
            events.record("review.password_refused", by=by, integration=integration, subject=about, data={"role": role})
        raise
    if known.must_change_password:
        raise NotAllowed("Someone else has set your password.", "Change it under Security, then sign.")
    return {"method": "password"}
