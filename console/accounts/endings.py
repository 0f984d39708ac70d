"""The buttons on a person's page with which an administrator removes a role or ends anything else listed there."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from django.contrib import messages
from django.db import transaction
from django.http import HttpResponse
from django.shortcuts import redirect
from django.views.decorators.http import require_POST

from console.accounts.recovery import find_managed_person
from console.current_user import get_user
from console.forms.action_forms import ActionForm, NumberField, TextField
from console.requests import PageRequest
from registry.access import permissions
from registry.accounts import delegations, grants, holdings, people, tokens
from registry.dead_letters.redrives import jobs
from registry.models import Membership, Person
from registry.notifications import webhooks
from registry.releases import schedules
from registry.reorganising import requests
from registry.review import reviews

REASON = "An administrator ended it on its person's page."


@dataclass(frozen=True, slots=True)
class Ending:
    """How one kind of holding is ended: the button's `verb`, the word for its `outcome`, and the service."""

    verb: str
    outcome: str
    carry_out: Callable[..., object]
    """Takes the row and `by`."""
    warning: str = ""
    """For what can't be undone. The page then asks once more."""
    is_allowed: Callable[[Person, Any], bool] | None = None
    """A further permission check, for actions that need more than being an administrator."""


class EndForm(ActionForm):
    kind = TextField()
    key = NumberField(default=0)


@transaction.atomic
def _remove_role(link: Any, *, by: Person) -> None:
    access = people.get_access(people.lock_person(link.person, by=by))
    people.change_access(link.person, replace(access, roles=access.roles - {link.group.name}), by=by)


@transaction.atomic
def _remove_from_team(membership: Membership, *, by: Person) -> None:
    access, slugs = people.get_access(people.lock_person(membership.person, by=by)), {membership.team.slug}
    remaining = replace(access, teams=access.teams - slugs, leads=access.leads - slugs)
    people.change_access(membership.person, remaining, by=by)


@transaction.atomic
def _remove_grant(person: Person, codename: str = "", *, by: Person, **flags: bool) -> None:
    granted = grants.load(people.lock_person(person, by=by))
    grants.change(person, replace(granted, codenames=granted.codenames - {codename}, **flags), by=by)


def _remove_permission(link: Any, *, by: Person) -> None:
    _remove_grant(link.person, link.permission.codename, by=by)


_REVOKE = Ending("Revoke", "Revoked", tokens.revoke, "Whatever uses this token is refused from then on.")
_END_DELEGATION = Ending("End", "Ended", delegations.end_delegation)
_ONLY_SUPERUSERS = "Only a superuser can grant this right again."
ENDINGS = {
    holdings.ROLES: Ending("Remove", "Removed", _remove_role),
    holdings.TEAMS: Ending("Remove", "Removed", _remove_from_team),
    holdings.SUPERUSER: Ending("Remove", "Removed", partial(_remove_grant, is_superuser=False), _ONLY_SUPERUSERS),
    holdings.STAFF: Ending("Remove", "Removed", partial(_remove_grant, is_staff=False)),
    holdings.PERMISSIONS: Ending("Remove", "Removed", _remove_permission, _ONLY_SUPERUSERS),
    holdings.TOKENS: _REVOKE,
    holdings.ISSUED_TOKENS: _REVOKE,
    holdings.MACHINE_TOKENS: _REVOKE,
    holdings.MACHINES: Ending(
        "Deactivate", "Deactivated", partial(people.set_active, is_active=False), "Its tokens stop working."
    ),
    holdings.GIVEN_DELEGATIONS: _END_DELEGATION,
    holdings.HELD_DELEGATIONS: _END_DELEGATION,
    holdings.WEBHOOKS: Ending("Delete", "Deleted", webhooks.delete, "Its waiting deliveries are deleted too."),
    holdings.REORGANISATIONS: Ending("Decline", "Declined", requests.decline),
    holdings.REVIEWS: Ending(
        "Withdraw",
        "Withdrawn",
        partial(reviews.withdraw, reason=REASON),
        "Its signatures become void.",
        permissions.may_withdraw,
    ),
    holdings.REDRIVES: Ending(
        "Cancel",
        "Cancelled",
        partial(jobs.cancel, reason=REASON),
        "Its unsent messages return to the open dead letters.",
        permissions.may_cancel_redrive,
    ),
    holdings.SCHEDULES: Ending(
        "Cancel",
        "Cancelled",
        partial(schedules.cancel, note=REASON),
        "The live settings don't change.",
        permissions.may_cancel_schedule,
    ),
}
"""Overrides and rollouts end on their own pages, which show what is served then. A hand-over moves the rest."""


@require_POST
def end(request: PageRequest, key: int) -> HttpResponse:
    person, typed = find_managed_person(request, key), EndForm.read(request)
    kind = next((kind for kind in ENDINGS if kind.key == typed["kind"]), None)
    row = kind.select_for(person).filter(pk=typed["key"]).first() if kind else None
    if kind is None or row is None:
        messages.info(request, f"{person.name} no longer has that.")
    else:
        name = kind.describe(row).name
        ENDINGS[kind].carry_out(row, by=get_user(request))
        messages.success(request, f"{ENDINGS[kind].outcome}: {name}.")
    return redirect("person", key)
