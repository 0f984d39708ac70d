"""Refuses a name that people couldn't tell from another. Duplicates from earlier releases can still be saved."""

import itertools
from collections.abc import Iterator, Mapping
from typing import Any

from django.db.models import QuerySet

from registry.access import scoping
from registry.design.record.findings import Problem
from registry.support.errors import Invalid

FORM_SLUG = "new"
"""The page of an entry with this slug would be hidden by the form for a new one, such as /systems/new/."""
KEPT_LENGTH = 90
"""So much of a name leaves room for the longest slug."""


def refuse_taken(rows: QuerySet[Any], name: str, *, old_name: str = "") -> None:
    """Raise Invalid if an entry takes the name of another of these rows. A new entry has no `old_name`."""
    if _normalize(name) == _normalize(old_name):
        return
    noun = rows.model._meta.verbose_name
    # External users don't see every entry. So the refusal doesn't say which one has the name.
    with scoping.lift_limits():
        is_taken = rows.filter(name__iexact=" ".join(name.split())).exists()
    if is_taken:
        raise Invalid([Problem("name", f"another {noun} has this name", f"Choose a name other than “{name}”.")])


def _normalize(name: str) -> str:
    """A page shows two spaces as one."""
    return " ".join(name.lower().split())


def refuse_form_slug(noun: str, slug: str) -> None:
    if slug == FORM_SLUG:
        message = f"is the address of the form for a new {noun}"
        raise Invalid([Problem("slug", message, f"Choose a name other than “{FORM_SLUG}”.")])


def free_imported(noun: str, entries: Mapping[str, dict[str, Any]], existing_names: Mapping[str, str]) -> list[str]:
    """Add its slug to the name of each new entry of a file whose name is taken, and return a note about each.

    In Backstage, a component and its database often have one name. Both mappings are by slug. Raises Invalid.
    """
    taken = {_normalize(name) for name in existing_names.values()}
    notes = []
    for slug, entry in entries.items():
        if slug in existing_names:
            continue
        refuse_form_slug(noun, slug)
        name = entry["name"]
        entry["name"] = next(option for option in _iter_names(name, slug) if _normalize(option) not in taken)
        if entry["name"] != name:
            notes.append(f"Another {noun} is called “{name}”, so {slug} gets the name “{entry['name']}”.")
        taken.add(_normalize(entry["name"]))
    return notes


def _iter_names(name: str, slug: str) -> Iterator[str]:
    yield name
    longer_name = f"{name[:KEPT_LENGTH]} ({slug})"
    yield longer_name
    for number in itertools.count(2):
        yield f"{longer_name} {number}"
