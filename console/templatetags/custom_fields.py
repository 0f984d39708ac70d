"""Shows the values of custom fields."""

from collections.abc import Mapping
from typing import Any

from django import template
from django.utils.html import format_html

from registry.models import CustomField

register = template.Library()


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
