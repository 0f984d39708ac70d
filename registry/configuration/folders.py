"""Plans and applies a folder: its configuration, and then its design records, which may refer to it."""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass

from django.db import transaction

from registry.access import permissions
from registry.audit import events
from registry.configuration import plans
from registry.design.record import DesignRecord
from registry.design.record.findings import InvalidRecord, Problem
from registry.importers.reading.folders import get_stem
from registry.importers.record_files import read_record
from registry.importing import record_plans
from registry.models import Integration, Person
from registry.review import applying
from registry.support.errors import Conflict, Invalid


@dataclass(frozen=True, slots=True)
class Folder:
    """The texts of configuration files by path, and the design records beside them."""

    configuration: Mapping[str, str]
    prune: bool
    """Whether entries that a list in the files lacks are deleted."""
    records: record_plans.PlanRequest

    def find_draft(self, slug: str) -> DesignRecord | None:
        for path, text in self.records.files.items():
            if get_stem(path) == slug:
                with suppress(InvalidRecord):
                    return read_record(text).record
        integration = Integration.objects.filter(slug=slug).select_related("current").first()
        return integration.current.record if integration and integration.current else None


@transaction.atomic
def build_plan(folder: Folder, *, by: Person) -> tuple[plans.Plan, list[record_plans.Step]]:
    """Return what applying the folder would do. Nothing is saved."""
    with events.postpone() as postponed_events:
        plan = plans.carry_out(folder.configuration, prune=folder.prune, find_draft=folder.find_draft, by=by)
        steps = applying.plan(folder.records, by=by)
        postponed_events.clear()
    transaction.set_rollback(True)
    return plan, steps


@transaction.atomic
def apply(
    folder: Folder, *, state: str, record_states: Mapping[str, str], change_note: str, by: Person
) -> tuple[plans.Plan, list[record_plans.Step]]:
    """Save everything or nothing. The states are those of an earlier plan, which must still be current."""
    permissions.require_file_applier(by)
    with events.postpone():
        plan = plans.carry_out(folder.configuration, prune=folder.prune, find_draft=folder.find_draft, by=by)
        if plan.problems:
            raise Invalid(
                Problem(f"{problem.file}:{problem.line}", f"{problem.path or 'file'}: {problem.message}", problem.fix)
                for problem in plan.problems
            )
        if state not in ("", plan.state):
            raise Conflict("The configuration has changed since the plan was made.", "Make a new plan.")
        if not folder.records.files:
            return plan, []
        return plan, applying.apply(folder.records, states=record_states, change_note=change_note, by=by)
