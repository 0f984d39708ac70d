"""Who can see and do what, and the switch for strict mode."""

from django.contrib import messages
from django.db.models import QuerySet
from django.http import HttpResponse
from django.shortcuts import redirect
from django.urls import reverse
from django.views.decorators.http import require_http_methods

from console.current_user import get_user
from console.forms.action_forms import ActionForm, TextField
from console.requests import PageRequest
from registry.access import permissions
from registry.accounts import access as modes
from registry.models import Person, filter_by_permission
from registry.support.errors import DomainError
from registry.support.shortening import shorten

MAX_NAMES = 20


class ModeForm(ActionForm):
    mode = TextField()


@require_http_methods(["GET", "HEAD", "POST"])
def set_mode(request: PageRequest) -> HttpResponse:
    if request.method != "POST":
        return redirect(reverse("people", fragment="access"))
    by = get_user(request)
    permissions.require_access_editor(by)
    mode = ModeForm.read(request)["mode"]
    if mode not in ("strict", "open"):
        raise DomainError("The mode is missing.", "Choose strict or open.")
    modes.set_mode(is_strict=mode == "strict", by=by)
    messages.success(request, f"Access is {mode} now.")
    return redirect("people")


def build_context(by: Person, *, may_manage: bool) -> dict[str, object]:
    is_strict = modes.is_strict()
    return {
        "is_strict": is_strict,
        "roles": _list_roles(by, is_strict=is_strict),
        "without_team": shorten(_select_architects_without_team(), MAX_NAMES, "architects") if may_manage else [],
    }


def _list_roles(by: Person, *, is_strict: bool) -> list[tuple[str, str, bool]]:
    """Return each role with its rights, and whether the user has it."""
    groups = set(by.groups.values_list("name", flat=True))
    is_restricted = by.is_restricted
    letters = "" if is_strict else " Reads all dead letters."
    editable = "those of their own teams" if is_strict else "all of them"
    return [
        ("Everyone", f"Reads design records, the catalog and the audit log.{letters}", not is_restricted),
        (
            "Team member",
            "Comments, and reads the dead letters of the team's integrations. Leads sign for the team.",
            by.memberships.exists(),
        ),
        ("Architect", f"Creates integrations, and edits {editable}.", "architects" in groups),
        ("Lead architect", "Edits the integrations of all teams.", "lead-architects" in groups),
        ("Approver", "Signs as approver, promotes and rolls back releases.", "approvers" in groups),
        ("On call", "Overrides live settings. Reads and redrives all dead letters.", "on-call" in groups),
        ("Administrator", "Manages people, teams, systems, brokers and service tokens.", "administrators" in groups),
        ("Auditor", "Reads everything and changes nothing.", "auditors" in groups),
        ("External", "Sees only the integrations of their own teams, with their systems and teams.", is_restricted),
    ]


def _select_architects_without_team() -> QuerySet[Person]:
    """Select the architects who can edit almost nothing in strict mode."""
    architects = Person.objects.filter(filter_by_permission("write_record"), memberships__isnull=True)
    return architects.exclude(filter_by_permission("write_any_record")).order_by("username")
