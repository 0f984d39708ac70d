"""Keeps what was typed in *New integration* beside its file, so that the preview can be reloaded or left."""

from django.http import QueryDict

from console.importing.answer_forms import read_answers
from console.requests import PageRequest
from registry.authoring import uploads
from registry.importing.answers import Answers
from registry.models import Upload

SESSION_KEY = "first_answers"


def remember(request: PageRequest, upload: Upload, *, typed: dict[str, str], answers: dict[str, str]) -> None:
    """`typed` has the fields of *New integration*, and `answers` the same in those of the preview."""
    entries = [*_list_others(request, upload), {"upload": str(upload.pk), "typed": typed, "answers": answers}]
    request.session[SESSION_KEY] = entries[-uploads.MAX_UPLOADS :]


def forget(request: PageRequest, upload: Upload) -> None:
    request.session[SESSION_KEY] = _list_others(request, upload)


def recall_typed(request: PageRequest, upload: Upload) -> dict[str, str]:
    return _recall(request, upload, "typed")


def recall_answers(request: PageRequest, upload: Upload) -> Answers:
    fields = QueryDict(mutable=True)
    fields.update(_recall(request, upload, "answers") | {"format": upload.format})
    return read_answers(fields)


def _recall(request: PageRequest, upload: Upload, part: str) -> dict[str, str]:
    for entry in request.session.get(SESSION_KEY, ()):
        if entry["upload"] == str(upload.pk):
            return dict(entry[part])
    return {}


def _list_others(request: PageRequest, upload: Upload) -> list[object]:
    return [entry for entry in request.session.get(SESSION_KEY, ()) if entry["upload"] != str(upload.pk)]
