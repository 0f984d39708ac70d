"""A row of the inbox or of Problems: what, where, since when, and its one action."""

from dataclasses import dataclass
from datetime import datetime
from typing import Any
from urllib.parse import urlsplit

from registry.notifications.task_kinds import TaskKind
from registry.support.page_paths import build_path, find_integration_slug

NOW, LATE, DUE, DISCUSSION, NEWS = range(5)
"""Levels of urgency, the most urgent first."""


@dataclass(frozen=True, slots=True)
class ActionRow:
    urgency: int
    moment: datetime | None
    at_label: str
    """What `moment` stands for, such as "due" or "since"."""
    icon: str
    title: str
    detail: str
    """Details next to the title: a version, an environment or a field."""
    text: str
    url: str
    action: str
    action_url: str = ""
    """Where the action leads, if not to `url`."""
    posts: tuple[str, Any] | None = None
    """The name and value of the action's button, if the action changes something."""
    finding: Any = None
    """The finding whose places are linked below the text."""
    is_new: bool = False
    begins_at_top: bool = False
    """Whether the work begins at the top of its page, and not at a thread."""
    integration_slug: str = ""
    """Set if the row concerns an integration, but `url` isn't one of its pages."""
    is_shown_whole: bool = False
    """Whether its text isn't shortened, because no page has the rest."""

    @property
    def is_outage(self) -> bool:
        return self.urgency == NOW

    @property
    def is_late(self) -> bool:
        return self.urgency == LATE


@dataclass(frozen=True, slots=True, kw_only=True)
class Task(ActionRow):
    """A row that waits for a person."""

    kind: TaskKind
    subject_id: int | str = ""
    """Distinguishes tasks of the same kind that have the same `url`."""
    is_mailed: bool = True

    @property
    def key(self) -> str:
        return f"{self.kind} {self.subject_id or self.url}"


def get_page(url: str) -> str:
    """Return the path by which rows are merged. The document of a version and its review count as one page."""
    path = urlsplit(url).path
    slug = find_integration_slug(path)
    if slug and path == build_path("design", slug):
        return build_path("review", slug)
    return path
