"""Turns what an OpenID Connect provider says about a user into an account, its access, and proof for a signature."""

import logging
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any

from allauth.socialaccount.models import SocialAccount
from django.conf import settings
from django.db import transaction
from django.utils import timezone

from registry.errors import Conflict, Invalid, NotAllowed
from registry.models import Person
from registry.services import locks
from registry.services.accounts import links, mails, people
from registry.services.accounts.people import Access
from registry.services.audit import events

log = logging.getLogger(__name__)

EVERYONE = "*"
MAX_CLOCK_DIFFERENCE = timedelta(seconds=10)
MAX_PROOF_AGE = timedelta(minutes=5)


@dataclass(frozen=True, slots=True)
class Identity:
    """The verified claims of the provider, and when the registry asked for them."""

    claims: dict[str, Any]
    requested_at: datetime

    @property
    def key(self) -> dict[str, str]:
        """Issuer and subject. Nothing else identifies a user, because names and addresses can be reassigned."""
        return {"provider": self.claims["iss"], "uid": self.claims["sub"]}

    @property
    def groups(self) -> list[str]:
        """The user's groups that OIDC_GROUPS names. Raises NotAllowed if the provider left them out."""
        if self.has_too_many_groups and settings.OIDC_GROUPS.keys() - {EVERYONE}:
            log.warning("the identity provider left out the groups of %.100r: there are too many", self.claims["sub"])
            raise NotAllowed(
                "Your identity provider left out your groups, because you are in too many.",
                "Ask its administrator to send only the groups that are assigned to the registry.",
            )
        claimed_groups = (EVERYONE, *self.get_texts(settings.OIDC_GROUPS_CLAIM))
        return [group for group in claimed_groups if group in settings.OIDC_GROUPS]

    @property
    def has_too_many_groups(self) -> bool:
        """Whether the provider only says that there are groups, or where to fetch them, as Entra ID does above 200."""
        claim = settings.OIDC_GROUPS_CLAIM
        if self.get_texts(claim):
            return False
        external_claims = self.claims.get("_claim_names")
        if isinstance(external_claims, dict) and external_claims.keys() & {claim, "groups"}:
            return True
        return self.claims.get("hasgroups") in (True, "true")

    def get_text(self, claim: str) -> str:
        return next(iter(self.get_texts(claim)), "")

    def get_texts(self, claim: str) -> list[str]:
        value = self.claims.get(claim)
        return [element for element in (value if isinstance(value, list) else [value]) if isinstance(element, str)]


def find_owner(identity: Identity) -> Person | None:
    return Person.objects.filter(pk__in=SocialAccount.objects.filter(**identity.key).values("user")).first()


def authenticate(identity: Identity) -> Person:
    """Return the user with their access updated. Members of a mapped group get an account at their first sign-in."""
    with transaction.atomic():
        account = SocialAccount.objects.filter(**identity.key).first()
        if account is None:
            return _create(identity)
        person = locks.lock_people([account.user_id])[account.user_id]
        if not person.is_active:
            raise NotAllowed("This account is deactivated.", "Ask an administrator.")
        before = people.get_access(person)
        people.record_change(person, before, people.grant(person, _merge_access(before, identity)), by=None)
    # After the transaction, so that the lost roles are also gone for the user's tokens and other sessions.
    if account.extra_data.get("needs_group"):
        _require_group(identity)
    return person


@transaction.atomic
def connect(identity: Identity, *, by: Person) -> Person:
    """Switch a user's account to single sign-on. From now on, only the provider decides whether they can sign in."""
    person = locks.lock_people([by.pk])[by.pk]
    people.remove_credentials(person)
    _, is_new = SocialAccount.objects.get_or_create(**identity.key, defaults={"user": person})
    if not is_new:
        raise Conflict("This identity already belongs to another account.", "Sign in with it, or ask an administrator.")
    before = people.get_access(person)
    after = people.grant(person, _merge_access(before, identity))
    data = {**_describe_identity(identity), "before": before.to_event_data(), "after": after.to_event_data()}
    events.record("person.sso_connected", by=person, subject=f"person/{person}", data=data)
    mails.send_change_notice(person, "Single sign-on was turned on")
    return person


@transaction.atomic
def accept_invitation(token: str, identity: Identity) -> Person:
    return connect(identity, by=links.INVITATION.find_owner(token, lock=True))


def confirm(by: Person, identity: Identity) -> dict[str, Any]:
    """Check that this user has just authenticated at the provider. Return what the signature records about it."""
    if find_owner(identity) != by:
        raise NotAllowed("You authenticated as someone else.", f"Try again as {by.name}.")
    seconds = identity.claims.get("auth_time")
    now = timezone.now()
    earliest = max(identity.requested_at - MAX_CLOCK_DIFFERENCE, now - MAX_PROOF_AGE).timestamp()
    if not isinstance(seconds, int | float) or not earliest <= seconds <= (now + MAX_CLOCK_DIFFERENCE).timestamp():
        raise NotAllowed(
            "Your identity provider did not confirm a new sign-in.",
            "Try again. If this happens again, ask the operator to check the provider's clock and max_age support.",
        )
    authenticate(identity)
    proof = {
        "method": "sso",
        **_describe_identity(identity),
        "authenticated_at": datetime.fromtimestamp(seconds, UTC).isoformat(),
    }
    return {**proof, "amr": identity.get_texts("amr"), "acr": identity.get_text("acr")}


def _create(identity: Identity) -> Person:
    _require_group(identity)
    username = identity.get_text("preferred_username") or identity.get_text("email")
    if Person.objects.filter(username__iexact=username.replace("\x00", "")).exists():
        raise NotAllowed(
            f"An account named {username} already exists.",
            "Open your invitation, or sign in with your password and turn on single sign-on under Security.",
        )
    email = "" if identity.claims.get("email_verified") is False else identity.get_text("email")
    try:
        person = people.create(username=username, name=identity.get_text("name"), email=email)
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
    return person


def _require_group(identity: Identity) -> None:
    if not identity.groups:
        raise NotAllowed("None of your groups has access to the registry.", "Ask an administrator.")


def _merge_access(before: Access, identity: Identity) -> Access:
    """The provider decides about the roles and teams that OIDC_GROUPS names, and administrators about all others."""
    managed_access, granted_access = _map_groups(settings.OIDC_GROUPS), _map_groups(identity.groups)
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
