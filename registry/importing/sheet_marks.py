"""Decides from the status in a sheet's rows which integrations have the mark *running*."""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass

from django.db.models import Q

from registry.access import permissions
from registry.design.phrases import format_count
from registry.importers.sheets import NewIntegration, SheetContents
from registry.importers.sheets.assignments import ENVIRONMENT, NOT_RUNNING, RUNNING
from registry.models import Event, Integration, Person, Revision
from registry.models.authoring import stages

MAX_NAMED = 5
NO_STATUS = "no-status"
NO_STATUS_OPTIONS = {NOT_RUNNING: "They are planned", RUNNING: "They run in production"}


@dataclass(frozen=True, slots=True)
class Mark:
    """An integration whose mark *running* differs from the sheet."""

    integration: Integration
    is_running: bool
    """What the sheet says."""
    was_set_by_hand: bool
    """A person has decided since the last sheet, so the sheet changes nothing."""


def compare(contents: SheetContents, versions: Mapping[str, Revision], *, by: Person) -> dict[str, Mark]:
    """Return the differences by the row's slug. `versions` are the newest ones of the existing integrations."""
    differing = {}
    for slug, version in versions.items():
        if contents.integrations[slug].is_running not in (None, version.integration.is_marked_running):
            differing[slug] = version.integration
    if not differing:
        return {}
    editable = permissions.select_editable_integrations(by).exclude(state=Integration.State.RETIRED)
    keys = [integration.pk for integration in differing.values()]
    chains = set(editable.filter(~stages.is_live_in_production(), pk__in=keys).values_list("slug", flat=True))
    events = Event.objects.filter(chain__in=chains, kind="integration.running_set").order_by("sequence")
    is_by_hand = {event.chain: "source" not in event.details for event in events}
    marks = {}
    for slug, integration in differing.items():
        if integration.slug in chains:
            marks[slug] = Mark(integration, not integration.is_marked_running, is_by_hand.get(integration.slug, False))
    return marks


def ask_about_missing_status(contents: SheetContents, new_rows: Iterable[NewIntegration]) -> int:
    """Give the rows without a status the one that is answered for all of them, and return their number.

    An integration that only has rows of other environments isn't among them. Its words get their own question.
    """
    count = 0
    for new in new_rows:
        if new.is_running is not None:
            continue
        if new.other_environments and all(new.other_environments):
            subject, words = ENVIRONMENT, new.other_environments[0]
        else:
            subject, words = NO_STATUS, ""
            count += 1
        question = contents.assignments.ask(subject, words, NO_STATUS_OPTIONS, [new.name], default=NOT_RUNNING)
        new.statuses = {question.answer}
    return count


def describe_missing(listed_slugs: Collection[str]) -> str:
    """Name what may have lost its row in a sheet that is imported again: what runs unsigned, or has a row's ID."""
    is_planned_row = Q(state=Integration.State.PROPOSED) & ~Q(sheet_id="")
    unsigned = Integration.objects.filter(stages.runs_unsigned() | is_planned_row)
    missing = unsigned.exclude(slug__in=listed_slugs).order_by("name")
    count = missing.count()
    if not count:
        return ""
    names = ", ".join(missing.values_list("name", flat=True)[:MAX_NAMED]) + (" and more" if count > MAX_NAMED else "")
    return f"Not in this file, and left as they are: {format_count(count, 'integration')} ({names})."
