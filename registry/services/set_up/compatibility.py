"""The switches between the behaviour of earlier releases and that of this one."""

from django.db import transaction

from registry.access import permissions
from registry.models import Compatibility, Person
from registry.services.audit import events


@transaction.atomic
def switch(*, follows_0_4: bool, by: Person) -> None:
    permissions.require_organisation_editor(by)
    _set_switch("follows_0_4", "organisation.compatibility_changed", is_on=follows_0_4, by=by)


@transaction.atomic
def switch_defaults(*, follows_0_6: bool, by: Person) -> None:
    permissions.require_organisation_editor(by)
    _set_switch("follows_0_6", "organisation.compatibility_changed", is_on=follows_0_6, by=by)


@transaction.atomic
def set_wider_checks(*, are_binding: bool, by: Person) -> None:
    permissions.require_house_rule_editor(by)
    _set_switch("has_binding_wider_checks", "organisation.rules_changed", is_on=are_binding, by=by)


def _set_switch(column: str, event_kind: str, *, is_on: bool, by: Person) -> None:
    compatibility, _ = Compatibility.objects.select_for_update().get_or_create(pk=1)
    if getattr(compatibility, column) == is_on:
        return
    setattr(compatibility, column, is_on)
    compatibility.save()
    change = {"before": {column: not is_on}, "after": {column: is_on}}
    events.record(event_kind, by=by, subject="organisation", data=change)
