"""Makes reviews part of a change set, and asks each of their signers once."""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import asdict
from itertools import batched

from django.db import transaction
from django.utils import timezone

from registry.access import signers
from registry.audit import events
from registry.authoring import descriptions, verdicts
from registry.delivery import repeated_writes
from registry.design.change_sets.stored import Preview
from registry.design.change_sets.summaries import Summary, find_largest_group, list_short_lines, summarize
from registry.design.diff import assess
from registry.design.diff.kept_values import list_kept_values
from registry.design.record import DesignRecord
from registry.design.record.message_retries import list_new_order_sentences
from registry.models import ChangeSet, ChangeSetEntry, ChangeSetRun, Person, Review, Revision
from registry.notifications import change_set_notices, sign_requests
from registry.review import real_calls
from registry.review.traffic import Traffic, load_traffic
from registry.support.validation import clean_line, mask_and_advise

BATCH_SIZE = 50
"""The query for the signers of a batch has a condition for each review."""


@transaction.atomic
def group(reviews: Sequence[Review], *, title: str, reason: str, by: Person) -> ChangeSet:
    """Make a set of reviews that were just submitted without asking their signers."""
    now = timezone.now()
    change_set = ChangeSet.objects.create(
        title=clean_line("change_set", title),
        reason=mask_and_advise(reason),
        created_by=by,
        author=reviews[0].submitted_by,
        created_at=now,
        submitted_at=now,
    )
    for review in reviews:
        attach(ChangeSetEntry(change_set=change_set, integration=review.integration), review)
    announce(change_set, by=by)
    return change_set


def attach(entry: ChangeSetEntry, review: Review) -> None:
    """Put the review into its entry of a set, with the summary that the set's page shows."""
    base = review.integration.in_force
    verdict = verdicts.judge_draft(base, review.revision)
    entry.summary = asdict(summarize(base.record if base else None, review.record, verdict))
    if base is None and descriptions.load_hashes(review.revision):
        entry.summary["has_files"] = True
    if base:
        entry.preview |= describe_consequences(base, review.record, review.integration.slug)
        entry.preview["short_lines"] = list_short_lines(base.record, review.record)
    entry.review = review
    entry.save()


def describe_consequences(base: Revision, record: DesignRecord, slug: str) -> Preview:
    """Return what a single review says beside its warnings."""
    consequences = assess(base.record, record, slug=slug)
    others = [str(consequence) for consequence in consequences if consequence.verdict != "worse"]
    for name, sentences in repeated_writes.list_new_sentences(base.record, record).items():
        others.append(f"{name}: Are writes idempotent? {sentences}")
    others += [f"{name}: {sentence}" for name, sentence in list_new_order_sentences(base.record, record).items()]
    if len(record.contracts) == 1:
        others = [sentence.removeprefix(f"{record.contracts[0].name}: ") for sentence in others]
    traffic = Traffic([])
    if any(old.policy != new.policy for old, new in real_calls.pair_contracts(base.record, record)):
        traffic = load_traffic(base.integration, record).without_restricted()
    return {
        "kept_values": list_kept_values(base.record, record),
        "call_effects": list(map(str, real_calls.list_effects(traffic, base.record, record))),
        "other_consequences": others,
    }


def follow(new_round: Review) -> None:
    """Keep a record in its change set if the new round has the same content and dispute as the set's round."""
    entries = ChangeSetEntry.objects.filter(
        review__revision=new_round.revision_id,
        review__content_hash=new_round.content_hash,
        review__dispute=new_round.dispute,
    )
    if entry := entries.order_by("review_id").last():
        attach(entry, new_round)


def _list_requests(change_set: ChangeSet) -> dict[Person, list[sign_requests.Request]]:
    entries = change_set.entries.exclude(review=None).order_by("pk").prefetch_related("review__sign_offs")
    entries = entries.select_related("review__integration__in_force", "review__submitted_by")
    summaries = {entry.pk: Summary.from_json(entry.summary) for entry in entries}
    largest = find_largest_group({entry.pk: Summary.from_json(entry.short_summary) for entry in entries})
    requests: defaultdict[Person, list[sign_requests.Request]] = defaultdict(list)
    open_reviews = {entry.pk: entry.review for entry in entries if entry.review and entry.review.is_open}
    for keys in batched(open_reviews, BATCH_SIZE, strict=False):
        candidates = signers.load_candidates([open_reviews[key] for key in keys])
        for key in keys:
            for person, role in signers.find_first_roles(open_reviews[key], candidates).items():
                stands_out = bool(largest) and key not in largest and not person.is_restricted
                requests[person].append(sign_requests.Request(open_reviews[key], role, summaries[key], stands_out))
    return requests


def ask_for_signatures(change_set: ChangeSet, person: Person) -> None:
    """For someone who became a signer after the set was submitted."""
    change_set_notices.notify_change_set_opened(change_set, person, _list_requests(change_set).get(person, []))


def announce(change_set: ChangeSet, *, by: Person) -> None:
    """Ask each signer of a submitted set once, and log the submission."""
    entries = change_set.entries.exclude(review=None).order_by("pk")
    slugs = list(entries.values_list("review__integration__slug", flat=True))
    requests = _list_requests(change_set)
    requests.pop(by, None)
    for person, own_requests in requests.items():
        change_set_notices.notify_change_set_opened(change_set, person, own_requests)
    details = {"title": change_set.title, "integrations": slugs}
    events.record("change_set.submitted", by=by, subject=f"change-set/{change_set.pk}", data=details)
    announce_end(change_set.pk)


def find_change_set_id(review: Review) -> int | None:
    return ChangeSetEntry.objects.filter(review=review).values_list("change_set", flat=True).first()


def announce_end(change_set_id: int | None) -> None:
    """Tell everybody once no review is open any more.

    Without the lock, two last signatures at the same time would each see the other review as open, and nobody would be
    told.
    """
    if change_set_id is None:
        return
    change_set = ChangeSet.objects.select_for_update(no_key=True).defer("recipe").get(pk=change_set_id)
    if change_set.entries.filter(review__state=Review.State.OPEN).exists():
        return
    if not change_set.runs.filter(action=ChangeSetRun.Action.SUBMIT, finished_at=None).exists():
        change_set_notices.notify_change_set_ended(change_set)
