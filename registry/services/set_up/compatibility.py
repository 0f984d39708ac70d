"""The switches between the behaviour of earlier releases and that of this one."""

from django.db import transaction
from django.db.migrations.recorder import MigrationRecorder
from django.db.models import Subquery

from registry.access import permissions
from registry.models import Compatibility, Event, Person
from registry.services.audit import events

NEXT_MIGRATIONS = {"0.4.0": "0091_earlier_round_of_visit", "0.6.0": "0117_pinned_tokens"}
"""The first migration that each of these releases didn't have."""


def list_offered_switches() -> dict[str, bool]:
    """Return whether each switch is on, by release. One that is off is left out if the installation is younger."""
    switches = Compatibility.objects.first() or Compatibility()
    first_use = Subquery(Event.objects.order_by("pk").values("at")[:1])
    upgrades = MigrationRecorder.Migration.objects.filter(app="registry", applied__gt=first_use)
    later_migrations = set(upgrades.filter(name__in=NEXT_MIGRATIONS.values()).values_list("name", flat=True))
    offered = {}
    for release, is_on in (("0.4.0", switches.follows_0_4), ("0.6.0", switches.follows_0_6)):
        if is_on or NEXT_MIGRATIONS[release] in later_migrations:
            offered[release] = is_on
    return offered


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
