"""Conditions that several tables use in their constraints."""

from django.db.models import Q

SHA256 = r"^[0-9a-f]{64}$"
SLUG = r"^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$"


def both_or_neither(first: str, second: str) -> Q:
    """Two nullable fields are either both set or both null."""
    return Q(**{f"{first}__isnull": True, f"{second}__isnull": True}) | Q(
        **{f"{first}__isnull": False, f"{second}__isnull": False}
    )


def set_exactly_when(field: str, condition: Q) -> Q:
    """A nullable field is set if and only if the condition is met."""
    return (condition & Q(**{f"{field}__isnull": False})) | (~condition & Q(**{f"{field}__isnull": True}))
