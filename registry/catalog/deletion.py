"""Refuses to delete what is still in use."""

from typing import Any

from django.db import models

from registry.support.errors import Conflict

MAX_NAMES = 3


def refuse_if_used(name: str, users: models.QuerySet[Any], noun: str, fix: str, *, label: str) -> None:
    """Raise Conflict if there are `users`, and name the first ones by their field `label`."""
    labels = list(users.order_by(label).values_list(label, flat=True).distinct()[: MAX_NAMES + 1])
    if labels:
        names = ", ".join(labels[:MAX_NAMES]) + (" and more" if labels[MAX_NAMES:] else "")
        raise Conflict(f"{name} is in use by {noun}: {names}.", fix)


def delete_row(row: models.Model, name: str, fix: str) -> None:
    """Delete a row unless history refers to it. Django's own check would load all of that history."""
    for relation in row._meta.get_fields(include_hidden=True):
        if not isinstance(relation, models.ManyToOneRel) or relation.on_delete is not models.PROTECT:
            continue
        model = relation.field.model
        if model._base_manager.filter(**{relation.field.name: row}).exists():
            raise Conflict(f"{name} can't be deleted, because it has {model._meta.verbose_name_plural}.", fix)
    row.delete()
