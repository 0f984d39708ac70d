"""Who can see and do what, and the switch for strict mode."""

from django.contrib import messages
from django.db.models import QuerySet
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.views.decorators.http import require_http_methods

from console.current_user import get_user
from console.requests import PageRequest
from registry.access import permissions
from registry.models import Person, filter_by_permission
from registry.services.accounts import access as modes
from registry.support.errors import DomainError

MAX_NAMES = 20


@require_http_methods(["GET", "HEAD", "POST"])
def access(request: PageRequest) -> HttpResponse:
    by = get_user(request)
    if request.method == "POST":
        permissions.require_access_editor(by)
        mode = request.POST.get("mode")
        if mode not in ("strict", "open"):
            raise DomainError("The mode is missing.", "Choose strict or open.")
        modes.set_mode(is_strict=mode == "strict", by=by)
        messages.success(request, f"Access is {mode} now.")
        return redirect("access")
    may_manage = permissions.may_manage_catalog(by)
    context = {
        "is_strict": modes.is_strict(),
        "may_manage": may_manage,
        "may_read_people": may_manage or permissions.may_read_people(by),
        "roles": set(by.groups.values_list("name", flat=True)),
        "without_team": _select_architects_without_team()[:MAX_NAMES] if may_manage else [],
    }
    return render(request, "console/accounts/access.html", context)


def _select_architects_without_team() -> QuerySet[Person]:
    """Select the architects who can edit almost nothing in strict mode."""
    architects = Person.objects.filter(filter_by_permission("write_record"), is_active=True, memberships__isnull=True)
    return (
        architects.exclude(pk__in=Person.objects.filter(filter_by_permission("write_any_record")))
        .distinct()
        .order_by("username")
    )
