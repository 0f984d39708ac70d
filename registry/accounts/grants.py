"""Rights beside the roles, usernames, and what groups permit. Only superusers and operators give these."""

from collections.abc import Collection
from dataclasses import dataclass
from typing import Any

from django.apps import apps
from django.contrib.auth.models import Group, Permission
from django.db import transaction
from django.db.models import QuerySet

from registry.access import permissions
from registry.accounts import mails, people
from registry.audit import events, person_changes
from registry.design.record.findings import Problem
from registry.models import Person, locks
from registry.signing import obstacles
from registry.support.errors import Invalid
from registry.support.validation import clean_line
from registry.withholding import guards

ADMIN_PERMISSIONS = ("view_event", "view_outboxmessage", "view_release", "view_chainhead")


@dataclass(frozen=True, slots=True)
class Grants:
    is_superuser: bool
    is_staff: bool
    codenames: frozenset[str]

    def exceeds(self, other: Grants) -> bool:
        gains_flag = self.is_superuser > other.is_superuser or self.is_staff > other.is_staff
        return gains_flag or bool(self.codenames - other.codenames)


def load(person: Person) -> Grants:
    codenames = frozenset(person.user_permissions.values_list("codename", flat=True))
    return Grants(person.is_superuser, person.is_staff, codenames)


def describe_permission(permission: Permission) -> str:
    """Prefer the name in the model's Meta, because Django doesn't update the stored name when that changes."""
    for model in apps.get_app_config("registry").get_models():
        if name := dict(model._meta.permissions).get(permission.codename):
            return str(name)
    return permission.name


def select_useful_permissions() -> QuerySet[Permission]:
    """Leave out those that Django creates for each table, and that nothing checks."""
    own = Permission.objects.filter(content_type__app_label="registry").order_by("codename")
    return own.exclude(codename__regex="^(add|change|delete|view)_") | own.filter(codename__in=ADMIN_PERMISSIONS)


@transaction.atomic
def change(person: Person, grants: Grants, *, by: Person) -> None:
    """Replace the user's grants. Any administrator may remove some, but only a superuser may add any."""
    person = people.lock_person(person, by=by)
    if grants.exceeds(load(person)):
        permissions.require_superuser(by)
    with person_changes.record([person], by=by):
        person.is_superuser, person.is_staff = grants.is_superuser, grants.is_staff
        person.save(update_fields=("is_superuser", "is_staff"))
        person.user_permissions.set(Permission.objects.filter(codename__in=grants.codenames))
    people.refuse_own_lockout(person, by=by)
    obstacles.check_stuck_after_commit()


@transaction.atomic
def change_username(person: Person, username: str, *, by: Person) -> None:
    permissions.require_superuser(by)
    person = people.lock_person(person, by=by)
    if username == person.username:
        return
    guards.refuse_typed({"username": username})
    with person_changes.record([person], by=by):
        people.save_with_username(person, username)
    mails.send_change_notice(person, "The username was changed")


@transaction.atomic
def change_group(name: str, *, added: Collection[str], removed: Collection[str], new_name: str = "") -> dict[str, Any]:
    """Create or change a group, for an operator. Return its name and permissions."""
    group, is_new = Group.objects.get_or_create(name=clean_line("name", name, max_length=150))
    locks.lock_people(group.user_set.values_list("pk", flat=True))
    before = _describe_group(group)
    codenames = {*select_useful_permissions().values_list("codename", flat=True), *before["permissions"]}
    if unknown := {*added, *removed} - codenames:
        fix = f"Choose from {', '.join(sorted(codenames))}."
        raise Invalid([Problem("permission", f"{min(unknown)} is unknown", fix)])
    if new_name:
        group.name = clean_line("rename", new_name, max_length=150)
        if Group.objects.filter(name=group.name).exclude(pk=group.pk).exists():
            raise Invalid([Problem("rename", "this name is taken", "Choose another one.")])
        group.save()
    codenames = {*before["permissions"], *added} - set(removed)
    group.permissions.set(Permission.objects.filter(codename__in=codenames))
    after = _describe_group(group)
    if is_new or before != after:
        kind = "group.added" if is_new else "group.changed"
        events.record(kind, by=None, subject=f"group/{group.name}", data={"before": before, "after": after})
    return after


def _describe_group(group: Group) -> dict[str, Any]:
    return {"name": group.name, "permissions": sorted(group.permissions.values_list("codename", flat=True))}
