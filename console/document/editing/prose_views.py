"""What the script asks for while someone writes prose: pasted HTML and cells as Markdown, pictures, and names."""

from django.db import transaction
from django.db.models import Q, Value
from django.db.models.functions import Concat
from django.http import JsonResponse
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_POST, require_safe

from console.current_user import get_user
from console.forms.action_forms import ActionForm, TextField
from console.forms.uploads import read_files
from console.integration import discussion, subject
from console.requests import PageRequest
from registry.access import permissions
from registry.access.scoping.people import select_people
from registry.authoring import attachments, revisions
from registry.design.record.findings import InvalidRecord
from registry.document.pasted import note_tables, rich_text
from registry.models import Integration, Person
from registry.support.errors import DomainError
from registry.support.validation import is_storable

MAX_SUGGESTIONS = 8


class PasteForm(ActionForm):
    html = TextField()
    cells = TextField()
    """Lines with tabs between their cells."""


@require_POST
def receive_paste(request: PageRequest, slug: str) -> JsonResponse:
    """Attach the pictures, and answer with the HTML as Markdown. The script puts that into its field."""
    integration, by = subject.find(slug), get_user(request)
    permissions.require_writer(by, integration)
    try:
        pasted = PasteForm.read(request)
        prose = rich_text.read_prose(pasted["html"])
        if pictures := prose.pictures | dict(read_files(request)):
            _attach(integration, pictures, by=by)
    except InvalidRecord as error:
        return JsonResponse({"state": "refused", "message": f"The text {error.problems[0].message}."}, status=400)
    except DomainError as error:
        return JsonResponse({"state": "refused", "message": discussion.describe_error(error, "picture")}, status=400)
    markdown = prose.markdown or note_tables.convert_cells(pasted["cells"], "")
    return JsonResponse({"markdown": markdown, "remarks": prose.remarks, "has_attached": bool(pictures)})


@transaction.atomic
def _attach(integration: Integration, pictures: dict[str, bytes], *, by: Person) -> None:
    draft = subject.get_revision(integration, "")
    if draft.pk == integration.in_force_id:
        draft = revisions.start_draft(integration, by=by)
    attachments.attach(draft, pictures, by=by)


@never_cache
@require_safe
def suggest_people(request: PageRequest, slug: str) -> JsonResponse:
    """Return the people whose username, name or last name begins with `?q=`."""
    subject.find(slug)
    start = request.GET.get("q", "")[:100]
    if not is_storable(start) or not permissions.may_comment(get_user(request)):
        return JsonResponse({"people": []})
    people = select_people().filter(is_active=True).alias(whole_name=Concat("first_name", Value(" "), "last_name"))
    people = people.filter(
        Q(username__istartswith=start) | Q(whole_name__istartswith=start) | Q(last_name__istartswith=start)
    )
    people = people.order_by("first_name", "username")[:MAX_SUGGESTIONS]
    return JsonResponse({"people": [{"username": person.username, "name": person.name} for person in people]})
