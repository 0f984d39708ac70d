"""What an open review waits for, and who can end each wait. Pages, inboxes, reminders and the API show this answer.

It asks what signing asks: `permissions.Eligibility` for each signature, and `Thread.objects.blocking` for the last one.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace
from enum import StrEnum, auto

from django.db.models import Exists, OuterRef, Q, QuerySet, prefetch_related_objects

from registry.access import signers
from registry.access.signers import Candidates
from registry.models import Delegation, Person, Review, Role, Thread, filter_acting
from registry.signing import coverage


class Act(StrEnum):
    ANSWER = auto()
    RESOLVE = auto()
    SIGN = auto()
    RESUBMIT = auto()
    """The author can't sign this round any more."""
    MEND = auto()
    """An administrator has to add people."""


@dataclass(frozen=True, slots=True)
class Wait:
    act: Act
    people: tuple[Person, ...] = ()
    """Any of them can end it."""
    deputies: tuple[Person, ...] = ()
    """They can sign for one of `people` who is away."""
    role: Role | None = None
    count: int = 1
    """How many of the people have to sign."""
    thread: Thread | None = None
    is_held: bool = False
    """It is the last signature, which is refused until the comments are resolved."""

    @property
    def everyone(self) -> tuple[Person, ...]:
        return self.people + self.deputies

    @property
    def is_obstacle(self) -> bool:
        return self.act in (Act.RESUBMIT, Act.MEND)


def find_waits(review: Review, candidates: Candidates | None = None) -> list[Wait]:
    return load_waits([signers.copy_with_signatures(review)], candidates)[review]


def load_waits(reviews: Collection[Review], candidates: Candidates | None = None) -> dict[Review, list[Wait]]:
    """Return the waits of each review: obstacles, then comments, then signatures. One that has ended has none.

    The number of queries doesn't depend on the number of reviews, if they come from `select_with_facts`.
    """
    waits: dict[Review, list[Wait]] = {review: [] for review in reviews}
    open_reviews = [review for review in reviews if review.is_open]
    if not open_reviews:
        return waits
    prefetch_related_objects(open_reviews, "sign_offs")
    candidates = candidates or signers.load_candidates(open_reviews)
    threads = Thread.objects.blocking().filter(revision__in=[review.revision_id for review in open_reviews])
    threads_by_revision = defaultdict(list)
    for thread in threads.with_last_comment():
        threads_by_revision[thread.revision_id].append(thread)
    for review in open_reviews:
        waits[review] = _list_waits(review, threads_by_revision[review.revision_id], candidates)
    return waits


def select_with_facts(reviews: QuerySet[Review]) -> QuerySet[Review]:
    """Load with each review what `load_waits` reads of it."""
    reviews = reviews.select_related(None).select_related("integration__in_force", "submitted_by")
    return reviews.defer(None).defer("integration__in_force__document", "integration__search_text")


def _list_waits(review: Review, threads: list[Thread], candidates: Candidates) -> list[Wait]:
    remaining = coverage.assess(review, signers.choose_signers(review, review.minimums, candidates))
    is_held = bool(threads) and len(remaining.seats) == 1
    waits = [_wait_for_comment(review, thread, candidates, is_holding=is_held) for thread in threads]
    missing = review.count_missing_signatures()
    for role, offers in signers.find_offers(review, candidates).items():
        people = tuple(person for person, offer in offers.items() if not offer.delegation)
        deputies = tuple(person for person, offer in offers.items() if offer.delegation)
        waits.append(Wait(Act.SIGN, people, deputies, role, missing[role], is_held=is_held))
    if any(wait.role == Role.AUTHOR and not wait.people for wait in waits):
        author = review.submitted_by
        waits.insert(0, Wait(Act.RESUBMIT, (author,) if candidates.may_act(author.pk, review) else ()))
    elif remaining.shortages or not all(wait.everyone for wait in waits):
        waits.insert(0, Wait(Act.MEND))
    return waits


def _wait_for_comment(review: Review, thread: Thread, candidates: Candidates, *, is_holding: bool) -> Wait:
    """A comment waits for its opener, and for the approvers unless the opener is there to resolve it.

    While signatures are still collected, an unanswered question first waits for the author.
    """
    approvers = candidates.list_approvers(review)
    if not candidates.may_act(thread.opened_by_id, review):
        return Wait(Act.RESOLVE, approvers, thread=thread)
    opener, author = candidates.people[thread.opened_by_id], review.submitted_by
    is_unanswered = opener != author and thread.last_by == opener.pk
    if is_unanswered and not is_holding and candidates.is_present(author.pk, review):
        return Wait(Act.ANSWER, (author,), thread=thread)
    if candidates.is_present(opener.pk, review):
        return Wait(Act.RESOLVE, (opener,), thread=thread)
    return Wait(Act.RESOLVE, tuple(dict.fromkeys((opener, *approvers))), thread=thread)


def can_sign_now(person: Person, waits: Iterable[Wait]) -> bool:
    """The last signer can resolve their own comments with the signature."""
    waits = list(waits)
    has_others_comments = any(wait.thread and wait.thread.opened_by_id != person.pk for wait in waits)
    signatures = [wait for wait in waits if wait.act == Act.SIGN and person in wait.everyone]
    return any(not (wait.is_held and has_others_comments) for wait in signatures)


def hide_absences(waits: Iterable[Wait], reader: Person) -> list[Wait]:
    """An external reader isn't told who stands in for someone."""
    if not reader.is_restricted:
        return list(waits)
    return [replace(wait, deputies=(reader,) if reader in wait.deputies else ()) for wait in waits]


@dataclass(frozen=True, slots=True)
class OwnWaits:
    """What the open reviews wait for from one person."""

    to_sign: QuerySet[Review]
    """The oldest first, each with the `role` to sign."""
    comments: dict[Review, list[Wait]]


def select_to_sign(person: Person) -> QuerySet[Review]:
    return load_own_waits(person, may_approve=False).to_sign


def load_own_waits(person: Person, *, may_approve: bool, has_comments: bool = True) -> OwnWaits:
    """Every page asks this for its badge. So SQL finds who may sign, and waits are only loaded where comments block.

    `may_approve` adds the comments that have passed to the approvers. `has_comments` is false if the caller knows
    that no comment blocks a review.
    """
    to_sign = Review.objects.waiting_for(person)
    if not has_comments:
        return OwnWaits(to_sign, {})
    threads = Thread.objects.blocking().filter(revision=OuterRef("revision"))
    is_involved = Q(submitted_by=person) | Q(pk__in=to_sign.order_by().values("pk"))
    concerns_person = Q(opened_by=person)
    if may_approve:
        is_surely_present = filter_acting("opened_by") & Q(opened_by__is_external=False, opened_by__is_machine=False)
        concerns_person |= ~is_surely_present | Q(opened_by__in=Delegation.objects.select_away())
    reviews = Review.objects.open().filter(Exists(threads), is_involved | Exists(threads.filter(concerns_person)))
    held_ids, comments = [], {}
    for review, waits in load_waits(list(select_with_facts(reviews).order_by("submitted_at", "id"))).items():
        if not can_sign_now(person, waits):
            held_ids.append(review.pk)
        if own_comments := [wait for wait in waits if wait.thread and person in wait.people]:
            comments[review] = own_comments
    return OwnWaits(to_sign.exclude(pk__in=held_ids), comments)
