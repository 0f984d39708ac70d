"""Invites people who are only known by their address, and those who come back."""

import re
from itertools import chain, count

from django.db import transaction

from registry.accounts import delegations, grants, holdings, people, recovery
from registry.models import Person
from registry.support.errors import Conflict

MAX_STEM_LENGTH = 140


def choose_username(email: str) -> str:
    """Return the part before the @, with a number if it is taken."""
    stem = re.sub(r"[^\w.+-]", "", email.rpartition("@")[0])[:MAX_STEM_LENGTH] or "user"
    candidates = chain([stem], (f"{stem}{number}" for number in count(2)))
    return next(name for name in candidates if not Person.objects.filter(username__iexact=name).exists())


@transaction.atomic
def invite_back(person: Person, access: people.Access, *, by: Person) -> None:
    """Reactivate an account with only this access. Its old rights, tokens and ways to sign in don't return."""
    person = people.lock_other_person(person, by=by)
    if person.is_active:
        raise Conflict(f"{person.name} is active again.", "Change their access on their page.")
    grants.change(person, grants.Grants(is_superuser=False, is_staff=False, codenames=frozenset()), by=by)
    people.change_access(person, people.Access(is_external=access.is_external), by=by)
    for kind in (holdings.GIVEN_DELEGATIONS, holdings.HELD_DELEGATIONS):
        for delegation in kind.select_for(person):
            delegations.end_delegation(delegation, by=by)
    people.set_active(person, is_active=True, by=by)
    recovery.invite_again(person, revokes_tokens=True, by=by)
    people.change_access(person, access, by=by)
