"""Shows the values of custom fields, and their controls in the editor."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from django import template
from django.utils.html import format_html

from console.fields import Control, Items, build_element_id
from registry.design.custom_values import Definition
from registry.models import CustomField

register = template.Library()


@dataclass(frozen=True, slots=True)
class Row:
    """A custom field in the editor. `control` exists if the form already has a row for it."""

    definition: Definition
    name: str
    control: Control | None = None

    @property
    def id(self) -> str:
        return build_element_id(f"{self.name}.value")

    @property
    def text(self) -> str:
        return self.control.text if self.control else ""

    @property
    def choices(self) -> list[str]:
        """A value that is no longer a choice stays until someone changes it."""
        return list(dict.fromkeys(filter(None, (*self.definition.choices, self.text))))

    @property
    def input_type(self) -> str:
        """A date control would drop a value that isn't a date."""
        is_date = self.definition.kind == "date" and not (self.text and self.definition.find_problem(self.text))
        return "date" if is_date else "text"


@register.simple_tag
def list_custom_rows(items: Items) -> list[Row]:
    """Return the rows of the form, and one more for each field that has none."""
    definitions = {definition.slug: definition for definition in CustomField.load(CustomField.Subject.INTEGRATION)}
    rows = []
    for group in items.items:
        slug_control, value_control = group.controls
        unknown = Definition(slug_control.text, slug_control.text or "Unnamed", "text")
        rows.append(Row(definitions.pop(slug_control.text, unknown), group.name, value_control))
    for position, definition in enumerate(definitions.values(), len(rows)):
        rows.append(Row(definition, f"{items.name}.{position}"))
    return sorted(rows, key=lambda row: row.definition.name.casefold())


@register.filter
def labeled_values(values: Mapping[str, str] | None) -> list[tuple[str, Any]]:
    """Return the values with the names of their fields. Web addresses become links."""
    if not values:
        return []
    names = dict(CustomField.objects.filter(slug__in=values).values_list("slug", "name"))
    return sorted((names.get(slug, slug), link_if_address(value)) for slug, value in values.items())


@register.filter
def link_if_address(value: str | None) -> str:
    if value and value.startswith(("https://", "http://")) and " " not in value:
        return format_html('<a href="{0}" rel="noreferrer">{0}</a>', value)
    return value or ""
