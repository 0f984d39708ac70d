"""Finds the text of a version by its number, including reviewed texts that were edited afterwards."""

import re
from dataclasses import dataclass

from registry.design.record import DesignRecord

from ..authoring.integrations import Integration
from ..authoring.revisions import Revision
from .reviews import Review

VERSION_PATTERN = re.compile(r"([0-9]{1,6})\.([0-9]{1,6})", re.ASCII)
ALIASES = ("draft", "in-force")


@dataclass(frozen=True, slots=True)
class Version:
    """A text that can be read, compared and restored. A reviewed text remains a version of its own if its draft was
    edited afterwards.
    """

    number: str
    revision: Revision
    review: Review | None = None

    def __str__(self) -> str:
        return self.number

    @property
    def record(self) -> DesignRecord:
        """The text as a DesignRecord, in the current format."""
        return (self.review or self.revision).record

    @property
    def state(self) -> str:
        """The state of the version, or the result of its round of review."""
        return (self.review or self.revision).state

    @property
    def content_hash(self) -> str:
        """The hash to which a signature is bound."""
        return (self.review or self.revision).content_hash


def to_version(revision: Revision) -> Version:
    """Return the current text of a version."""
    return Version(revision.version, revision)


def find_version(integration: Integration, name: str) -> Version | None:
    """Return the version with this name: 1.2, `draft` or `in-force`."""
    if name in ALIASES:
        return _resolve_alias(integration, name)
    numbers = VERSION_PATTERN.fullmatch(name)
    if numbers is None:
        return None
    for revision in (integration.current, integration.in_force):
        if revision is not None and revision.version == name:
            return to_version(revision)
    revisions = integration.revisions.select_related("created_by")
    numbered_revision = revisions.filter(major=int(numbers[1]), minor=int(numbers[2])).first()
    if numbered_revision is not None:
        return to_version(numbered_revision)
    review = integration.reviews.select_related("revision").defer("revision__document").filter(version=name).first()
    return None if review is None else Version(name, review.revision, review)


def _resolve_alias(integration: Integration, name: str) -> Version | None:
    revision = integration.in_force if name == "in-force" else integration.current
    matches_alias = revision is not None and (name == "in-force" or revision.pk != integration.in_force_id)
    return to_version(revision) if revision is not None and matches_alias else None
