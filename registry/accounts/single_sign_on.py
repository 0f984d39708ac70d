"""Turns what an OpenID Connect provider says about a user into an account, its access, and proof for a signature.

`notes` collects hints for administrators, which `provider_answers.record` stores. A link with `needs_group` belongs to
an account that was created without an invitation: it only works while the person is in a group of OIDC_GROUPS.
"""

from collections.abc import Iterable
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any

from allauth.socialaccount.models import SocialAccount
from django.conf import settings
from django.contrib.auth.hashers import UNUSABLE_PASSWORD_PREFIX
from django.db import transaction
from django.db.models import Q
from django.utils import timezone

from registry.access import scoping
from registry.accounts import links, mails, people, provider_answers
from registry.accounts.identities import Identity
from registry.accounts.people import ADMINISTRATORS, Access
from registry.audit import events, person_changes
from registry.models import FormerIdentity, Person, locks
from registry.support.errors import Conflict, Invalid, NotAllowed
from registry.support.validation import is_storable

MAX_CLOCK_DIFFERENCE = timedelta(seconds=10)
MAX_PROOF_AGE = timedelta(minutes=5)


def signs_with_second_factor() -> bool:
    """Whether the provider can't confirm a new sign-in, so that its users sign with a passkey or a code."""
    return bool(settings.OIDC_ISSUER) and settings.OIDC_SIGN_WITH == "second_factor"


def find_owner(identity: Identity) -> Person | None:
    return Person.objects.filter(pk__in=SocialAccount.objects.filter(**identity.key).values("user")).first()


def authenticate(identity: Identity) -> Person:
    """Return the user with their access updated. Members of a mapped group get an account at their first sign-in."""
    with provider_answers.record(identity) as notes:
        return _authenticate(identity, notes)


def connect(identity: Identity, *, by: Person) -> Person:
    """Switch a user's account to single sign-on. From now on, only the provider decides whether they can sign in."""
    with provider_answers.record(identity) as notes, transaction.atomic():
        return _connect(locks.lock_people([by.pk])[by.pk], identity, notes)


def accept_invitation(token: str, identity: Identity) -> Person:
    with provider_answers.record(identity) as notes, transaction.atomic():
        return _connect(links.INVITATION.find_owner(token, lock=True), identity, notes)


def confirm(by: Person, identity: Identity) -> dict[str, Any]:
    """Check that this user has just proved who they are. Return what the signature records about it."""
    with provider_answers.record(identity) as notes:
        _require_owner(by, identity)
        if signs_with_second_factor():
            proof = _require_second_factor(identity)
        else:
            proof = _require_new_sign_in(identity, notes)
        _authenticate(identity, notes)
    return proof | _describe_identity(identity)


def confirm_without_second_factor(by: Person, identity: Identity) -> None:
    """Check that the provider has just let this user in, before they add their first second factor."""
    with provider_answers.record(identity) as notes:
        _require_owner(by, identity)
        _require_recent(identity)
        _authenticate(identity, notes)


def _require_owner(by: Person, identity: Identity) -> None:
    if find_owner(identity) != by:
        raise NotAllowed("You authenticated as someone else.", f"Try again as {by.name}.")


def _require_recent(identity: Identity) -> None:
    if identity.requested_at < timezone.now() - MAX_PROOF_AGE:
        raise NotAllowed("The confirmation took more than five minutes.", "Try again.")


def _require_second_factor(identity: Identity) -> dict[str, Any]:
    if not identity.second_factor:
        raise NotAllowed("You need a passkey or an authenticator app to sign.", "Add one under Account.")
    _require_recent(identity)
    return {"method": identity.second_factor}


def _require_new_sign_in(identity: Identity, notes: list[str]) -> dict[str, Any]:
    seconds = identity.claims.get("auth_time")
    now = timezone.now()
    earliest = max(identity.requested_at - MAX_CLOCK_DIFFERENCE, now - MAX_PROOF_AGE).timestamp()
    if not isinstance(seconds, int | float) or not earliest <= seconds <= (now + MAX_CLOCK_DIFFERENCE).timestamp():
        notes.append(
            f"A signature needs an auth_time between {earliest:.0f} and {now.timestamp():.0f}. Check the provider's "
            "clock. If it can't ask for a new sign-in, set OIDC_SIGN_WITH=second_factor."
        )
        raise NotAllowed(
            "Your identity provider did not confirm a new sign-in.",
            "Try again. If this happens again, an administrator can see how to fix it under Settings, Single sign-on.",
        )
    authenticated_at = datetime.fromtimestamp(seconds, UTC).isoformat()
    proof = {"method": "sso", "authenticated_at": authenticated_at}
    return {**proof, "amr": identity.get_texts("amr"), "acr": identity.get_text("acr")}


def _authenticate(identity: Identity, notes: list[str]) -> Person:
    with transaction.atomic():
        accounts = SocialAccount.objects.filter(**identity.key)
        owners = locks.lock_people(accounts.values_list("user", flat=True))
        # The link may have been removed while this waited for the lock.
        account = accounts.filter(user__in=owners).first()
        if account is None:
            return _create(identity, notes)
        person = owners[account.user_id]
        if not person.is_active:
            raise NotAllowed("This account is deactivated.", "Ask an administrator.")
        if changes := _follow_provider(person, identity, notes):
            events.record("person.changed", by=None, subject=f"person/{person}", data=changes)
    # After the transaction, so that the lost roles are also gone for the user's tokens and other sessions.
    if account.extra_data.get("needs_group"):
        _require_admission(identity, notes)
    _record_sign_in(person)
    return person


def _connect(person: Person, identity: Identity, notes: list[str]) -> Person:
    people.remove_credentials(person, keeps_second_factors=signs_with_second_factor())
    needs_group = people.returns_only_with_group(person)
    if needs_group:
        _require_admission(identity, notes)
    link = {"user": person, "extra_data": {"needs_group": needs_group}}
    _, is_new = SocialAccount.objects.get_or_create(**identity.key, defaults=link)
    if not is_new:
        raise Conflict("This identity already belongs to another account.", "Sign in with it, or ask an administrator.")
    # Before the address follows the provider, so that the account's owner gets the notice.
    mails.send_change_notice(person, "Single sign-on was turned on")
    data = _describe_identity(identity) | _follow_provider(person, identity, notes)
    events.record("person.sso_connected", by=person, subject=f"person/{person}", data=data)
    _record_sign_in(person)
    return person


def _create(identity: Identity, notes: list[str]) -> Person:
    _refuse_second_account(identity, notes)
    _require_admission(identity, notes)
    if Person.objects.filter(username__iexact=identity.username).exists():
        raise NotAllowed(
            f"An account named {identity.username} already exists.",
            "Open your invitation, or ask an administrator for a new one.",
        )
    try:
        person = people.create(username=identity.username, name=identity.name, email=identity.email)
    except Invalid as error:
        raise NotAllowed(
            f"Your identity provider sent no valid {error.problems[0].path}.",
            "Ask an administrator for an invitation.",
        ) from None
    SocialAccount.objects.create(**identity.key, user=person, extra_data={"needs_group": True})
    data = {
        **_describe_identity(identity),
        "after": people.grant(person, _merge_access(Access(), identity)).to_event_data(),
    }
    events.record("person.added", by=None, subject=f"person/{person}", data=data)
    _record_sign_in(person)
    return person


def _refuse_second_account(identity: Identity, notes: list[str]) -> None:
    """Refuse to create an account for someone who seems to have one already.

    An e-mail address doesn't prove an identity, so it never signs anyone in. But it is enough to prevent a duplicate.
    """
    is_unlinked = ~Q(pk__in=SocialAccount.objects.values("user"))
    is_locked_out = Q(is_active=False) | (Q(password__startswith=UNUSABLE_PASSWORD_PREFIX) & is_unlinked)
    is_same_person = Q(pk__in=FormerIdentity.objects.filter(**identity.key).values("person"))
    for address in {identity.get_text("email"), identity.username}:
        if address and is_storable(address):
            is_same_person |= Q(email__iexact=address) & is_locked_out
    with scoping.lift_limits():
        person = Person.objects.filter(is_same_person, is_machine=False).order_by("-is_active", "pk").first()
    if person is None:
        return
    notes.append(f"The account {person} has this address, or had this identity.")
    if not person.is_active:
        raise NotAllowed("This account is deactivated.", "Ask an administrator.")
    raise NotAllowed(
        "Your account isn't connected to single sign-on.",
        "Open your invitation, or ask an administrator for a new one.",
    )


def _record_sign_in(person: Person) -> None:
    person.sso_signed_in_at = timezone.now()
    person.save(update_fields=("sso_signed_in_at",))


def _follow_provider(person: Person, identity: Identity, notes: list[str]) -> dict[str, Any]:
    """Update a locked user's access, name and address. Return the values before and after, if any has changed."""
    old_access = people.get_access(person)
    new_access = _merge_access(old_access, identity)
    if people.removes_last_administrator(person, new_access):
        notes.append("The last administrator keeps that role, despite the provider's groups. Check OIDC_GROUPS.")
        roles = (new_access.roles | {ADMINISTRATORS}) - {people.AUDITORS}
        new_access = replace(new_access, roles=roles, is_external=False)
    before = person_changes.load_account(person)
    if identity.name and identity.name != person.name:
        person.first_name, _, person.last_name = identity.name.partition(" ")
    person.email = identity.email or person.email
    person.save(update_fields=("first_name", "last_name", "email"))
    people.grant(person, new_access)
    after = person_changes.load_account(person)
    return {} if before == after else {"before": before, "after": after}


def _require_admission(identity: Identity, notes: list[str]) -> None:
    """People without an invitation need an allowed domain and a mapped group."""
    if settings.OIDC_DOMAINS and identity.domain not in settings.OIDC_DOMAINS:
        notes.append(
            f"The verified domain is {identity.domain or 'missing'}. "
            f"OIDC_DOMAINS allows {', '.join(settings.OIDC_DOMAINS)}."
        )
        raise NotAllowed(
            "Your account has no verified address in a domain that has access to the registry.",
            "Use your work account, or ask an administrator for an invitation.",
        )
    if not identity.groups:
        notes.append(f"OIDC_GROUPS names: {', '.join(settings.OIDC_GROUPS) or 'no group'}.")
        raise NotAllowed("None of your groups has access to the registry.", "Ask an administrator.")


def _merge_access(before: Access, identity: Identity) -> Access:
    """The provider decides about the roles and teams that OIDC_GROUPS names, and administrators about all others."""
    managed_access = _map_groups(settings.OIDC_GROUPS)
    granted_access = _map_groups(identity.groups)
    teams = (before.teams - managed_access.teams) | granted_access.teams
    # A lead who was appointed in the registry stays one while they are in the team.
    leads = ((before.leads - managed_access.leads) & teams) | granted_access.leads
    # Leaving the group of contractors must not open all records, so only an administrator removes this mark.
    is_external = before.is_external or granted_access.is_external
    return Access((before.roles - managed_access.roles) | granted_access.roles, teams, leads, is_external)


def _map_groups(groups: Iterable[str]) -> Access:
    grants = {grant for group in groups for grant in settings.OIDC_GROUPS[group]}
    roles, teams, leads = (
        frozenset(grant.removeprefix(kind) for grant in grants if grant.startswith(kind))
        for kind in ("role:", "team:", "lead:")
    )
    return Access(roles, teams | leads, leads, "external" in grants)


def _describe_identity(identity: Identity) -> dict[str, str]:
    return {"issuer": identity.claims["iss"], "subject": identity.claims["sub"]}
