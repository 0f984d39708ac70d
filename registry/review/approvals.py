"""Approval rules, which decide by conditions which signatures a review needs."""

from collections.abc import Iterable, Mapping, Sequence
from typing import get_args

from django.db import transaction

from registry.access import permissions
from registry.audit import events
from registry.authoring.labels import MAX_TAG_LENGTH
from registry.design.record import SECTIONS
from registry.design.record.base import is_slug
from registry.design.record.classification import FILTER_VALUES
from registry.design.record.overview import Criticality, IntegrationType
from registry.models import ApprovalRule, Person, Role, System, Team
from registry.support.validation import Validator, truncate
from registry.withholding import guards

MAX_SIGNATURES = 5


@transaction.atomic
def save_rule(
    *,
    name: str,
    weight: int,
    minimums: Mapping[str, int],
    criticalities: Iterable[str] = (),
    types: Iterable[str] = (),
    touches: Iterable[str] = (),
    within: Iterable[str] = (),
    systems: Iterable[str] = (),
    teams: Iterable[str] = (),
    tags: Iterable[str] = (),
    classifications: Iterable[str] = (),
    has_external_party: bool = False,
    threads_block: bool = True,
    is_active: bool = True,
    by: Person,
    rule: ApprovalRule | None = None,
) -> ApprovalRule:
    """Create or update a rule. Open reviews keep the rule they were started with.

    `systems`, `teams` and `tags` are slugs. Systems and teams must exist in the catalog. `touches` and `within` are
    sections of the record. `minimums` has the number of signatures by role. `threads_block` makes the approval wait
    until all threads are resolved.
    """
    permissions.require_approval_rule_editor(by)
    validator = Validator()
    fields = {
        "name": validator.clean_line("name", name),
        "weight": weight,
        "criticalities": _validate_choices(validator, "criticalities", criticalities, get_args(Criticality)),
        "types": _validate_choices(validator, "types", types, get_args(IntegrationType)),
        "touches": _validate_choices(validator, "touches", touches, SECTIONS),
        "within": _validate_choices(validator, "within", within, SECTIONS),
        "systems": _validate_catalog_slugs(validator, "systems", systems, System),
        "teams": _validate_catalog_slugs(validator, "teams", teams, Team),
        "tags": _validate_tags(validator, tags),
        "classifications": _validate_choices(validator, "classifications", classifications, FILTER_VALUES),
        "has_external_party": has_external_party,
        "minimums": _validate_minimums(validator, minimums),
        "threads_block": threads_block,
        "is_active": is_active,
    }
    if not 1 <= weight <= 10_000:
        validator.add_error(
            "weight",
            "is not a weight",
            "Enter a whole number from 1 to 10,000. The matching rule with the highest weight applies.",
        )
    others = ApprovalRule.objects.exclude(pk=rule.pk) if rule else ApprovalRule.objects.all()
    if others.filter(name=fields["name"]).exists():
        validator.add_error("name", "is the name of another rule", "Choose another name.")
    if is_active and others.filter(weight=weight, is_active=True).exists():
        validator.add_error("weight", "is the weight of another rule", "Choose another weight.")
    validator.raise_if_invalid()
    row = ApprovalRule.objects.select_for_update().get(pk=rule.pk) if rule else ApprovalRule()
    before = {} if row.pk is None else {field: getattr(row, field) for field in fields}
    guards.refuse_typed(fields, before)
    for field, value in fields.items():
        setattr(row, field, value)
    if before != fields:
        row.save()
        kind = "approval_rule.changed" if before else "approval_rule.added"
        data = {"before": before, "after": fields}
        events.record(kind, by=by, subject=f"approval-rule/{row.name}", data=data)
    return row


@transaction.atomic
def delete_rule(rule: ApprovalRule, *, by: Person) -> None:
    """Delete a rule. Open reviews keep the signatures that it required."""
    permissions.require_approval_rule_editor(by)
    ApprovalRule.objects.filter(pk=rule.pk).delete()
    before = {"weight": rule.weight, "minimums": rule.minimums}
    events.record("approval_rule.deleted", by=by, subject=f"approval-rule/{rule.name}", data={"before": before})


def _validate_choices(validator: Validator, path: str, values: Iterable[str], choices: Sequence[str]) -> list[str]:
    selection = set(values)
    if unknown := sorted(selection - set(choices)):
        validator.add_error(
            path, f"has an unknown value: {', '.join(unknown)[:200]}", f"Choose from {', '.join(choices)}."
        )
    return [choice for choice in choices if choice in selection]


def _validate_catalog_slugs(
    validator: Validator, path: str, slugs: Iterable[str], model: type[System | Team]
) -> list[str]:
    selection = set(slugs)
    known_slugs = model.objects.filter(slug__in=filter(is_slug, selection)).values_list("slug", flat=True)
    if unknown := sorted(selection - set(known_slugs)):
        names = truncate(", ".join(unknown), 200)
        validator.add_error(path, f"names what is not in the catalog: {names}", "Correct the name, or add it first.")
    return sorted(selection)


def _validate_tags(validator: Validator, tags: Iterable[str]) -> list[str]:
    selection = sorted(set(tags))
    if invalid := [tag for tag in selection if not is_slug(tag) or len(tag) > MAX_TAG_LENGTH]:
        validator.add_error(
            "tags",
            f"has an invalid tag: {truncate(', '.join(invalid), 200)}",
            f"Use up to {MAX_TAG_LENGTH} lower-case letters, digits, dots and hyphens.",
        )
    return selection


def _validate_minimums(validator: Validator, counts: Mapping[str, int]) -> dict[str, int]:
    minimums = {role: counts.get(role, 0) for role in Role.values}
    for role, count in minimums.items():
        label = Role(role).label
        if role == Role.AUTHOR and count != 1:
            validator.add_error(f"minimums.{role}", "must be one", "A review has exactly one author.")
        elif role == Role.APPROVER and not 1 <= count <= MAX_SIGNATURES:
            validator.add_error(
                f"minimums.{role}", "must be one or more", "At least one person other than the author has to approve."
            )
        elif not 0 <= count <= MAX_SIGNATURES:
            validator.add_error(
                f"minimums.{role}", f"is not a valid number of signatures for {label.lower()}", "Write 0 to 5."
            )
    return {role: count for role, count in minimums.items() if count}
