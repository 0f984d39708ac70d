"""Suggestions in the editor: names from the catalog and from the record itself."""

from collections.abc import Callable, Iterable

from registry.design.record import DesignRecord
from registry.models import Broker, Environment, System, Team

MAX_CHOICES = 500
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
