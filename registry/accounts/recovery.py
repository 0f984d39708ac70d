"""Lets someone in again, and decides what becomes of their tokens."""

from collections.abc import Collection

from django.conf import settings
from django.db import transaction

from registry.accounts import mails, people, tokens
from registry.audit import events
from registry.models import Person, Token
from registry.support.errors import Conflict


@transaction.atomic
def invite_again(person: Person, *, revokes_tokens: bool, by: Person) -> None:
    """Remove all the user's ways to sign in, and send a new invitation. The administrator never sees its link."""
    person = people.lock_other_person(person, by=by)
    people.require_reachable(person.email)
    if not person.is_active:
        raise Conflict("This account is deactivated.", "Reactivate it first.")
    people.remove_credentials(person)
    if revokes_tokens:
        _revoke_tokens(person, by=by)
    events.record("person.invited_again", by=by, subject=f"person/{person}", data={"email": person.email})
    mails.send_invitation(person, by=by)


def can_be_invited(person: Person) -> bool:
    return bool(person.is_active and person.email and settings.PUBLIC_URL)


@transaction.atomic
def lock_out_lost_device(person: Person, *, by: Person) -> None:
    """End everything that a device may hold, even if no invitation can be sent."""
    person = people.lock_other_person(person, by=by)
    people.remove_credentials(person)
    _revoke_tokens(person, by=by)
    invitation = {}
    if can_be_invited(person):
        action = "has locked out your lost device. Your sessions, password and personal tokens no longer work"
        mails.send_invitation(person, by=by, action=action)
        invitation = {"email": person.email}
    events.record("person.device_lost", by=by, subject=f"person/{person}", data=invitation)


@transaction.atomic
def reactivate(person: Person, *, kept_tokens: Collection[int], by: Person) -> None:
    """Only the tokens with these IDs work again."""
    person = people.lock_other_person(person, by=by)
    if not person.is_active:
        _revoke_tokens(person, kept_tokens, by=by)
        people.set_active(person, is_active=True, by=by)


def _revoke_tokens(person: Person, kept_tokens: Collection[int] = (), *, by: Person) -> None:
    valid_tokens = person.tokens.filter(Token.is_valid_now()).exclude(pk__in=kept_tokens)
    for token in valid_tokens.select_for_update(no_key=True):
        tokens.revoke(token, by=by)
