"""A person's page: all that they may do, hold and have under way. Administrators change it, and auditors read it."""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from django.contrib import messages
from django.db.models import Exists, OuterRef, Q
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect

from console import logged_events
from console.accounts import people_forms
from console.accounts.endings import ENDINGS, Ending
from console.accounts.people import describe_invitation, select_with_sign_in_methods
from console.current_user import get_user
from console.forms import edit_pages
from console.forms.form_pages import FormData
from console.requests import PageRequest
from registry.access import permissions
from registry.accounts import holdings, people
from registry.audit import person_history
from registry.models import Event, Membership, Person, Review, filter_acting
from registry.operations import delivery_problems
from registry.signing import waits
from registry.support.shortening import shorten

MAX_ROWS = 20
RECENT_CHANGES = 8
ROUTINE_KINDS = ("person.signed_in", "person.sign_in_failed", "person.mail_chosen")


@dataclass(frozen=True, slots=True)
class Group:
    """One kind of thing that a person holds, such as their roles. `rows` is keyed by primary key."""

    kind: holdings.Kind
    rows: dict[int, holdings.Holding]
    ending: Ending | None
    """What its buttons do. None if the reader may not end these."""


def show(request: PageRequest, key: int) -> HttpResponse:
    by = get_user(request)
    permissions.require_people_reader(by)
    person = get_object_or_404(select_with_sign_in_methods(), pk=key)
    is_invited = person.email and not (person.is_machine or person.is_superuser or people.is_set_up(person))

    def submit(cleaned: FormData) -> HttpResponse:
        people.change_access(person, people_forms.parse_access(cleaned), by=by)
        if is_invited:
            people.change_profile(person, name=cleaned["name"], email=cleaned["email"], by=by)
            if person.is_active and cleaned["email"] != person.email:
                messages.success(request, describe_invitation(cleaned["email"]))
        messages.success(request, f"The access rights of {cleaned.get('name', person.name)} are saved.")
        return redirect("person", key)

    form_class = people_forms.InvitedPersonForm if is_invited else people_forms.AccessForm
    return edit_pages.handle(
        request,
        "console/accounts/person.html",
        form_class,
        submit,
        partial(_build_context, person, by),
        row=person,
        build_initial=people_forms.build_initial,
        lock=lambda _: people.lock_person(person, by=by),
    )


def _build_context(person: Person, by: Person) -> dict[str, Any]:
    may_manage = permissions.may_manage_people(by)
    load_groups = partial(_load_groups, person, by if may_manage else None)
    changes = Event.objects.filter(person_history.filter_about(person)).exclude(kind__in=ROUTINE_KINDS)
    context = {
        "person": person,
        "may_manage": may_manage,
        "is_superuser": permissions.is_superuser(by),
        "is_auditor": not permissions.may_change(person),
        "rights": load_groups(holdings.RIGHTS),
        "possessions": load_groups(holdings.POSSESSIONS),
        "reviews": _list_waiting_reviews(person),
        "work": load_groups(holdings.WORK),
        "changes": logged_events.describe(changes[:RECENT_CHANGES]),
    }
    if may_manage:
        context |= _describe_warnings(person)
    return context


def _list_waiting_reviews(person: Person) -> list[tuple[Review, bool, bool]]:
    """Return the reviews that wait for the person, each with whether a comment does, and whether only they can sign."""
    with_comments = waits.load_own_waits(person, may_approve=permissions.may_release(person)).comments
    is_waiting = Q(pk__in=Review.objects.waiting_for(person).values("pk"))
    is_waiting |= Q(pk__in=[review.pk for review in with_comments])
    reviews = waits.select_with_facts(Review.objects.filter(is_waiting)).order_by("submitted_at", "id")
    rows = []
    for review, review_waits in waits.load_waits(shorten(reviews, MAX_ROWS, "reviews")).items():
        if own_waits := [wait for wait in review_waits if person in wait.everyone]:
            is_only_signer = any(wait.role and wait.people == (person,) for wait in own_waits)
            rows.append((review, any(wait.thread for wait in own_waits), is_only_signer))
    return rows


def _load_groups(person: Person, administrator: Person | None, kinds: Iterable[holdings.Kind]) -> dict[str, Group]:
    """Return the person's holdings of these kinds. `administrator` is the reader, or None if they may only read."""
    groups = {}
    for kind in kinds:
        rows = shorten(kind.select_for(person), MAX_ROWS, "entries")
        if not rows:
            continue
        described = {row.pk: kind.describe(row) for row in rows}
        if administrator is None and kind is holdings.WEBHOOKS:
            described = {key: replace(holding, page="") for key, holding in described.items()}
        groups[kind.key] = Group(kind, described, _find_ending(kind, rows, administrator))
    return groups


def _find_ending(kind: holdings.Kind, rows: list[Any], administrator: Person | None) -> Ending | None:
    ending = ENDINGS.get(kind)
    if ending is None or administrator is None:
        return None
    if kind is holdings.ROLES and rows[0].person_id == administrator.pk:
        return None
    if ending.is_allowed and not all(ending.is_allowed(administrator, row) for row in rows):
        return None
    return ending


def _describe_warnings(person: Person) -> dict[str, Any]:
    """Return what their page warns of: an e-mail that was refused, and what depends on them."""
    others = Person.objects.filter(is_active=True).exclude(pk=person.pk)
    other_leads = Membership.objects.filter(filter_acting("person"), team=OuterRef("team"), is_lead=True)
    led = person.memberships.filter(is_lead=True).annotate(has_other_lead=Exists(other_leads.exclude(person=person)))
    return {
        "led": led.select_related("team").order_by("has_other_lead", "team__name"),
        # The roles that no other active person has.
        "last_in": person.groups.exclude(Exists(others.filter(groups=OuterRef("pk")))),
        "has_late_mail": delivery_problems.has_late_mail(person),
        "refused_mail": delivery_problems.find_refused_mail(person),
    }
