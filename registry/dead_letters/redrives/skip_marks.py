"""Names the groups that may skip a redriven message, because they have had its event.

A group that no live record names never skips: it may be the failed group under a new name. Twice is better than never.
"""

import json
from collections.abc import Callable, Sequence

from registry.dead_letters.brokers import Headers
from registry.dead_letters.brokers.hazards import Answer
from registry.dead_letters.connecting import places
from registry.dead_letters.redrives.addressees import Addressee
from registry.dead_letters.redrives.route import Route
from registry.models import IndexedTopic

SKIP = "x-registry-skip"


class SkipMarks:
    """Builds the header SKIP. It caches the readers of topics, so it lasts for one plan, or one time slice."""

    def __init__(self, routes: Sequence[Route], replaces_values: Callable[[str], Answer | None]) -> None:
        self._routes = {route.name: route for route in routes if _reaches_each_group(route)}
        self._replaces_values = replaces_values
        self._readers: dict[str, set[str]] = {}

    def build_headers(self, topic: str, addressees: Sequence[Addressee], *, is_new_event: bool) -> Headers:
        groups = self.list_groups(topic, addressees, is_new_event=is_new_event)
        if not groups:
            return ()
        return ((SKIP, json.dumps({"topic": topic, "groups": groups})),)

    def list_groups(self, topic: str, addressees: Sequence[Addressee], *, is_new_event: bool) -> list[str]:
        """Return the groups that may skip the one message that is sent for these addressees."""
        route = self._routes.get(topic)
        if is_new_event or route is None:
            return []
        if any(addressee.topic != topic or addressee.group not in route.consumer_groups for addressee in addressees):
            return []
        if topic not in self._readers:
            self._readers[topic] = _load_readers(route)
        other_groups = sorted(self._readers[topic] - {addressee.group for addressee in addressees})
        # Compaction deletes the original, so that the redriven message is all that a later reader gets of its key.
        if not other_groups or self._replaces_values(topic) is not Answer.NO:
            return []
        return other_groups


def _reaches_each_group(route: Route) -> bool:
    """Whether each group gets its own copy. In a queue, a message that its one consumer skips would be lost."""
    if route.topic is None or route.topic.kind == "queue":
        return False
    return not places.is_queue(route.source.broker, route.kind)


def _load_readers(route: Route) -> set[str]:
    """Each consumer of a topic may have a record of its own."""
    topics = IndexedTopic.objects.live(route.source.broker.environment.slug).filter(name=route.name)
    return set(route.consumer_groups).union(*topics.values_list("consumer_groups", flat=True))
