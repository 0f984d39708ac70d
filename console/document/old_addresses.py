"""The addresses that the editors of earlier releases use."""

from django.contrib import messages
from django.http import Http404, HttpResponse, JsonResponse
from django.shortcuts import redirect
from django.urls import reverse
from django.views.decorators.http import require_POST

from console.document.links import build_field_url, build_section_url
from console.integration import subject
from console.requests import PageRequest
from registry.design.record import SECTIONS

OUTDATED = "This form is from before an upgrade. Copy what you typed last, and enter it in Design."


def redirect_to_document(request: PageRequest, slug: str, section: str = "") -> HttpResponse:
    if section not in ("", *SECTIONS):
        raise Http404(section)
    integration = subject.find(slug)
    if request.method == "POST":
        messages.error(request, f"Nothing was saved. {OUTDATED}")
    elif pointer := request.GET.get("at"):
        return redirect(build_field_url(integration, pointer))
    elif section:
        return redirect(build_section_url(integration, section))
    return redirect(reverse("design", args=[slug]))


@require_POST
def refuse_autosave(request: PageRequest, slug: str, section: str) -> JsonResponse:
    """A form that is still open shows this message, and keeps its text."""
    subject.find(slug)
    return JsonResponse({"state": "refused", "said": OUTDATED}, status=409)


def refuse_script(request: PageRequest, slug: str) -> JsonResponse:
    """Refuse the edit of a page that was opened with release 0.5.0. The page shows the message and keeps its text."""
    subject.find(slug)
    return JsonResponse({"state": "refused", "message": OUTDATED}, status=409)
