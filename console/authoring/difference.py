"""The differences between any two versions of an integration."""

from django.http import HttpResponse

from console.comparisons.comparison_page import render_comparison
from console.document.description_changes import list_description_changes
from console.integration import subject
from console.requests import PageRequest
from registry.authoring import verdicts
from registry.models import Version, to_version


def difference(request: PageRequest, slug: str) -> HttpResponse:
    """Compare two versions of an integration. Each is a revision or the text of a review."""
    integration = subject.find(slug)
    params = request.GET
    new = subject.get_version(integration, params.get("to", ""))
    old = subject.get_version(integration, params["from"]) if params.get("from") else _get_base_version(new)
    verdict = verdicts.judge(old, new)
    description_changes = list_description_changes(old.revision if old else None, new, verdict)
    context = {"old": old, "new": new, "verdict": verdict, "description_changes": description_changes}
    return render_comparison(request, integration, old.record if old else None, new.record, context)


def _get_base_version(new: Version) -> Version | None:
    """Return the version to compare with by default: the one that `new` is based on."""
    base = new.revision.based_on
    return to_version(base) if base else None
