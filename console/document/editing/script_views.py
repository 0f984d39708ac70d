"""The requests of the document's script."""

from django.http import Http404, HttpResponse, JsonResponse
from django.template.loader import render_to_string
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_POST, require_safe
from pydantic import BaseModel, Field, ValidationError

from console.authoring import drafts
from console.document import page
from console.document.editing.applying import apply_edit
from console.document.editing.redrawing import PageState, redraw
from console.requests import PageRequest
from registry.access import permissions
from registry.document.inputs.edits import Edit

MAX_EDITS = 20


class Batch(BaseModel):
    edits: list[Edit] = Field(default=[], max_length=MAX_EDITS)
    page: PageState = PageState()


@require_POST
def receive_edits(request: PageRequest, slug: str) -> HttpResponse:
    """Apply the edits in their order. Answer with their outcomes, and with new HTML for the parts that have changed."""
    view = page.load_newest(request, slug)
    if not view.may_edit:
        return JsonResponse({"state": "refused", "message": "You may no longer edit this record."}, status=403)
    batch = _read_batch(request)
    if batch is None:
        return JsonResponse({"state": "refused", "message": drafts.INCOMPLETE}, status=400)
    outcomes = []
    for edit in batch.edits:
        view, outcome = apply_edit(view, edit)
        outcomes.append(outcome.model_dump(exclude={"question"}))
        if outcome.question:
            dialog = render_to_string("console/document/paste_dialog.html", {"question": outcome.question})
            outcomes[-1]["dialog"] = dialog
        if outcome.opens:
            view.unfolded = [*view.unfolded, outcome.focus]
    return JsonResponse({"outcomes": outcomes, **redraw(view, batch.page)})


def _read_batch(request: PageRequest) -> Batch | None:
    if request.content_type != "application/json":
        return None
    try:
        return Batch.model_validate_json(request.body)
    except ValidationError:
        return None


@never_cache
@require_safe
def suggest_names(request: PageRequest, slug: str) -> HttpResponse:
    """Return the names of a `?kind=` that a field suggests. Operations are those of the contract around `?place=`."""
    view = page.load_newest(request, slug)
    permissions.require_writer(view.user, view.integration)
    kind, node = request.GET.get("kind", "topics"), view.root.find_nearest_by_id(request.GET.get("place", ""))
    if kind not in ("systems", "teams", "environments", "topics", "brokers", "operations"):
        raise Http404(kind)
    return JsonResponse({"names": list(view.names.list_options(kind, node))})
