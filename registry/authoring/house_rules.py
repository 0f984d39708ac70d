"""Stores the house rules with which every design record is checked."""

import json
from typing import Any

from django.db import transaction

from registry.access import permissions
from registry.audit import events
from registry.design.record.findings import InvalidRecord, Problem
from registry.design.rules import house
from registry.models import HouseRule, Person
from registry.support.errors import Conflict, Invalid
from registry.withholding import guards

MAX_ID_LENGTH = 50


@transaction.atomic
def save(slug: str, definition: dict[str, Any], *, by: Person) -> HouseRule:
    """Create or replace a rule. Open reviews keep the findings they were started with."""
    permissions.require_house_rule_editor(by)
    if len(slug) > MAX_ID_LENGTH:
        raise Invalid([Problem("id", f"is longer than {MAX_ID_LENGTH} characters", "Shorten it.")])
    try:
        house.parse_rule({**definition, "id": slug})
    except InvalidRecord as error:
        raise Invalid(error.problems) from None
    before = HouseRule.objects.select_for_update().filter(slug=slug).values_list("definition", flat=True).first()
    if before is None and HouseRule.objects.count() >= house.MAX_RULES:
        raise Conflict(f"There are {house.MAX_RULES} house rules already.", "Delete one first.")
    guards.refuse_typed(definition, before, slug=slug)
    rule, _ = HouseRule.objects.update_or_create(slug=slug, defaults={"definition": definition})
    if before != definition:
        _record_event("house_rule.changed" if before else "house_rule.added", slug, before, definition, by=by)
    return rule


@transaction.atomic
def delete(rule: HouseRule, *, by: Person) -> None:
    permissions.require_house_rule_editor(by)
    HouseRule.objects.filter(pk=rule.pk).delete()
    _record_event("house_rule.deleted", rule.slug, rule.definition, None, by=by)


def _record_event(
    kind: str, slug: str, before: dict[str, Any] | None, after: dict[str, Any] | None, *, by: Person
) -> None:
    # As text, because events can't contain fractions.
    before_texts, after_texts = (
        {name: json.dumps(part, ensure_ascii=False) for name, part in (definition or {}).items()}
        for definition in (before, after)
    )
    events.record(kind, by=by, subject=f"house-rule/{slug}", data={"before": before_texts, "after": after_texts})
