"""Reviews: signing, requesting changes, and withdrawing."""

from datetime import datetime
from typing import Any

from django.db import transaction
from django.utils import timezone

from registry.access import permissions, signers
from registry.access.permissions import RoleOffer
from registry.accounts import passwords, single_sign_on
from registry.accounts.identities import Identity
from registry.audit import events
from registry.authoring import descriptions, review_dates, revisions, verdicts
from registry.authoring.revisions import format_subject
from registry.design.diff import compare
from registry.design.phrases import format_count
from registry.design.record import SECTIONS, DesignRecord, documents
from registry.design.record.findings import Problem, Severity
from registry.models import (
    Delegation,
    Integration,
    Person,
    Review,
    Revision,
    Role,
    SignOff,
    Thread,
    Version,
    Visit,
    locks,
    to_version,
)
from registry.notifications import draft_notices, lead_notices, review_notices
from registry.releases import checked_versions, effective_results, promotions
from registry.releases.forecasts import Forecast, forecast_approval
from registry.releases.plans.plan import StalePlan
from registry.review import deprecations, due_dates, grouping, pending, submitting, threads, traffic
from registry.signing import obstacles, requirements
from registry.support import signing
from registry.support.errors import Conflict, Invalid, NotAllowed, Stale
from registry.support.validation import clean_text
from registry.withholding import guards

MAX_PATHS_SEEN = 500
RESTARTED_FIELDS = (
    *("integration", "revision", "submitted_by", "document", "format", "content_hash", "section_hashes"),
    *("change_note", "findings", "justifications", "changed_fields", "is_breaking", "is_fully_compared", "dispute"),
    "has_open_enums",
    "accepts_extended_examples",
    "documentation_keywords",
)
"""What the new round of a restarted review takes from the old one."""


class UnresolvedThreads(Conflict):
    """The last signature has to wait for open threads."""


class UndecidedThreads(Conflict):
    """The signer hasn't said what becomes of their own open threads."""


def hash_statement(*meanings: str) -> str:
    """Identify the words that a signature confirms. An upgrade or a second role can change them."""
    return documents.hash_plain(" ".join(meanings))[:16]


def sign(
    review: Review,
    *,
    role: str,
    by: Person,
    seen_hash: str,
    password: str = "",
    identity: Identity | None = None,
    seen_forecast: str | None = None,
    seen_statement: str | None = None,
    carry_over: bool = False,
    resolve_own: bool | None = False,
) -> SignOff:
    """Sign the reviewed version in a role, as the user saw it. The last required signature approves and releases it.

    The user proves who they are with their `password`, or with the `identity` from a new single sign-on.
    `seen_forecast` is the digest of the forecast that a page showed. If it is outdated, the call fails.
    The same holds for `seen_statement`, which comes from `hash_statement`.
    `carry_over` applies their signature of an earlier round. All sections of the role must be unchanged.
    `resolve_own` resolves the threads that they opened, except those whose comments are only sent now. None means
    that they haven't chosen, which fails if they have any.
    """
    if role not in Role.values:
        raise Invalid([Problem("role", "is not a role of a review", f"Choose from {', '.join(Role.values)}.")])
    proof = confirm_signer(by, password, identity, signed=review, role=role)
    role = Role(role)
    try:
        return sign_confirmed(
            review.pk,
            role,
            by=by,
            proof=proof,
            seen_hash=seen_hash,
            seen_forecast=seen_forecast,
            seen_statement=seen_statement,
            carry_over=carry_over,
            resolve_own=resolve_own,
        )
    except UnresolvedThreads as error:
        # The signer's pending comments go out anyway, because they have to be resolved too.
        sent_count = pending.send(review.revision, by=by)
        if not sent_count:
            raise
        raise Conflict(f"{format_count(sent_count, 'comment')} sent. {error.message}", error.fix) from None


@transaction.atomic
def withdraw_signature(review: Review, *, by: Person, reason: str = "") -> Review:
    """Take the user's signature back, in both roles if they signed for both sides. The round stays open."""
    reason = clean_text("reason", reason, max_length=2_000, required=False)
    integration, revision, locked_review = locks.lock_review(review.pk)
    _require_open(locked_review)
    own_sign_offs = locked_review.sign_offs.filter(person=by, voided_at=None)
    sign_offs = list(own_sign_offs)
    if not sign_offs:
        raise Conflict("You have no signature in this round.", "Only the person who signed can withdraw a signature.")
    void_reason = f"Signature withdrawn by {by.name}"
    if reason:
        void_reason += f": {reason}"
    own_sign_offs.update(voided_at=timezone.now(), void_reason=void_reason, is_withdrawn=True)
    event_data = {
        "round": locked_review.round,
        "roles": [sign_off.role for sign_off in sign_offs],
        "signatures": [sign_off.signature for sign_off in sign_offs],
        "content_hash": locked_review.content_hash,
        "reason": reason,
    }
    events.record(
        "review.signature_withdrawn", by=by, integration=integration, subject=format_subject(revision), data=event_data
    )
    review_notices.notify_signature_withdrawn(locked_review, sign_offs[0], reason)
    return locked_review


@transaction.atomic
def request_changes(review: Review, *, by: Person, comment: str) -> Review:
    """Return the version to its author as a draft. Signatures given so far become void."""
    comment = clean_text("comment", comment, required=False)
    integration, revision, locked_review = locks.lock_review(review.pk)
    _require_open(locked_review)
    permissions.require_change_requester(by, locked_review)
    pending.send(revision, by=by)
    if not comment and not threads.select_own_open(revision.pk, by).exists():
        raise Invalid([Problem("comment", "is missing", "Write a few words.")])
    _end(locked_review, Review.State.CHANGES_REQUESTED, comment or "See the comments.", by=by)
    _reopen(integration, revision, locked_review, "review.changes_requested", by=by)
    review_notices.notify_changes_requested(locked_review)
    grouping.announce_end(grouping.find_change_set_id(locked_review))
    return locked_review


@transaction.atomic
def withdraw(review: Review, *, by: Person, reason: str) -> Review:
    """Withdraw the version from review to continue editing. Signatures given so far become void."""
    reason = clean_text("reason", reason)
    integration, revision, locked_review = locks.lock_review(review.pk)
    _require_open(locked_review)
    permissions.require_withdrawer(by, locked_review)
    pending.send(revision, by=by)
    asked_signers = signers.find_first_roles(locked_review)
    _end(locked_review, Review.State.WITHDRAWN, reason, by=by)
    _reopen(integration, revision, locked_review, "review.withdrawn", by=by)
    review_notices.notify_review_withdrawn(locked_review, asked_signers)
    grouping.announce_end(grouping.find_change_set_id(locked_review))
    return locked_review


@transaction.atomic
def revise(review: Review, record: DesignRecord, *, by: Person, reason: str) -> Review | None:
    """Change the version under review. This ends the round and starts a new one with the changed text.

    Returns None if the new text has errors, or warnings without a justification. It is then a draft.
    """
    integration, revision, locked_review = locks.lock_review(review.pk)
    _require_open(locked_review)
    permissions.require_review_editor(by, locked_review)
    asked_signers = signers.find_first_roles(locked_review)
    _end(locked_review, Review.State.WITHDRAWN, reason, by=by)
    _reopen(integration, revision, locked_review, "review.withdrawn", by=by)
    grouping.announce_end(grouping.find_change_set_id(locked_review))
    base = integration.in_force
    old_verdict = verdicts.judge_draft(integration.in_force, revision)
    draft = revisions.replace(integration, revision, record, by=by)
    is_same_verdict = bool(locked_review.dispute) and verdicts.judge_draft(base, draft).effects == old_verdict.effects
    try:
        return submitting.submit(
            draft,
            by=by,
            if_match=draft.etag,
            change_note=f"{locked_review.change_note}\n\n{reason}."[:2_000],
            justifications=locked_review.justifications,
            dispute=locked_review.dispute if is_same_verdict else "",
            due_on=due_dates.find_kept_day(locked_review),
        )
    except Invalid:
        review_notices.notify_review_withdrawn(locked_review, asked_signers)
        return None


@transaction.atomic
def restart(review: Review, *, by: Person, reason: str) -> Review:
    """End the round, and start a new one with the same text and author under the current rules.

    Signatures become void. Their signers can carry them over.
    """
    permissions.require_review_restarter(by)
    reason = clean_text("reason", reason, max_length=2_000)
    integration, revision, old_round = locks.lock_review(review.pk)
    _require_open(old_round)
    return _start_round(
        integration, revision, old_round, same_meaning=old_round.claims_same_meaning, by=by, reason=reason
    )


@transaction.atomic
def ask_everyone(review: Review, *, by: Person) -> Review:
    """Restart a review that leaves out affected teams, so that they sign too."""
    integration, revision, old_round = locks.lock_review(review.pk)
    _require_open(old_round)
    permissions.require_review_approver(by, old_round)
    if not old_round.leaves_out_signers:
        raise Conflict("Everyone who is affected is asked already.", "See the review page.")
    reason = "The approver asks for all signatures."
    return _start_round(integration, revision, old_round, same_meaning=False, by=by, reason=reason)


def _start_round(
    integration: Integration, revision: Revision, old_round: Review, *, same_meaning: bool, by: Person, reason: str
) -> Review:
    pending.send(revision, by=by)
    requirement = requirements.decide_requirement(
        integration.in_force, revision, old_round.submitted_by, same_meaning=same_meaning
    )
    _end(old_round, Review.State.WITHDRAWN, f"Restarted under the current rules: {reason}", by=by)
    event_data = _return_to_draft(integration, revision, old_round, by=by)
    revision.state = Revision.State.IN_REVIEW
    revision.save(update_fields=("state",))
    new_round = Review.objects.create(
        **{field: getattr(old_round, field) for field in RESTARTED_FIELDS},
        round=old_round.round + 1,
        version=revision.version,
        requirement=requirement | {"restarted": {"by": by.name, "reason": reason}},
        submitted_at=revision.updated_at,
        due_at=due_dates.choose(due_dates.find_kept_day(old_round), revision.updated_at),
    )
    grouping.follow(new_round)
    event_data["before"]["requirement"], event_data["after"]["requirement"] = old_round.requirement, requirement
    events.record("review.restarted", by=by, integration=integration, subject=format_subject(revision), data=event_data)
    review_notices.notify_review_restarted(old_round)
    review_notices.notify_review_opened(new_round)
    if not old_round.requirement.get("rewords_terms"):
        lead_notices.notify_reworded(new_round)
    if not old_round.requirement.get("changes_address"):
        lead_notices.notify_new_address(new_round)
    obstacles.check(new_round.pk)
    return new_round


@transaction.atomic
def sign_confirmed(
    key: int,
    role: Role,
    *,
    by: Person,
    proof: dict[str, Any],
    seen_hash: str,
    seen_forecast: str | None,
    seen_statement: str | None = None,
    carry_over: bool = False,
    resolve_own: bool | None = False,
    change_set_id: int | None = None,
) -> SignOff:
    """Sign the review with this key, on its own page or on that of a set. `proof` comes from `confirm_signer`."""
    integration, revision, review = locks.lock_review(key)
    _require_open(review)
    if seen_hash != review.content_hash:
        raise Stale(review.content_hash, review.document, *_explain_change(review, seen_hash))
    by = locks.lock_signer(by)
    offer = _require_role(review, role, by)
    guards.require_readable(review, integration.in_force)
    if carry_over and offer.carries is None:
        raise Conflict(
            "Sections your signature covers have changed, so it can't be carried over.", "Read it and sign again."
        )
    forecast = forecast_approval(integration, review.record)
    # The signatures that are missing after this one. A lead of both sides gives two at once.
    missing = sum(review.count_missing_signatures().values()) - len(offer.parts)
    forecast.require_as_seen(seen_forecast, is_last=not missing)
    meanings = [review.get_meaning(part.role) for part in offer.parts]
    if seen_statement is not None and seen_statement != hash_statement(*meanings):
        raise StalePlan("The statement that you would sign has changed.", "Read it, and sign again.")
    own_threads = threads.select_own_open(revision.pk, by)
    if resolve_own is None and own_threads.exists():
        raise UndecidedThreads("You have comments that are still open.", "Choose what becomes of them, and sign again.")
    if resolve_own:
        for thread in own_threads:
            threads.resolve(thread, by=by)
    pending.send(revision, by=by)
    now = timezone.now()
    displayed_page = _describe_displayed_page(integration, review, forecast)
    if change_set_id:
        warnings = [finding["key"] for finding in review.findings if finding["severity"] == Severity.WARNING]
        displayed_page |= {"change_set": change_set_id, "findings": warnings}
    sign_offs = [
        _build_sign_off(review, part, displayed_page, by=by, proof=proof, at=now, carry_over=carry_over)
        for part in offer.parts
    ]
    if not missing:
        _require_threads_resolved(review)
    sign_off = SignOff.objects.bulk_create(sign_offs)[0]
    review_notices.close_sign_request(review, by)
    if sign_off.authority_id != by.pk:
        review_notices.notify_delegation_used(review, sign_off)
    Visit.objects.bulk_create([Visit(person=by, revision=revision, review=review, at=now)], ignore_conflicts=True)
    event_data: dict[str, Any] = {
        "role": role.value,
        "printed_name": sign_off.printed_name,
        "content_hash": review.content_hash,
    }
    event_data |= {"second_role": offer.other_side.role.value} if offer.other_side else {}
    event_data |= {"is_alone": True} if review.is_alone else {}
    event_data |= {"on_behalf_of": sign_off.on_behalf_of} if sign_off.on_behalf_of else {}
    event_data |= {"carried_from_round": offer.carries.review.round} if carry_over and offer.carries else {}
    if missing:
        obstacles.check_soon()
        events.record(
            "review.signed", by=by, integration=integration, subject=format_subject(revision), data=event_data
        )
        return sign_off
    previous = integration.in_force
    event_data |= _approve(integration, revision, review, forecast, by=by, at=now)
    deprecations.announce(revision, previous)
    events.record(
        "revision.approved", by=by, integration=integration, subject=format_subject(revision), data=event_data
    )
    change_set_id = change_set_id or grouping.find_change_set_id(review)
    if change_set_id is None or forecast.held_environments:
        held_environments = forecast.held_environments + promotions.list_rolled_back_environments(revision)
        review_notices.notify_approved(review, held_environments=list(dict.fromkeys(held_environments)))
    grouping.announce_end(change_set_id)
    pending.hand_back(revision)
    if previous is not None:
        draft_notices.notify_can_return(integration)
    return sign_off


def _require_threads_resolved(review: Review) -> None:
    count = Thread.objects.blocking().filter(revision=review.revision_id).count()
    if count:
        subject = "1 thread is" if count == 1 else f"{count} threads are"
        raise UnresolvedThreads(
            f"{subject} still unresolved, and yours is the last signature.",
            "Whoever opened a thread can resolve it, and so can an approver who is not an author. Then sign.",
        )


def _approve(
    integration: Integration, revision: Revision, review: Review, forecast: Forecast, *, by: Person, at: datetime
) -> dict[str, Any]:
    """Put the version in force, and release it where the forecast says. Return the details for the audit log."""
    previous = integration.in_force
    before = {"state": integration.state, "version": previous and previous.version}
    verdict = verdicts.judge(to_version(previous) if previous else None, Version(review.version, revision, review))
    revision.major, revision.minor = compute_approved_version(previous, revision, verdict)
    if previous is not None:
        previous.state = Revision.State.SUPERSEDED
        previous.save(update_fields=("state",))
    revision.state = Revision.State.APPROVED
    revision.approved_at = at
    revision.updated_at = at
    revision.save(update_fields=("state", "major", "minor", "approved_at", "updated_at"))
    _end(review, Review.State.APPROVED, "", by=by)
    integration.in_force = revision
    integration.updated_at = at
    if integration.state == Integration.State.PROPOSED:
        # A deprecated integration stays deprecated: approving a correction is no decision to reactivate it.
        integration.state = Integration.State.ACTIVE
    integration.save(update_fields=("in_force", "state", "updated_at"))
    review_dates.update_due_date(integration)
    new_releases = forecast.apply(revision, by=by, at=at)
    if not new_releases:
        checked_versions.update_checks(integration.pk)
    effective_results.end_removed(revision)
    promotions.request(revision)
    traffic.keep_with_review(review)
    return {
        "before": before,
        "after": {"state": str(integration.state), "version": revision.version, "reviewed_as": review.version},
        "releases": {release.environment.slug: release.number for release in new_releases},
        **(
            {"held": [environment.slug for environment in forecast.held_environments]}
            if forecast.held_environments
            else {}
        ),
    }


def compute_approved_version(
    previous: Revision | None, revision: Revision, verdict: verdicts.Verdict
) -> tuple[int, int]:
    """Return the number of the approved version: 1.0 first, the next major version after a breaking change that is
    not disputed, else the draft's own number.
    """
    if previous is None:
        return 1, 0
    if verdict.name == "breaking" and not verdict.dispute:
        return previous.major + 1, 0
    return revision.major, revision.minor


def _build_sign_off(
    review: Review,
    offer: RoleOffer,
    displayed_page: dict[str, Any],
    *,
    by: Person,
    proof: dict[str, Any],
    at: datetime,
    carry_over: bool,
) -> SignOff:
    role = offer.role
    earlier = offer.carries if carry_over else None
    teams = {"teams": list(offer.teams)} if offer.teams else {}
    hashes = descriptions.load_hashes(review.revision)
    covered = {name: value for name, value in (("descriptions", hashes), ("dispute", review.dispute)) if value}
    alone = {"alone": True} if review.is_alone else {}
    sign_off = SignOff(
        review=review,
        role=role,
        person=by,
        authority=offer.authority or by,
        on_behalf_of=_format_on_behalf(offer.delegation),
        carried_from=earlier,
        carried_signature=earlier.signature if earlier else "",
        username=by.username,
        printed_name=by.name,
        meaning=review.get_meaning(role),
        content_hash=review.content_hash,
        section_hashes=review.get_hashes_to_sign(role),
        saw=displayed_page | {"authentication": proof} | teams | alone | covered,
        signed_at=at,
    )
    signature = signing.sign(sign_off.signed_bytes)
    sign_off.key_id, sign_off.signature = signature.key_id, signature.signature
    return sign_off


def _format_on_behalf(delegation: Delegation | None) -> str:
    if delegation is None:
        return ""
    holder = delegation.holder
    return f"{holder.name} ({holder.username}), who is away until {delegation.last_moment:%d %B %Y}"[:400]


def _describe_displayed_page(integration: Integration, review: Review, forecast: Forecast) -> dict[str, Any]:
    """Return what the page displayed: the round, its findings, the changes, and what the environments serve."""
    before = integration.in_force
    changes = compare(before.record if before else None, review.record)
    return {
        # The content hash of a copied record is the same, so the signature also names the integration.
        "integration": integration.slug,
        "version": review.version,
        "round": review.round,
        "compared_with": before.version if before else "",
        "changed_fields": len(changes),
        "changed_paths": [change.path for change in changes[:MAX_PATHS_SEEN]],
        "findings": [finding["key"] for finding in review.findings],
        **({"served": forecast.summary} if forecast.summary else {}),
    }


def _end(review: Review, state: Review.State, note: str, *, by: Person) -> None:
    review.state = state
    review.ended_at = timezone.now()
    review.ended_by = by
    review.outcome_note = note
    review.save(update_fields=("state", "ended_at", "ended_by", "outcome_note"))
    review_notices.close_sign_requests(review)


def _reopen(integration: Integration, revision: Revision, review: Review, kind: str, *, by: Person) -> None:
    event_subject = format_subject(revision)
    event_data = _return_to_draft(integration, revision, review, by=by)
    events.record(kind, by=by, integration=integration, subject=event_subject, data=event_data)


def _return_to_draft(integration: Integration, revision: Revision, review: Review, *, by: Person) -> dict[str, Any]:
    """Turn the version into a draft with a new number. The reviewed text keeps its own. Return the details for the
    audit log.
    """
    now = timezone.now()
    voided_count = review.sign_offs.filter(voided_at=None).update(
        voided_at=now, void_reason=f"{review.get_state_display()} by {by.name}: {review.outcome_note}"
    )
    event_data = {
        "round": review.round,
        "note": review.outcome_note,
        "voided_sign_offs": voided_count,
        "before": {"version": review.version},
    }
    revision.state = Revision.State.DRAFT
    revision.minor = revision.minor + 1
    revision.updated_at = now
    revision.save(update_fields=("state", "minor", "updated_at"))
    integration.updated_at = now
    integration.save(update_fields=("updated_at",))
    event_data["after"] = {"version": revision.version}
    return event_data


@transaction.atomic
def note_visit(review: Review, *, by: Person) -> None:
    """Record which text the user saw last, to highlight later changes."""
    now = timezone.now()
    visit, is_first = Visit.objects.select_for_update().get_or_create(
        person=by, revision_id=review.revision_id, defaults={"review": review, "at": now}
    )
    if is_first:
        return
    if visit.review_id < review.pk:
        visit.earlier_round = visit.review.round
    Visit.objects.filter(pk=visit.pk).update(review=review, earlier_round=visit.earlier_round, at=now)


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
    offer = next((candidate for candidate in permissions.list_role_offers(by, review) if candidate.role == role), None)
    if offer is None:
        raise NotAllowed(f"This review doesn't need a signature as {role.label.lower()}.", "See the review page.")
    if offer.allowed:
        return offer
    signer_names = [sign_off.printed_name for sign_off in review.sign_offs.filter(role=role, voided_at=None)]
    if len(signer_names) >= review.minimums[role]:
        raise Conflict(
            f"{', '.join(signer_names)} signed as {role.label.lower()} already.", "There is nothing left to sign."
        )
    raise NotAllowed(offer.reason, "See the review page for who may sign.")


def _explain_change(review: Review, seen_hash: str) -> tuple[str, str]:
    fix = "Read the review page again before you sign."
    seen_review = review.integration.reviews.filter(content_hash=seen_hash).first()
    if seen_review is None:
        return "The page you used does not show the version under review.", fix
    changed_sections = [
        name for name in SECTIONS if seen_review.section_hashes.get(name) != review.section_hashes.get(name)
    ]
    return f"Changed since the page you used (version {seen_review.version}): {', '.join(changed_sections)}.", fix


def confirm_signer(
    by: Person, password: str, identity: Identity | None, *, signed: Review | Revision, role: str
) -> dict[str, Any]:
    """Verify the user's new sign-in or password. After five wrong ones, signing is blocked for 15 minutes.

    Each wrong password is logged outside the transaction, which is rolled back.
    """
    if identity:
        return single_sign_on.confirm(by, identity)
    try:
        person = passwords.confirm(by, password)
    except passwords.WrongPassword:
        with transaction.atomic():
            integration = signed.integration
            event_subject = f"integration/{integration.slug}/{signed.version}"
            events.record(
                "review.password_refused", by=by, integration=integration, subject=event_subject, data={"role": role}
            )
        raise
    if person.must_change_password:
        raise NotAllowed("Someone else has set your password.", "Change it under Account, then sign.")
    return {"method": "password"}
