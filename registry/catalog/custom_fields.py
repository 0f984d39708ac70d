"""Defines an organisation's own fields, and validates the values of systems."""

from collections.abc import Mapping, Sequence
from typing import Any

from django.db import transaction
from django.db.models import Count, JSONField, TextField, Value

from registry.access import permissions
from registry.audit import events
from registry.catalog import taken_names
from registry.design import custom_values
from registry.models import CustomField, Integration, Person, System
from registry.models.sql import Sql
from registry.support.errors import Conflict
from registry.support.validation import Validator
from registry.withholding import guards

MAX_FIELDS = 40
MAX_CHOICES = 200
MAX_SLUG_LENGTH = 30


@transaction.atomic
def save(
    *,
    slug: str,
    name: str,
    subject: str,
    kind: str,
    choices: Sequence[str] = (),
    is_required: bool = False,
    description: str = "",
    by: Person,
) -> CustomField:
    """Create or change a field. Values that no longer fit stay. In design records, they become findings."""
    permissions.require_catalog_editor(by)
    validator = Validator()
    slug = validator.clean_slug("slug", slug)
    if len(slug) > MAX_SLUG_LENGTH:
        validator.add_error("slug", f"is longer than {MAX_SLUG_LENGTH} characters", "Shorten it.")
    after: dict[str, Any] = {
        "name": validator.clean_line("name", name, max_length=100),
        "subject": subject,
        "kind": kind,
        "choices": _clean_choices(validator, kind, choices),
        "is_required": is_required,
        "description": validator.clean_line("description", description, max_length=300, required=False),
    }
    for path, options in (("subject", CustomField.Subject.values), ("kind", list(custom_values.KINDS))):
        if after[path] not in options:
            validator.add_error(path, "is not one of the choices", f"Choose from {', '.join(options)}.")
    validator.raise_if_invalid()
    before = dict(CustomField.objects.select_for_update().filter(slug=slug).values(*after).first() or {})
    if before and (before["subject"], before["kind"]) != (subject, kind):
        raise Conflict(f"{slug} exists with another type or subject.", "Choose another slug.")
    if not before and CustomField.objects.count() >= MAX_FIELDS:
        raise Conflict(f"There are {MAX_FIELDS} custom fields already.", "Delete one first.")
    guards.refuse_typed(after, before, slug=slug)
    neighbours = CustomField.objects.filter(subject=subject)
    taken_names.refuse_taken(neighbours, after["name"], old_name=before.get("name", ""))
    field, _ = CustomField.objects.update_or_create(slug=slug, defaults=after)
    if before != after:
        event_kind = "custom_field.changed" if before else "custom_field.added"
        events.record(event_kind, by=by, subject=f"custom-field/{slug}", data={"before": before, "after": after})
    return field


@transaction.atomic
def delete(field: CustomField, *, by: Person) -> None:
    """Delete a field, and the values of systems. Design records keep theirs, because they are signed."""
    permissions.require_catalog_editor(by)
    CustomField.objects.filter(pk=field.pk).delete()
    without_value = Sql("{} - {}::text", "custom_fields", Value(field.slug), output_field=JSONField())
    system_count = System.objects.filter(custom_fields__has_key=field.slug).update(custom_fields=without_value)
    event_data = {"before": {"name": field.name, "kind": field.kind}, "systems": system_count}
    events.record("custom_field.deleted", by=by, subject=f"custom-field/{field.slug}", data=event_data)


def count_former_choices(field: CustomField) -> dict[str, int]:
    """Return the values that are in use but no longer choices, with the number of systems or integrations."""
    if field.kind != "choice":
        return {}
    holders = System.objects.all() if field.subject == CustomField.Subject.SYSTEM else Integration.objects.all()
    value = Sql("{} ->> {}::text", "custom_fields", Value(field.slug), output_field=TextField())
    values = holders.filter(custom_fields__has_key=field.slug).annotate(value=value).exclude(value__in=field.choices)
    return dict(values.order_by("value").values_list("value").annotate(Count("pk")))


def clean_system_values(validator: Validator, texts: Mapping[str, str], *, system_slug: str) -> dict[str, str]:
    """Return the values as they are stored, without empty ones. The system may keep a choice that was removed."""
    fields = {field.slug: field for field in CustomField.load(CustomField.Subject.SYSTEM)}
    for slug in sorted(texts.keys() - fields.keys()):
        validator.add_error(f"custom_fields.{slug[:100]}", "is not a custom field of systems", "Define it first.")
    values = {}
    for slug, field in fields.items():
        text = texts.get(slug, "").strip()
        path = f"custom_fields.{slug}"
        if text and (normalized := field.normalize(text)):
            values[slug] = normalized
        elif text and text == _load_system_values(system_slug).get(slug):
            values[slug] = text
        elif text or field.is_required:
            validator.add_error(path, field.find_problem(text) if text else "is missing", field.fix)
    return values


def _load_system_values(slug: str) -> dict[str, str]:
    return System.objects.filter(slug=slug).values_list("custom_fields", flat=True).first() or {}


def _clean_choices(validator: Validator, kind: str, choices: Sequence[str]) -> list[str]:
    texts = [" ".join(choice.split()) for choice in choices if choice.strip()]
    if kind != "choice":
        if texts:
            validator.add_error("choices", "only apply to the type Choice", "Remove them, or change the type.")
        return []
    if not 1 <= len(texts) <= MAX_CHOICES or len({text.casefold() for text in texts}) < len(texts):
        validator.add_error("choices", f"must be 1 to {MAX_CHOICES} different values", "Write one on each line.")
        return []
    return [validator.clean_line("choices", text, max_length=custom_values.MAX_LENGTH) for text in texts]
