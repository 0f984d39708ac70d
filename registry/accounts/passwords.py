"""Checks, changes and resets passwords."""

import ipaddress

from django.conf import settings
from django.contrib import auth
from django.contrib.auth.password_validation import validate_password
from django.core.exceptions import ValidationError
from django.db import transaction
from django.db.models import Q

from registry.access import permissions
from registry.accounts import attempts, links, mails, people, sessions
from registry.accounts.attempts import Limit
from registry.audit import events
from registry.design.record.findings import Problem
from registry.models import Person, locks
from registry.support import origin
from registry.support.errors import Conflict, Invalid, NotAllowed

MAX_TRIES = 5
"""Wrong passwords of a user who is signed in."""
MAX_SIGN_INS = 10
"""Wrong passwords for one name from one address. Lower than the others, so that one stranger can't lock a user out."""
MAX_SIGN_INS_PER_NAME = 30
MAX_SIGN_INS_PER_ADDRESS = 50
MAX_RESETS_PER_MAILBOX = 3
MAX_RESETS_PER_ADDRESS = 20


class WrongPassword(NotAllowed):
    """A signed-in user has entered a password that isn't theirs."""


def require_local_sign_in() -> None:
    if settings.OIDC_ONLY:
        raise NotAllowed("This registry only allows single sign-on.", f"Continue with {settings.OIDC_NAME}.")


def authenticate(name: str, password: str) -> Person:
    """Return the user with this username or e-mail address, in any letter case, and this password.

    All spellings of an account share its limits. Unknown names are counted and answered like known ones.
    """
    require_local_sign_in()
    account = _find_account(name)
    target = _identify_password(account) if account else name.upper()
    pair_limit = Limit(f"sign-in:{target}:{_get_client_network()}", MAX_SIGN_INS)
    wider_limits = (get_address_limit(), Limit(f"name:{target}", MAX_SIGN_INS_PER_NAME))
    for limit in (pair_limit, *wider_limits):
        limit.count_attempt()
    # For an unknown name this only takes the time of a real check.
    person = auth.authenticate(username=account.username if account else name, password=password)
    if person is None:
        attempts.record_failure(account, "password")
        raise NotAllowed(
            "Wrong username or password.",
            "The password is case-sensitive. If accounts share your address, use your username.",
        )
    pair_limit.reset()
    for limit in wider_limits:
        limit.refund_attempt()
    return person


def get_address_limit() -> Limit:
    """Return the limit for all failed sign-ins from the address of this request."""
    return Limit(
        f"address:{_get_client_network()}", MAX_SIGN_INS_PER_ADDRESS, "Too many failed sign-ins from your network."
    )


def confirm(by: Person, password: str) -> Person:
    """Check the password of a signed-in user again, and return the user as stored now."""
    limit = Limit(f"sign:{_identify_password(by)}", MAX_TRIES)
    limit.count_attempt()
    person = Person.objects.filter(pk=by.pk, is_active=True).first()
    if person is None or not person.check_password(password):
        raise WrongPassword("Wrong password.", "Enter the password you sign in with.")
    limit.reset()
    return person


@transaction.atomic
def change(new_password: str, *, by: Person) -> Person:
    """Change the password of a user who has just entered the current one. This ends all their sessions."""
    person = locks.lock_people([by.pk])[by.pk]
    _replace(person, new_password)
    events.record("person.password_changed", by=person, subject=f"person/{person}")
    mails.send_change_notice(person, "The password was changed")
    return person


@transaction.atomic
def request_reset(email: str) -> None:
    """Send a link to the users with this address. The caller can't tell whether there are any."""
    require_local_sign_in()
    Limit(f"reset-from:{_get_client_network()}", MAX_RESETS_PER_ADDRESS, "Too many requests.").count_attempt()
    Limit(f"reset:{email.upper()}", MAX_RESETS_PER_MAILBOX, "Too many requests.").count_attempt()
    for person in Person.objects.filter(email__iexact=email, is_active=True):
        # A password would let users of single sign-on in after their provider has blocked them.
        if person.has_usable_password():
            events.record("person.reset_requested", by=None, subject=f"person/{person}")
            mails.send_reset_link(person)


@transaction.atomic
def reset(token: str, new_password: str) -> Person:
    """Set the password with the link from an e-mail. Second factors stay in place."""
    require_local_sign_in()
    person = links.RESET.find_owner(token, lock=True)
    _replace(person, new_password)
    events.record("person.password_reset", by=person, subject=f"person/{person}")
    mails.send_change_notice(person, "The password was reset")
    return person


@transaction.atomic
def accept_invitation(token: str, new_password: str) -> Person:
    require_local_sign_in()
    person = links.INVITATION.find_owner(token, lock=True)
    if people.returns_only_with_group(person):
        raise NotAllowed("This account only allows single sign-on.", f"Continue with {settings.OIDC_NAME}.")
    _replace(person, new_password)
    events.record("person.invitation_accepted", by=person, subject=f"person/{person}")
    return person


@transaction.atomic
def set_temporary(person: Person, password: str, *, by: Person) -> None:
    permissions.require_superuser(by)
    person = people.lock_other_person(person, by=by)
    if person.is_machine:
        raise Conflict("A machine account has no password.", "Issue a token for it.")
    _replace(person, password)
    record_password_set(person, by=by)


@transaction.atomic
def record_password_set(person: Person, *, by: Person | None) -> None:
    """Record that an administrator or operator has set a password. Its user has to replace it."""
    Person.objects.filter(pk=person.pk).update(must_change_password=person.has_usable_password())
    sessions.end_all(person)
    events.record("person.password_set", by=by, subject=f"person/{person}")
    mails.send_change_notice(person, "An administrator has set a new password")


def _find_account(name: str) -> Person | None:
    """Return the account that a name stands for. Accounts can share an address, and older ones can differ only in the
    letter case of their usernames. Then only the exact username counts.
    """
    if not name:
        return None
    accounts = list(Person.objects.filter(Q(username__iexact=name) | Q(email__iexact=name)))
    usable_accounts = [account for account in accounts if account.is_active and account.has_usable_password()]
    candidates = usable_accounts or accounts
    exact_matches = [account for account in candidates if account.username == name]
    username_matches = [account for account in candidates if account.username.upper() == name.upper()]
    matches = exact_matches or username_matches or candidates
    return matches[0] if len(matches) == 1 else None


def _replace(person: Person, password: str) -> None:
    try:
        validate_password(password, person)
    except ValidationError as error:
        raise Invalid([Problem("new_password", " ".join(error.messages).removesuffix("."))]) from None
    if person.has_usable_password() and person.check_password(password):
        raise Invalid([Problem("new_password", "this is your current password", "Choose a different one.")])
    person.set_password(password)
    person.must_change_password = False
    person.save(update_fields=("password", "must_change_password"))
    sessions.end_all(person)


def _identify_password(person: Person) -> str:
    """Return the key for counting guesses. It changes with the password, so a new password lifts the lockouts."""
    return f"{person.pk}:{person.get_session_auth_hash()}"


def _get_client_network() -> str:
    """Return the address of this request. With IPv6, one client has a whole /64 network."""
    ip = origin.current.get().ip
    if ":" not in ip:
        return ip
    return str(ipaddress.IPv6Address(ip).ipv4_mapped or ipaddress.ip_network((ip, 64), strict=False))
