"""What the overview says of a retired integration: who retired it, and what is still served and used."""

from dataclasses import dataclass
from operator import attrgetter

from registry.authoring import lifecycle
from registry.models import Event, Integration, Release


@dataclass(frozen=True, slots=True)
class Retirement:
    event: Event | None
    """None once the event is archived."""
    environments_by_version: dict[str, list[str]]
    uses: list[lifecycle.Use]


def load_retirement(integration: Integration) -> Retirement:
    kind = lifecycle.STATE_EVENTS[Integration.State.RETIRED]
    event = Event.objects.filter(subject=f"integration/{integration.slug}", kind=kind).select_related("actor").first()
    releases = Release.objects.filter(integration=integration).in_force().select_related("revision", "environment")
    environments_by_version: dict[str, list[str]] = {}
    for release in sorted(releases.defer("body", "revision__document"), key=attrgetter("environment.position")):
        environments_by_version.setdefault(release.revision.version, []).append(release.environment.name)
    return Retirement(event, environments_by_version, lifecycle.list_uses(integration))
