"""Notices about the end of an override that is still running."""

from registry.models import Integration, Override, Person
from registry.notifications import kinds
from registry.notifications.notices import notify
from registry.support.page_paths import build_path


def notify_ending_soon(override: Override, people: set[Person]) -> None:
    integration = override.integration
    title = f"Override ends at {override.expires_at:%H:%M} UTC: {integration.name} in {override.environment.name}"
    text = f"{override.begun_by.name}’s override ends soon: “{override.reason}” Then the approved settings apply again."
    if integration.state != Integration.State.RETIRED:
        text += " If it is still needed, someone on call can extend it."
    page = build_path("override", integration.slug, override.pk)
    notify(people, kinds.OVERRIDE_ENDING, title, text, page, about=[override])


def notify_extended(override: Override, extension: Override, people: set[Person], *, by: Person) -> None:
    title = f"Override extended: {override.integration.name} in {override.environment.name}"
    text = f"{by.name} extended it until {extension.expires_at:%H:%M} UTC, and now owns it: “{extension.reason}”"
    page = build_path("override", override.integration.slug, override.pk)
    notify(people, kinds.OVERRIDE_EXTENDED, title, text, page)
