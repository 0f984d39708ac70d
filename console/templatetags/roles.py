"""The names of roles as people say them."""

from django import template

from console.accounts.people_forms import ROLES

register = template.Library()


@register.filter
def role_name(group_name: str) -> str:
    """A group that the organisation has added keeps its name."""
    return ROLES[group_name].partition(":")[0] if group_name in ROLES else group_name
