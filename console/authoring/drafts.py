"""Finds the draft that a page changes, or explains why there is none."""

from django.http import HttpResponse
from django.shortcuts import render
from django.urls import reverse

from console.current_user import get_user
from console.forms.form_pages import Link
from console.integration import subject
from console.requests import PageRequest
from registry.access import permissions
from registry.models import Integration, Revision

INCOMPLETE = "The form was incomplete and was not saved. Reload the page, and try again."


def load_draft(request: PageRequest, slug: str) -> tuple[Integration, Revision | None]:
    """Return the integration and the draft that this user may edit, or None if there is none.

    If the newest version is approved, that one is returned, and saving it starts a draft.
    """
    integration = subject.find(slug)
    draft = integration.current
    if draft is None or not permissions.may_edit(get_user(request), integration):
        return integration, None
    draft.integration = integration
    # A POST request also gets a revision that is in review, so that text typed before the review began can be shown.
    return integration, draft if draft.may_change or request.method == "POST" else None


def render_no_draft(
    request: PageRequest, integration: Integration, *, status: int = 200, next_url: str = ""
) -> HttpResponse:
    """Explain why there is no draft to edit, and what to do about it. A new draft opens at `next_url`."""
    user, revision = get_user(request), integration.current
    assert revision is not None
    design = Link("Read the design", reverse("design", args=[integration.slug]))
    if not permissions.may_edit(user):
        title, link, status = "Only architects can edit design records", design, 403
        message = "Ask an architect to change it, or an administrator to make you an architect."
    elif not permissions.may_edit(user, integration):
        title, link, status = "This integration belongs to other teams", design, 403
        message = "Ask one of its architects to change it, or an administrator to add you to one of its teams."
    elif integration.state == Integration.State.RETIRED:
        title = f"{integration.name} is retired"
        message = "It can no longer be changed. You can start a new integration from a copy."
        link = Link("New from a copy", reverse("integration-new", query={"copy": integration.slug}))
    elif revision.state == Revision.State.IN_REVIEW:
        title = f"Version {revision.version} is in review"
        message = "To continue editing, withdraw the review. Signatures given so far become void."
        link = Link("Open the review", reverse("review", args=[integration.slug]))
    else:
        context = {
            "title": "No open draft",
            "lead": f"Version {revision.version} is approved. A new draft starts as a copy of it.",
            "crumb": Link(integration.name, design.url),
            "action": reverse("draft-new", args=[integration.slug], query={"next": next_url} if next_url else None),
            "button": "Start a draft",
        }
        return render(request, "console/form.html", context, status=status)
    return render(request, "error.html", {"title": title, "message": message, "link": link}, status=status)
