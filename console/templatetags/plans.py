"""Shows the plan of a release, and binds a form to it."""

from typing import Any

from django import template

from registry.releases.forecasts import Forecast
from registry.releases.plans import notes as plan_notes
from registry.releases.plans.notes import Note
from registry.releases.plans.plan import CONFIRMED, Plan
from registry.releases.plans.state import Action

register = template.Library()


@register.inclusion_tag("components/release_plan.html")
def show_plan(plan: Plan, *, title: str = "", notes: list[Note] | None = None) -> dict[str, Any]:
    """`title` tells the plans of one page apart. `notes` replace the plan's own."""
    notes = plan_notes.list_notes(plan) if notes is None else notes
    objection = plan_notes.describe_objection(plan)
    tone = "warn" if any(note.is_warning for note in notes) else "note"
    repeated = [change for undone in plan.undone_rollbacks for change in undone.repeated]
    repeated_values = {(change.path, change.after_text) for change in repeated}
    lists_changes = plan.step.action == Action.APPROVE and plan.is_behind
    changes = plan.changes if lists_changes else []
    rows = [(change, (change.path, change.after_text) in repeated_values) for change in changes]
    return {
        "plan": plan,
        "title": title,
        "notes": notes,
        "objection": objection,
        "tone": "bad" if objection else tone,
        "lists_changes": lists_changes,
        "rows": sorted(rows, key=lambda row: not row[1]),
    }


@register.inclusion_tag("components/plan_fields.html")
def bind_to_plan(plan: Plan | Forecast, name: str = "plan", *, acts: object = True) -> dict[str, Any]:
    """Bind a form to the plan that its page shows.

    `acts` is false if the form releases nothing, as with any signature but the last. It then needs no confirmation.
    """
    return {
        "name": name,
        "digest": plan.digest,
        "confirmed_digest": plan.digest + CONFIRMED,
        "lost_contracts": list(plan.lost_contracts) if acts and plan.needs_confirmation else [],
    }
