"""Invites several people at once, and adds their new teams to the catalog."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from django.db import transaction

from registry.accounts import invitations, people
from registry.catalog import entries
from registry.models import Person, Team, locks
from registry.support.errors import DomainError


@dataclass(frozen=True, slots=True, kw_only=True)
class Invitee:
    name: str
    email: str
    access: people.Access
    new_teams: Mapping[str, str]
    """The names of the teams to add, by their slugs."""
    platform_team: str = ""
    """The slug of a team that becomes a platform team."""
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
def invite_all(invitees: Sequence[Invitee], *, by: Person) -> list[Person]:
    """Invite everyone, or no one. Return the new accounts, which excludes those that were reactivated."""
    # A team is locked before its people, as in its own form.
    for team in Team.objects.filter(slug__in=[invitee.platform_team for invitee in invitees]).order_by("pk"):
        locks.lock_team(team.pk)
    # People are locked before the audit log. The administrator's lock also makes a second click wait for the first.
    locks.lock_people([by.pk, *(invitee.holder.pk for invitee in invitees if invitee.holder)])
    new_accounts = []
    for position, invitee in enumerate(invitees):
        try:
            _save_teams(invitee, by)
            if new_account := _invite(invitee, by):
                new_accounts.append(new_account)
        except DomainError as refusal:
            raise InviteeError(position, refusal) from refusal
    return new_accounts


def _save_teams(invitee: Invitee, by: Person) -> None:
    for slug, name in invitee.new_teams.items():
        if not Team.objects.filter(slug=slug).exists():
            entries.save_team(slug=slug, name=name, is_platform=slug == invitee.platform_team, by=by)
    if team := Team.objects.filter(slug=invitee.platform_team, is_platform=False).first():
        team_fields = {name: getattr(team, name) for name in ("slug", "name", "contact", "is_privacy", "is_security")}
        entries.save_team(**team_fields, is_platform=True, by=by)


def _invite(invitee: Invitee, by: Person) -> Person | None:
    """Return the account if it is new."""
    if invitee.holder and invitee.reactivates_holder:
        invitations.invite_back(invitee.holder, invitee.access, by=by)
        return None
    if invitee.holder is None and Person.objects.filter(email__iexact=invitee.email, is_machine=False).exists():
        raise DomainError(f"{invitee.email} has just been invited.", "Send the form again for the others.")
    username = invitations.choose_username(invitee.email)
    return people.invite(username=username, name=invitee.name, email=invitee.email, access=invitee.access, by=by)
