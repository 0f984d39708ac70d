"""Invites people who are only known by their address, and those who come back."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import chain, count

from django.db import transaction

from registry.models import Person, Team
from registry.services import locks
from registry.services.accounts import delegations, grants, holdings, people, recovery
from registry.services.catalog import entries
from registry.support.errors import Conflict, DomainError

MAX_STEM_LENGTH = 140


@dataclass(frozen=True, slots=True, kw_only=True)
class Invitee:
    name: str
    email: str
    access: people.Access
    new_teams: Mapping[str, str]
    """The names of the teams to add, by their slugs."""
    holder: Person | None
    """The account that had this address when the administrator looked."""
    reactivates_holder: bool


class InviteeError(DomainError):
    """The invitee at this position was refused, so no one is invited."""

    def __init__(self, position: int, refusal: DomainError) -> None:
        super().__init__(refusal.message, refusal.fix)
        self.position = position
        self.refusal = refusal


@transaction.atomic
def invite_all(invitees: Sequence[Invitee], *, by: Person) -> None:
    """Invite everyone, or no one."""
    # People are locked before the audit log. The administrator's lock also makes a second click wait for the first.
    locks.lock_people([by.pk, *(invitee.holder.pk for invitee in invitees if invitee.holder)])
    for position, invitee in enumerate(invitees):
        try:
            _invite(invitee, by)
        except DomainError as refusal:
            raise InviteeError(position, refusal) from refusal


def _invite(invitee: Invitee, by: Person) -> None:
    for slug, name in invitee.new_teams.items():
        if not Team.objects.filter(slug=slug).exists():
            entries.save_team(slug=slug, name=name, by=by)
    if invitee.holder and invitee.reactivates_holder:
        invite_back(invitee.holder, invitee.access, by=by)
    elif invitee.holder is None and Person.objects.filter(email__iexact=invitee.email, is_machine=False).exists():
        raise DomainError(f"{invitee.email} has just been invited.", "Send the form again for the others.")
    else:
        username = choose_username(invitee.email)
        people.invite(username=username, name=invitee.name, email=invitee.email, access=invitee.access, by=by)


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
