"""Accounts of pipelines. They have roles, teams and tokens, but no way to sign in, and they never sign."""

from django.db import transaction

from registry.access import permissions
from registry.accounts import people
from registry.audit import events
from registry.design.record.findings import Problem
from registry.models import Integration, Person, locks
from registry.support.errors import Invalid
from registry.withholding import guards


@transaction.atomic
def create(*, username: str, name: str, owner: Person | None, access: people.Access, by: Person) -> Person:
    permissions.require_people_manager(by)
    owner = _validate_owner(owner)
    guards.refuse_typed({"username": username, "name": name})
    machine = people.create(username=username, name=name, email="")
    machine.is_machine = True
    machine.owner = owner
    machine.save(update_fields=("is_machine", "owner"))
    after = people.grant(machine, access).to_event_data() | {"is_machine": True, "owner": owner.username}
    events.record("person.added", by=by, subject=f"person/{machine}", data={"after": after})
    return machine


@transaction.atomic
def change_owner(machine: Person, owner: Person | None, *, by: Person) -> None:
    permissions.require_people_manager(by)
    machine = locks.lock_people([machine.pk])[machine.pk]
    owner = _validate_owner(owner)
    if machine.owner != owner:
        change = {"before": {"owner": str(machine.owner)}, "after": {"owner": owner.username}}
        machine.owner = owner
        machine.save(update_fields=("owner",))
        events.record("person.changed", by=by, subject=f"person/{machine}", data=change)


def choose_author(integration: Integration | None, username: str = "", *, by: Person) -> Person:
    """Return who signs as author of what `by` submits. For a machine account that is the named user, or its owner."""
    if not by.is_machine:
        if username not in ("", by.username):
            raise Invalid([Problem("author", "can only be named by a machine account", "Leave it out.")])
        return by
    author = Person.objects.filter(username=username).first() if username else by.owner
    if author is None or author.is_machine or not permissions.may_edit(author, integration):
        message = f"{username[:150] or by.owner} is not an architect of this integration"
        if author and not author.is_active:
            message = f"the account of {author} is deactivated"
        raise Invalid([Problem("author", message, "A machine account can't sign. Name an architect as author.")])
    return author


def _validate_owner(owner: Person | None) -> Person:
    if owner is None or owner.is_machine or not owner.is_active:
        fix = "Name the person who is responsible for this machine account."
        raise Invalid([Problem("owner", "is not an active person", fix)])
    return owner
