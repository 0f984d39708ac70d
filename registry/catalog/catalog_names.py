"""Finds systems, teams and environments by the names that people read."""

from typing import Any

from django.db.models import Q

from registry.models import Environment, System, Team
from registry.support.names import derive_slug
from registry.support.validation import is_storable

MODELS: dict[str, Any] = {"systems": System, "teams": Team, "environments": Environment}


def find_slugs(kind: str, name: str) -> list[str]:
    """Return the entries of the catalog that a typed name may mean."""
    if not is_storable(name):
        return []
    entries = MODELS[kind].objects.filter(Q(name__iexact=name) | Q(slug=derive_slug(name)))
    names = dict(entries.values_list("slug", "name"))
    if name in names:
        return [name]
    return [slug for slug in names if names[slug].casefold() == name.casefold()] or list(names)
