"""Stores what the plan of an import shows."""

from contextlib import suppress

from django.db import transaction

from registry.authoring import attachments, descriptions, integrations, revisions, starting
from registry.catalog import entries
from registry.design.record.base import MAX_LIST_LENGTH
from registry.importing import plans
from registry.importing.plans import ImportPlan
from registry.models import Event, Integration, Person, Revision, Upload
from registry.models.audit import IMPORTED
from registry.support.errors import Conflict, NotAllowed


@transaction.atomic
def create_drafts(plan: ImportPlan, *, by: Person) -> list[Integration]:
    """Create one integration, or one for each selected heading."""
    _require_settled(plan)
    parts = plans.split_plan(plan) if plan.answers.is_split and plan.answers.only else [plan]
    slug = parts[0].answers.chosen_slug
    if _list_earlier_presses(plan, slug, "integration.created", by=by):
        raise AlreadyImported(slug)
    return [_create(part, by=by) for part in parts]


@transaction.atomic
def update_draft(plan: ImportPlan, draft: Revision, *, etag: str, by: Person) -> bool:
    """Save the import like any edit. Return whether an API description was saved."""
    _require_settled(plan)
    slug = draft.integration.slug
    for event in _list_earlier_presses(plan, slug, IMPORTED, by=by):
        if event.details["before"]["etag"] == etag:
            raise AlreadyImported(slug)
    _store_references(plan, by=by)
    revisions.save(draft, plan.document, by=by, if_match=etag, source=plan.source)
    were_saved = [descriptions.save(draft, description, by=by) for description in plan.descriptions]
    return any(were_saved)


class Unsettled(Conflict):
    """The answers have to change before the plan can be stored."""


class AlreadyImported(Exception):
    """The button was pressed twice."""

    def __init__(self, slug: str) -> None:
        super().__init__(slug)
        self.slug = slug


def _list_earlier_presses(plan: ImportPlan, slug: str, kind: str, *, by: Person) -> list[Event]:
    """Return the events of this kind that the user has already caused with this upload."""
    # The second press of a double click waits here, and then finds the event of the first.
    Upload.objects.select_for_update(no_key=True).filter(pk=plan.upload.pk).values("pk").first()
    events = Event.objects.filter(chain=slug, kind=kind, actor=by, data__contains=plan.upload.sha256)
    return list(events.filter(at__gte=plan.upload.created_at))


def _require_settled(plan: ImportPlan) -> None:
    if plan.has_too_many:
        fix = f"Tick what this integration uses: a contract takes up to {MAX_LIST_LENGTH} operations."
        raise Unsettled("Nothing was saved.", fix)
    if plan.needs_choice:
        raise Unsettled("Nothing was saved.", "Tick what this integration uses, or choose the whole file.")
    if plan.contradictions:
        raise Unsettled("Nothing was saved: a ticked suggestion contradicts another value.", "Untick one of them.")
    if "" in plan.answers.spellings:
        raise Unsettled("Nothing was saved: the name of a system needs a letter or a digit.", "Type another name.")


def _create(plan: ImportPlan, *, by: Person) -> Integration:
    _store_references(plan, by=by)
    integration = integrations.create(
        name=plan.answers.name,
        slug=plan.answers.chosen_slug,
        project=plan.answers.project,
        document=plan.document,
        by=by,
        source=plan.source,
    )
    assert integration.current is not None
    for description in plan.descriptions:
        descriptions.save(integration.current, description, by=by)
    return integration


def _store_references(plan: ImportPlan, *, by: Person) -> None:
    systems = plan.build_new_systems()
    teams = {
        slug: starting.find_or_add_team(name, path=f"the team of {slug}", by=by)
        for slug, name in plan.typed_teams.items()
    }
    for system in systems:
        own_team = teams.get(system.slug, system.team)
        with suppress(NotAllowed):  # The catalog has it, hidden from an external user.
            entries.save_system(
                slug=system.slug, name=system.name, team=own_team, is_external=system.is_external, by=by
            )
    for slug, team in teams.items():
        entries.adopt_team(slug, team, by=by)
    attachments.store_imported(plan.parsed.attachments, plan.record)
