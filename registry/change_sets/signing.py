"""What waits for one signer in a change set, and their one confirmation of it."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from django.db import transaction
from django.db.models import F
from django.utils import timezone

from registry.access import permissions, scoping
from registry.accounts.identities import Identity
from registry.change_sets import runs
from registry.change_sets.effects import describe_forecast
from registry.design.change_sets.summaries import Summary
from registry.design.phrases import format_count
from registry.design.record.findings import Severity
from registry.models import ChangeSet, ChangeSetEntry, ChangeSetRun, Delegation, Person, Review, Role, SignOff, Thread
from registry.releases.forecasts import forecast_approvals
from registry.review import reviews
from registry.support.errors import Conflict


@dataclass(frozen=True, slots=True)
class Choice:
    """A record as the signer saw it."""

    entry_id: int
    role: Role
    content_hash: str
    forecast: str
    """The digest of what the approval would release. `statement` is the hash of the words that are signed."""
    statement: str

    def __str__(self) -> str:
        return f"{self.entry_id}:{self.role}:{self.content_hash}:{self.forecast}:{self.statement}"


@dataclass(frozen=True, slots=True, kw_only=True)
class WaitingRecord:
    entry: ChangeSetEntry
    summary: Summary
    choice: Choice
    capacity: str
    """The role, and for whom it is signed."""
    meanings: list[str]
    """The statement of each signature that the user would give."""
    effects: tuple[str, ...]
    new_warnings: list[tuple[str, str]]
    old_warnings: list[tuple[str, str]]
    """The message and justification of each warning that the version in force was already approved with."""
    is_last: bool
    """Whether this signature would approve the version."""
    released_in: list[str]


def list_waiting(change_set: ChangeSet, entries: Sequence[ChangeSetEntry], by: Person) -> list[WaitingRecord]:
    own_reviews = Review.objects.waiting_for(by).filter(change_set_entry__change_set=change_set)
    roles: dict[int, str] = dict(own_reviews.values_list("pk", F("role")))
    pairs = [(entry, entry.review) for entry in entries if entry.review and entry.review.pk in roles]
    if not pairs:
        return []
    forecasts = forecast_approvals([(entry.integration, review.record) for entry, review in pairs])
    is_delegate = Delegation.objects.in_force(timezone.now()).filter(delegate=by).exists()
    threads = Thread.objects.filter(revision__reviews__in=roles, resolved_at=None)
    thread_counts = Counter(threads.values_list("revision", flat=True))
    bases = [entry.integration.in_force_id for entry, _ in pairs]
    approvals = Review.objects.filter(state=Review.State.APPROVED, revision__in=bases)
    old_findings = dict(approvals.values_list("integration", "findings"))
    records = []
    for (entry, review), forecast in zip(pairs, forecasts, strict=True):
        offer = permissions.RoleOffer(Role(roles[review.pk]), allowed=True)
        if is_delegate or review.find_teams_on_both_sides():
            offer = next(other for other in permissions.list_role_offers(by, review) if other.role == offer.role)
        capacity = offer.label
        if offer.delegation:
            capacity += f", on behalf of {offer.delegation.holder.name}"
        effects = describe_forecast(forecast)
        if text_settings := entry.preview.get("text_settings"):
            effects.append(text_settings)
        if count := thread_counts[review.revision_id]:
            effects.append(f"Its review has {format_count(count, 'unresolved comment')}.")
        old_messages = {finding["message"] for finding in old_findings.get(entry.integration_id, ())}
        warnings = _list_warnings(review)
        meanings = [review.get_meaning(part.role) for part in offer.parts]
        record = WaitingRecord(
            entry=entry,
            summary=Summary.from_json(entry.short_summary),
            choice=Choice(
                entry.pk, offer.role, review.content_hash, forecast.digest, reviews.hash_statement(*meanings)
            ),
            capacity=capacity,
            meanings=meanings,
            effects=tuple(effects),
            new_warnings=[warning for warning in warnings if warning[0] not in old_messages],
            old_warnings=[warning for warning in warnings if warning[0] in old_messages],
            is_last=sum(review.count_missing_signatures().values()) == len(offer.parts),
            released_in=[environment.name for environment in forecast.released_environments],
        )
        records.append(record)
    return records


def _list_warnings(review: Review) -> list[tuple[str, str]]:
    warnings = [finding for finding in review.findings if finding["severity"] == Severity.WARNING]
    return [
        (warning["message"], review.justifications.get(warning["key"], ""))
        for warning in scoping.redact_stored(warnings)
    ]


def sign(
    change_set: ChangeSet,
    choices: Sequence[Choice],
    *,
    by: Person,
    password: str = "",
    identity: Identity | None = None,
) -> ChangeSetRun:
    """Check who the signer is once, and give each chosen record a signature of its own."""
    review_ids = dict(change_set.entries.exclude(review=None).values_list("pk", "review"))
    choices = [choice for choice in choices if choice.entry_id in review_ids]
    if not choices:
        raise Conflict("No record is selected.", "Select at least one.")
    first_review = Review.objects.get(pk=review_ids[choices[0].entry_id])
    proof = reviews.confirm_signer(by, password, identity, signed=first_review, role=choices[0].role)
    arguments = {}
    for choice in choices:
        seen = {"role": choice.role, "content_hash": choice.content_hash, "forecast": choice.forecast}
        arguments[choice.entry_id] = {**seen, "statement": choice.statement, "proof": proof}
    with transaction.atomic():
        # The second press of a double click waits here, and then finds the run of the first.
        ChangeSet.objects.select_for_update(no_key=True).filter(pk=change_set.pk).values("pk").first()
        run = _find_first_press(change_set, choices, by) or runs.queue(change_set, runs.Action.SIGN, arguments, by=by)
    return runs.begin(run)


def _find_first_press(change_set: ChangeSet, choices: Sequence[Choice], by: Person) -> ChangeSetRun | None:
    """Return the signer's last run if this request repeats it. A new page would not offer what that run has signed."""
    run = change_set.runs.filter(by=by).order_by("pk").last()
    if run is None or run.action != runs.Action.SIGN:
        return None
    if set(run.steps.values_list("entry", flat=True)) != {choice.entry_id for choice in choices}:
        return None
    if run.finished_at is None:
        return run
    signatures = SignOff.objects.filter(review__change_set_entry__change_set=change_set, person=by, voided_at=None)
    signed_roles = set(signatures.values_list("review__change_set_entry", "role"))
    if any((choice.entry_id, choice.role) in signed_roles for choice in choices):
        return run
    return None
