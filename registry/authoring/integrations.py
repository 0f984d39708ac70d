"""Creates integrations."""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from django.db import IntegrityError, transaction
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.authoring import revisions
from registry.authoring.uploads import Source
from registry.design.record import DesignRecord
from registry.design.record.findings import Problem
from registry.models import Integration, Person, Revision
from registry.support.errors import Invalid
from registry.support.validation import Validator
from registry.withholding import guards

RESERVED = frozenset({"new", "stream", events.REGISTRY})
"""Slugs that are used in URLs, or as the name of an audit chain."""


@dataclass(frozen=True, slots=True)
class NewDraft:
    """The checked input for a new integration."""

    name: str
    slug: str
    record: DesignRecord
    sheet_id: str = ""


@transaction.atomic
def create(
    *,
    name: str,
    slug: str,
    project: str = "",
    document: Mapping[str, Any] | None = None,
    by: Person,
    source: Source | None = None,
) -> Integration:
    """Create an integration with the draft 0.1, either empty or from a document. `project` is added to its overview.

    `source` is the file the document was imported from.
    """
    permissions.require_creator(by)
    new = validate(name=name, slug=slug, project=project, document=document or {})
    now = timezone.now()
    draft = build_draft(new, by=by, at=now)
    integration = draft.integration
    _insert(integration)
    revisions.write(integration, draft, new.record, at=now)
    if draft.document:
        revisions.note_contribution(draft, by=by, at=now)
    integration.current = draft
    integration.save()
    record_creation(draft, by=by, source=source)
    return integration


def validate(*, name: str, slug: str, project: str = "", document: Mapping[str, Any]) -> NewDraft:
    """Raises Invalid."""
    validator = Validator()
    name = validator.clean_line("name", name)
    slug = validator.clean_slug("slug", slug, reserved=RESERVED)
    project = validator.clean_line("project", project, max_length=300, required=False, verbatim=True)
    validator.raise_if_invalid()
    guards.refuse_typed({"name": name}, slug=slug)
    record = revisions.parse(_add_project(document, project))
    guards.refuse_in_record(record)
    return NewDraft(name, slug, record)


def build_draft(new: NewDraft, *, by: Person, at: datetime) -> Revision:
    """Return the empty version 0.1 with its integration, both unsaved."""
    integration = Integration(
        slug=new.slug, name=new.name, sheet_id=new.sheet_id, created_by=by, created_at=at, updated_at=at
    )
    return Revision(integration=integration, number=1, major=0, minor=1, created_by=by, created_at=at)


def record_creation(draft: Revision, *, by: Person, source: Source | None) -> None:
    details: dict[str, Any] = {
        "name": draft.integration.name,
        "version": draft.version,
        "content_hash": draft.content_hash,
    }
    if source:
        details["imported"] = source.event_data
    events.record_change("integration.created", draft.integration, details, by=by)


def _insert(integration: Integration) -> None:
    try:
        with transaction.atomic():
            integration.save(force_insert=True)
    except IntegrityError:
        problem = Problem("slug", f"{integration.slug} is taken", "Choose another name, or open that integration.")
        raise Invalid([problem]) from None


def _add_project(document: Mapping[str, Any], project: str) -> Mapping[str, Any]:
    overview = document.get("overview", {})
    if not project or not isinstance(overview, Mapping):
        return document
    return {**document, "overview": {**overview, "project": project}}
