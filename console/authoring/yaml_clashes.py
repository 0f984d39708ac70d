"""The choice between two values, after two people have changed the same field of the YAML."""

from django.http import HttpResponse
from django.shortcuts import render

from console.authoring import saving
from console.forms.action_forms import ActionForm, TextField
from console.forms.form_pages import FormData
from console.requests import PageRequest
from registry.design.merge import Side
from registry.models import Integration


class SidesForm(ActionForm):
    """The chosen side, "mine" or "theirs", for `all` conflicts or for each by its index."""

    all = TextField()

    def clean(self) -> FormData:
        return self.cleaned_data | {"sides": self.collect_prefixed("take-")}


def render_conflict_page(
    request: PageRequest, integration: Integration, conflict: saving.EditConflict, *, notice: str = ""
) -> HttpResponse:
    """Show both versions of each conflicting field, so that the user can choose one."""
    typed = SidesForm.read(request)
    rows = [
        {"name": f"take-{index}", "conflict": field_conflict, "chosen": _parse_side(typed, index)}
        for index, field_conflict in enumerate(conflict.merged.conflicts)
    ]
    context = {
        "integration": integration,
        "revision": conflict.work.draft,
        "clash": conflict,
        "rows": rows,
        "notice": notice,
        "writers": conflict.work.name_other_writers(),
    }
    return render(request, "console/authoring/edit_clash.html", context, status=409)


def parse_chosen_sides(request: PageRequest, conflict: saving.EditConflict) -> dict[str, Side] | None:
    """Return the chosen side for each field, or None if a choice is missing."""
    typed = SidesForm.read(request)
    sides = {
        field_conflict.path: _parse_side(typed, index) for index, field_conflict in enumerate(conflict.merged.conflicts)
    }
    chosen_sides = {path: side for path, side in sides.items() if side is not None}
    return chosen_sides if len(chosen_sides) == len(sides) else None


def _parse_side(typed: FormData, index: int) -> Side | None:
    side = typed["all"] or typed["sides"].get(str(index))
    sides: dict[str | None, Side] = {"mine": "mine", "theirs": "theirs"}
    return sides.get(side)
