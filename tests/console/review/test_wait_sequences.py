"""Seeded sequences of comments, signatures, absences, leavers and changes of lead.

The judge is what really happens when people do what their inboxes say. It knows nothing of how waits are worked out.
"""

from contextlib import contextmanager, suppress
from random import Random

import pytest
from django.db import transaction
from django.utils import timezone

from registry.access import permissions, scoping
from registry.accounts import people
from registry.inbox.tasks import load_tasks
from registry.models import Delegation, Membership, Person, Review, Team, Thread
from registry.review import reviews, threads
from registry.signing import obstacles
from registry.support.errors import DomainError
from tests import sample_data
from tests.console.browsing import sign_in
from tests.console.document.blocks import parse, read_text
from tests.console.review.rounds import REVIEW
from tests.registry.review.delegating import delegate

TEAMS = ("checkout", "payments", "platform")


class Steps:
    """Things that happen to a review. A step that the registry refuses changes nothing."""

    def __init__(self, review, ada, random):
        self.review, self.ada, self.random = review, ada, random

    def deal(self):
        """Return each kind of step at least once."""
        steps = [*[self.sign] * 3, *[self.go_away, self.lose_access] * 2, self.comment, self.reply, self.change_lead]
        return [self.comment, *self.random.sample([*steps, self.resolve], 11)]

    def take(self, step):
        """Find someone who can take it. Those who have commented come first, because their going matters most."""
        openers = set(Thread.objects.values_list("opened_by", flat=True))
        candidates = [person for person in list_active() if person != self.ada]
        self.random.shuffle(candidates)
        if step in (self.go_away, self.lose_access):
            candidates.sort(key=lambda person: person.pk not in openers)
        for person in candidates:
            with suppress(DomainError), transaction.atomic():
                if sees_review(person) and (outcome := step(person)):
                    return f"{person.username} {outcome}"
        return "nothing happens"

    def sign(self, person):
        return sign_first_role(self.review, person, may_approve=False) and "signs"

    def comment(self, person):
        threads.open_thread(self.review.revision, path="sla", text="Why?", by=person)
        return "comments"

    def reply(self, person):
        if thread := Thread.objects.order_by("pk").first():
            return threads.reply(thread, text="Because.", by=person) and "replies"
        return None

    def resolve(self, person):
        if thread := Thread.objects.filter(resolved_at=None).first():
            return threads.resolve(thread, by=person) and "resolves"
        return None

    def go_away(self, person):
        if deputies := list(permissions.select_deputies(person).order_by("username")):
            deputy = self.random.choice(deputies)
            return delegate(person, deputy) and f"goes away, and delegates to {deputy.username}"
        return None

    def lose_access(self, person):
        way = self.random.choice(["leaves", "becomes an auditor", "leaves the teams", "becomes an outsider"])
        if way == "leaves":
            people.set_active(person, is_active=False, by=self.ada)
        elif way == "becomes an auditor":
            person.groups.add(sample_data.get_group("auditors"))
        else:
            person.memberships.all().delete()
            Person.objects.filter(pk=person.pk).update(is_external=way == "becomes an outsider")
        return way

    def change_lead(self, person):
        team = Team.objects.get(slug=self.random.choice(TEAMS[:2]))
        Membership.objects.filter(team=team).update(is_lead=False)
        Membership.objects.update_or_create(team=team, person=person, defaults={"is_lead": True})
        return f"now leads {team.slug}"


def list_active():
    return list(Person.objects.filter(is_active=True).order_by("username"))


def sees_review(person):
    with scoping.Scope().activate():
        scoping.admit(person)
        return Review.objects.exists()


def read_inbox(person):
    with scoping.Scope().activate():
        scoping.admit(person)
        return [task for task in load_tasks(person) if task.url.startswith(REVIEW)]


@contextmanager
def roll_back():
    with transaction.atomic():
        yield
        transaction.set_rollback(True)


def sign_first_role(review, person, *, may_approve=True):
    """Try each role, and return whether one was signed."""
    for role in review.minimums:
        with suppress(DomainError), transaction.atomic():
            arguments = {"password": person.username, "seen_hash": review.content_hash, "resolve_own": may_approve}
            reviews.sign(review, role=role, by=person, **arguments)
            if may_approve or Review.objects.open().exists():
                return True
            transaction.set_rollback(True)
    return False


def do_task(review, person, task):
    """Do what the task's button says, and return whether the registry accepted it."""
    if task.action == "Sign":
        return sign_first_role(review, person)
    thread = Thread.objects.get(pk=task.url.rpartition("-")[2])
    with suppress(DomainError):
        if task.action == "Resolve" or thread.opened_by == person:
            return thread.is_resolved or bool(threads.resolve(thread, by=person))
        return bool(threads.reply(thread, text="Because.", by=person))
    return False


def add_missing_people():
    """What an administrator does about *Mend*."""
    for team in Team.objects.filter(slug__in=TEAMS):
        lead = sample_data.create_person(f"new-{team.slug}", f"New {team.slug}")
        Membership.objects.create(team=team, person=lead, is_lead=True)
    sample_data.create_person("new-approver", "New Approver", group="approvers")


def follow_inboxes(review, ada):
    """Let everybody who isn't away do their tasks. Return the faults."""
    away = Delegation.objects.in_force(timezone.now()).values("holder")
    is_mended = False
    while Review.objects.open().exists():
        has_moved = False
        for person in Person.objects.filter(is_active=True).exclude(pk__in=away).order_by("username"):
            for task in read_inbox(person):
                if task.action != "Mend" and Review.objects.open().exists():
                    if not do_task(review, person, task):
                        return [f"{task.action} is refused to {person.username}"]
                    has_moved = True
        if has_moved:
            continue
        obstacles.check(review.pk)
        mending = [task.text for task in read_inbox(ada) if task.action == "Mend"]
        if mending and "submit it again" in mending[0]:
            reviews.withdraw(review, by=ada, reason="Its author has left.")
        elif mending and not is_mended:
            add_missing_people()
            is_mended = True
        elif not return_from_absence(review):
            return ["it is in the inbox of nobody who can move it on"]
    return []


def can_resolve(person, thread):
    with roll_back(), scoping.Scope().activate(), suppress(DomainError):
        scoping.admit(person)
        return bool(threads.resolve(thread, by=person))
    return False


def return_from_absence(review):
    """A review may have to wait for someone who is away: for a signature, or for a comment that nobody else can end."""
    absences = Delegation.objects.in_force(timezone.now())
    present = Person.objects.filter(is_active=True).exclude(pk__in=absences.values("holder"))
    open_threads = Thread.objects.filter(revision=review.revision, resolved_at=None)
    is_resolvable = any(can_resolve(person, thread) for person in present for thread in open_threads)
    actions = {"Sign"} if is_resolvable else {"Sign", "Resolve"}
    for delegation in absences:
        if any(task.action in actions for task in read_inbox(delegation.holder)):
            return Delegation.objects.filter(pk=delegation.pk).delete()
    return False


def compare_pages(review, ada):
    """The pages have to name exactly those who have a task that can end a wait."""
    tasks = {person.name: {task.action for task in read_inbox(person)} for person in list_active()}
    must_name = {name for name, actions in tasks.items() if actions & {"Sign", "Resolve"}}
    may_name = {name for name, actions in tasks.items() if actions - {"Mend"}}
    browser = sign_in(ada)
    listed = read_text(parse(browser.get("/reviews/").content).select_one("[data-label='Waits for']"))
    named = {name for name in tasks if name in listed.partition("Then ")[0]}
    if not must_name <= named <= may_name:
        yield f"Open reviews says “{listed}”, but the inboxes of {sorted(must_name)} have it"
    answer = read_text(parse(browser.get(REVIEW).content).select_one(".review-awaited"))
    first_named = {person.name for person in Person.objects.all() if person.name in answer.partition("and then")[0]}
    is_stuck = "Mend" in tasks[ada.name]
    if not first_named <= may_name or not (first_named or is_stuck or "an approver" in answer):
        yield f"the review says “{answer}”, but the inboxes of {sorted(must_name)} have it"
    if is_stuck != ("an administrator" in answer or "submit it again" in answer):
        yield f"the review says “{answer}”, but the administrator's inbox has {tasks[ada.name]}"
    if f"{timezone.localtime(review.due_at):%-d %b %Y}" not in answer:
        yield "the review doesn't say until when"


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("seed", range(1, 4))
def test_doing_what_the_inboxes_say_approves_the_review(review, ada, zoe, mia, empty_cache, seed):
    sample_data.create_person("abe", "Abe Adler", group="approvers")
    steps = Steps(review, ada, Random(seed))
    history, faults = [], []
    for step in steps.deal():
        history.append(steps.take(step))
        obstacles.check(review.pk)
        step_faults = list(compare_pages(review, ada))
        with roll_back():
            step_faults += follow_inboxes(review, ada)
        faults += [f"After step {len(history)}, {fault}" for fault in step_faults]
    assert not faults, "\n".join([*(f"{number}. {step}" for number, step in enumerate(history, 1)), *faults])
