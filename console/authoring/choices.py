"""Suggestions in the editor: names from the catalog and from the record itself."""

import re
from collections.abc import Callable, Iterable, Mapping

from console.fields.name_suggestions import split_names
from registry.design.record import DesignRecord
from registry.design.record.base import MAX_LIST_LENGTH, is_slug
from registry.models import Broker, Environment, System, Team
from registry.services.validation import is_storable

MAX_CHOICES = 500
_SYSTEM_FIELD = re.compile(r"\w+\.\d+\.(system|consumer|provider|producer|published_by|consumed_by)")
Names = list[tuple[str, str]]

_FROM_CATALOG: dict[str, Callable[[], Iterable[tuple[str, str]]]] = {
    "systems": lambda: System.objects.order_by("name").values_list("slug", "name"),
    "teams": lambda: Team.objects.order_by("name").values_list("slug", "name"),
    "environments": lambda: Environment.objects.values_list("slug", "name"),
    "brokers": lambda: Broker.objects.order_by("slug").values_list("slug", "slug").distinct(),
}


def list_by_kind(kinds: Iterable[str], record: DesignRecord) -> dict[str, Names]:
    """Return the names of each kind, both as stored and as displayed."""
    topics = [(topic.name, topic.name) for topic in record.topics if topic.name]
    return {
        kind: topics if kind == "topics" else list(_FROM_CATALOG[kind]()[:MAX_CHOICES])  # type: ignore[index]
        for kind in sorted(kinds)
    }


def replace_system_names(post: Mapping[str, str]) -> dict[str, str]:
    """Return a form with slugs in place of the names of systems, because a slug need not follow from the name."""
    form = dict(post.items())
    for field, text in post.items():
        typed_names = split_names(text) if _SYSTEM_FIELD.fullmatch(field) and is_storable(text) else []
        if len(typed_names) <= MAX_LIST_LENGTH and not all(is_slug(name) for name in typed_names):
            form[field] = ", ".join(find_slug(name) for name in typed_names)
    return form


def find_slug(name: str) -> str:
    systems = [] if is_slug(name) else list(System.objects.filter(name__iexact=name)[:2])
    return systems[0].slug if len(systems) == 1 else name
