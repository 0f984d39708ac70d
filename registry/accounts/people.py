"""Invites and deactivates users, and changes their roles and teams."""

from dataclasses import dataclass
from typing import Any

from allauth.socialaccount.models import SocialAccount
from django.conf import settings
from django.contrib.auth.hashers import UNUSABLE_PASSWORD_PREFIX
from django.contrib.auth.models import Group
from django.core.exceptions import ValidationError
from django.db import IntegrityError, transaction
from django.db.models import Q

from registry.access import permissions, scoping
from registry.accounts import links, mails, second_factors, sessions
from registry.audit import events, person_changes
from registry.design.record.findings import Problem
from registry.models import Membership, Person, Team, locks
from registry.notifications import notices, review_notices
from registry.signing import obstacles
from registry.support.errors import Conflict, Invalid, NotAllowed
from registry.support.validation import Validator, clean_line
from registry.withholding import guards

ADMINISTRATORS = "administrators"
AUDITORS = "auditors"


@dataclass(frozen=True, slots=True)
class Access:
    """The roles of a user by name, and their teams by slug. A lead is also a member."""

    roles: frozenset[str] = frozenset()
    teams: frozenset[str] = frozenset()
    leads: frozenset[str] = frozenset()
    is_external: bool = False

    def to_event_data(self) -> dict[str, Any]:
        memberships = {"groups": sorted(self.roles), "teams": sorted(self.teams), "leads": sorted(self.leads)}
        return {**memberships, "is_external": self.is_external}


def get_access(person: Person) -> Access:
    teams = dict(person.memberships.values_list("team__slug", "is_lead"))
    roles = frozenset(person.groups.values_list("name", flat=True))
    return Access(roles, frozenset(teams), frozenset(slug for slug in teams if teams[slug]), person.is_external)


@transaction.atomic
def invite(*, username: str, name: str, email: str, access: Access, by: Person) -> Person:
    """Create an account without a password, and send its user a link to set it up."""
    permissions.require_people_manager(by)
    require_reachable(email)
    guards.refuse_typed({"username": username, "name": name, "email": email})
    person = create(username=username, name=name, email=email)
    data = {"email": person.email, "after": grant(person, access).to_event_data()}
    events.record("person.invited", by=by, subject=f"person/{person}", data=data)
    mails.send_invitation(person, by=by)
    return person


@transaction.atomic
def create_administrator(*, username: str, name: str, email: str) -> str:
    """Create an administrator, and return the link to set the account up. Can be repeated until the link is used."""
    person = Person.objects.filter(username=username, email=email, is_superuser=True, last_login=None).first()
    if person is None or person.has_usable_password():
        person = create(username=username, name=name, email=email)
    person.set_unusable_password()
    person.is_staff = person.is_superuser = True
    person.save()
    after = grant(person, Access(roles=frozenset({ADMINISTRATORS}))).to_event_data() | {"is_superuser": True}
    events.record("person.invited", by=None, subject=f"person/{person}", data={"email": email, "after": after})
    return links.INVITATION.build_url(person)


@transaction.atomic
def create_without_mail(*, username: str, name: str, email: str) -> str:
    """Create an account without roles for an operator, and return the link to set it up."""
    guards.refuse_typed({"username": username, "name": name, "email": email})
    person = create(username=username, name=name, email=email)
    data = {"email": email, "after": person_changes.load_account(person)}
    events.record("person.invited", by=None, subject=f"person/{person}", data=data)
    return links.INVITATION.build_url(person)


@transaction.atomic
def change_access(person: Person, access: Access, *, by: Person) -> None:
    person = lock_person(person, by=by)
    _require_other_administrator(person, access, by=by)
    with person_changes.record([person], by=by):
        grant(person, access)
    refuse_own_lockout(person, by=by)


def is_set_up(person: Person) -> bool:
    """Whether the invitation was used: the person has signed in, or has a way to."""
    return bool(person.last_login) or person.has_usable_password() or SocialAccount.objects.filter(user=person).exists()


@transaction.atomic
def change_profile(person: Person, *, name: str, email: str, by: Person) -> None:
    """Correct a name or an e-mail address. Once an account is set up only a superuser may, because the name is on its
    signatures, and the address receives its invitations.
    """
    person = lock_person(person, by=by)
    before = {"name": person.get_full_name(), "email": person.email}
    if before == {"name": name, "email": email}:
        return
    if (is_set_up(person) or person.is_superuser) and not permissions.is_superuser(by):
        field = "name" if name != before["name"] else "email"
        fix = "Leave the field out, or ask a superuser."
        raise Invalid([Problem(field, "can only be changed by a superuser once the account is set up", fix)])
    validator = Validator()
    name = validator.clean_line("name", name, max_length=150, required=False)
    try:
        person.email = Person._meta.get_field("email").clean(email, person)
    except ValidationError:
        validator.add_error("email", "is not an e-mail address", "Write one such as ann@example.com.")
    validator.raise_if_invalid()
    if before == {"name": name, "email": email}:
        return
    guards.refuse_typed({"name": name, "email": email}, before)
    person.first_name, _, person.last_name = name.partition(" ")
    with person_changes.record([person], by=by):
        person.save(update_fields=("first_name", "last_name", "email"))
    if is_set_up(person):
        mails.send_profile_notice(person, before["name"], before["email"], by=by)
    elif email != before["email"] and person.is_active:
        require_reachable(email)
        mails.send_invitation(person, by=by)


@transaction.atomic
def set_active(person: Person, *, is_active: bool, by: Person) -> None:
    """Deactivate a user, which stops their sessions and personal tokens, or reactivate them."""
    person = lock_other_person(person, by=by)
    if person.is_active == is_active:
        return
    if not is_active:
        _require_other_administrator(person, Access(), by=by)
    person.is_active = is_active
    with person_changes.record([person], "person.reactivated" if is_active else "person.deactivated", by=by):
        person.save(update_fields=("is_active",))
        sessions.end_all(person)
    obstacles.check_stuck_after_commit()


# --- steps of the services of accounts, which check the permission and record the event ---------------------------


def create(*, username: str, name: str, email: str) -> Person:
    first, _, last = clean_line("name", name, max_length=150, required=False).partition(" ")
    person = Person(first_name=first, last_name=last, email=email)
    person.set_unusable_password()
    save_with_username(person, username)
    return person


def save_with_username(person: Person, username: str) -> None:
    person.username = Person.normalize_username(username)
    try:
        person.clean_fields()
    except ValidationError as error:
        field_errors = error.message_dict.items()
        raise Invalid(Problem(field, messages[0].removesuffix(".")) for field, messages in field_errors) from None
    username_error = Invalid([Problem("username", "this username is taken", "Choose another one.")])
    if Person.objects.filter(username__iexact=person.username).exclude(pk=person.pk).exists():
        raise username_error
    try:
        person.save()
    except IntegrityError:
        raise username_error from None


def grant(person: Person, access: Access) -> Access:
    """Give a locked user exactly this access, except for roles and teams that don't exist. Return the result."""
    before = get_access(person)
    if access == before:
        return before
    if access.is_external and not before.is_external:
        notices.delete_internal(person)
    person.is_external = access.is_external
    if ADMINISTRATORS in before.roles ^ access.roles:
        # Staff can open /admin/. A superuser could give themselves the role back.
        person.is_staff = ADMINISTRATORS in access.roles
        person.is_superuser &= person.is_staff
    person.save(update_fields=("is_external", "is_staff", "is_superuser"))
    person.groups.set(Group.objects.filter(name__in=access.roles))
    person.memberships.all().delete()
    Membership.objects.bulk_create(
        Membership(team=team, person=person, is_lead=team.slug in access.leads)
        for team in Team.objects.filter(slug__in=access.teams | access.leads)
    )
    after = get_access(person)
    if after != before:
        obstacles.check_stuck_after_commit()
        review_notices.notify_new_signers([person])
    return after


def refuse_own_lockout(person: Person, *, by: Person) -> None:
    if person == by and not permissions.may_manage_people(person):
        raise NotAllowed("You can't remove your own right to manage people.", "Ask another administrator.")


def removes_last_administrator(person: Person, access: Access) -> bool:
    """Whether nobody who can sign in could manage the registry, if a locked user had only this access."""
    if _can_administer(access) or person.is_machine or not _can_administer(get_access(person)):
        return False
    # With the role locked, two administrators can't lose it at the same time.
    role = Group.objects.select_for_update(no_key=True).get(name=ADMINISTRATORS)
    can_sign_in = Q(pk__in=SocialAccount.objects.values("user"))
    if not settings.OIDC_ONLY:
        can_sign_in |= ~Q(password__startswith=UNUSABLE_PASSWORD_PREFIX)
    administrators = Person.objects.filter(can_sign_in, groups=role, is_active=True, is_external=False)
    return not administrators.exclude(pk=person.pk).exclude(groups__name=AUDITORS).exists()


def remove_credentials(person: Person, *, keeps_second_factors: bool = False) -> None:
    """Remove the password, second factors, single sign-on and sessions of a locked user. Their links stop working."""
    person.set_unusable_password()
    person.must_change_password = False
    person.save(update_fields=("password", "must_change_password"))
    for link in SocialAccount.objects.filter(user=person):
        terms = {"needs_group": bool(link.extra_data.get("needs_group"))}
        person.former_identities.get_or_create(provider=link.provider, uid=link.uid, defaults=terms)
        link.delete()
    if not keeps_second_factors:
        second_factors.remove_all(person)
    sessions.end_all(person)


def returns_only_with_group(person: Person) -> bool:
    """Whether a group at the provider gave the user their account, before their link to it was removed."""
    with scoping.lift_limits():
        return bool(settings.OIDC_ISSUER) and person.former_identities.filter(needs_group=True).exists()


def _can_administer(access: Access) -> bool:
    return ADMINISTRATORS in access.roles and AUDITORS not in access.roles and not access.is_external


def _require_other_administrator(person: Person, access: Access, *, by: Person) -> None:
    """Keep a machine account from removing the last administrator.

    A person who changes another user needs no such check, being an administrator who can sign in.
    """
    if by.is_machine and removes_last_administrator(person, access):
        raise Conflict(f"{person.name} is the last administrator.", "Make someone else an administrator first.")


def lock_person(person: Person, *, by: Person) -> Person:
    """Check that `by` may manage people, and return the person locked and read again."""
    # With both locked, two administrators can't remove each other at the same time.
    locked_people = locks.lock_people([person.pk, by.pk])
    permissions.require_people_manager(locked_people[by.pk])
    return locked_people[person.pk]


def lock_other_person(person: Person, *, by: Person) -> Person:
    if person == by:
        raise NotAllowed("You can't do this to your own account.", "Ask another administrator.")
    return lock_person(person, by=by)


def require_reachable(email: str) -> None:
    if not settings.PUBLIC_URL:
        raise Conflict("Invitations need the URL of the registry.", "Ask the operator to set PUBLIC_URL.")
    if not email:
        raise Conflict("This account has no e-mail address.", "A superuser can add one on the person's page.")
