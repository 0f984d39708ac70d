"""What people decide about names in telemetry. The lists follow with the next comparison."""

from django.db import transaction
from django.db.models import Q
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.models import NameRule, Observation, Person, System
from registry.models.monitoring.telemetry import MAX_NAME_LENGTH
from registry.support.validation import Validator
from registry.withholding import guards


@transaction.atomic
def confirm_alias(name: str, system: System, *, by: Person) -> None:
    permissions.require_observation_editor(by)
    _save(name, "", system)
    events.record("telemetry.alias_confirmed", by=by, subject=f"system/{system.slug}", data={"name": name})


@transaction.atomic
def ignore(name: str, callee: str = "", *, by: Person) -> None:
    """Keep the calls from `name` to `callee` out of the list without a design, or else all calls from and to `name`."""
    permissions.require_observation_editor(by)
    _save(name, callee, None)
    events.record("telemetry.ignored", by=by, subject="telemetry", data={"name": name, "callee": callee})


@transaction.atomic
def separate(name: str, *, by: Person) -> None:
    """Say that a name is not the system that it was taken for."""
    permissions.require_observation_editor(by)
    _save(name, "", None, is_separate=True)
    events.record("telemetry.name_separated", by=by, subject="telemetry", data={"name": name})


@transaction.atomic
def remove(rule: NameRule, *, by: Person) -> None:
    permissions.require_observation_editor(by)
    rule.delete()
    events.record("telemetry.rule_removed", by=by, subject="telemetry", data={"name": rule.name, "callee": rule.callee})


def _save(name: str, callee: str, system: System | None, *, is_separate: bool = False) -> None:
    validator = Validator(verbatim=True)
    # Only checked: names are matched exactly, including the spaces around them.
    validator.clean_text("name", name, max_length=MAX_NAME_LENGTH)
    validator.clean_text("callee", callee, max_length=MAX_NAME_LENGTH, required=False)
    validator.raise_if_invalid()
    guards.refuse_typed({"name": name, "callee": callee})
    NameRule.objects.update_or_create(name=name, callee=callee, defaults={"system": system, "is_separate": is_separate})
    is_affected = Q(consumer=name, provider=callee) if callee else Q(consumer=name) | Q(provider=name)
    undesigned = Observation.objects.current().filter(is_affected, state=Observation.State.UNDESIGNED)
    undesigned.update(ended_at=timezone.now())
