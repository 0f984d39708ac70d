"""Where a team's own code describes a failure, with a preview on stored messages.

These settings are the source's *conventions*, which pages call its header mapping.
"""

from copy import copy
from dataclasses import dataclass
from functools import cached_property, partial
from http import HTTPStatus
from typing import Any

from django import forms
from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods, require_POST

from console.current_user import get_user
from console.dead_letters.retry_dialog import get_dialog_url
from console.forms import edit_pages, older_tabs
from console.forms.action_forms import ActionForm, NumberField
from console.forms.common import get_form_status
from console.forms.form_pages import FormData
from console.requests import PageRequest
from registry.access import permissions
from registry.dead_letters import sources
from registry.dead_letters.content import contents
from registry.models import DeadLetterSource

TEMPLATE = "console/dead_letters/sources/conventions.html"
FOLDED_FIELDS = {
    "More about the failure": (
        "consumer_header",
        "attempts_header",
        "failed_at_header",
        "event_type_header",
        "id_header",
    ),
    "What a redrive sends": (
        "original_message_field",
        "is_original_base64",
        "original_key_field",
        "original_headers_field",
        "removed_headers",
    ),
}


@dataclass(frozen=True, slots=True)
class Fold:
    title: str
    fields: list[forms.BoundField]

    @property
    def is_open(self) -> bool:
        return any(field.value() or field.errors for field in self.fields)


class ConventionsForm(forms.ModelForm):  # type: ignore[type-arg]  # generic for the checker only
    removed_headers = forms.CharField(
        required=False,
        label="Headers to remove",
        help_text="For example, your own retry counter or fields of a Redis entry. Separate names with commas.",
    )

    class Meta:
        model = DeadLetterSource
        labels = {
            "error_message_header": "Error",
            "error_class_header": "Error class",
            "stack_header": "Stack",
            "origin_header": "Origin",
            "consumer_header": "Consumer",
            "attempts_header": "Tries",
            "failed_at_header": "Time of the failure",
            "event_type_header": "Event type",
            "id_header": "ID",
            "original_message_field": "Original message",
            "is_original_base64": "It is in Base64",
            "original_key_field": "Original key",
            "original_headers_field": "Original headers",
        }
        fields = tuple(labels)
        help_texts = {
            "origin_header": "The topic or queue in which the message failed.",
            "id_header": "Used if the message has no other ID.",
            "original_message_field": "The envelope's field with the failed message. A redrive sends only this field.",
        }

    def __init__(self, posted: Any, *, initial: FormData, source: DeadLetterSource, request: PageRequest) -> None:
        super().__init__(posted, initial=initial, instance=copy(source))
        self.may_read = permissions.may_read_messages(get_user(request), source.pk)
        self.position = PreviewForm.read(request)["preview"]

    def clean_removed_headers(self) -> list[str]:
        self.instance.removed_headers = self.cleaned_data["removed_headers"].replace(",", " ").split()
        return list(self.instance.removed_headers)

    @classmethod
    def build_initial(cls, source: DeadLetterSource) -> FormData:
        initial = {name: getattr(source, name) for name in cls.base_fields}
        return initial | {"removed_headers": ", ".join(source.removed_headers)}

    @cached_property
    def preview(self) -> contents.Preview | None:
        self.is_valid()  # This copies the typed values to the instance.
        return contents.preview(self.instance, self.position) if self.may_read else None

    def list_main_fields(self) -> list[forms.BoundField]:
        return [self[name] for name in ("error_message_header", "error_class_header", "stack_header", "origin_header")]

    def list_folds(self) -> list[Fold]:
        folds = []
        for title, names in FOLDED_FIELDS.items():
            folds.append(Fold(title, [self[name] for name in names]))
        return folds

    def list_suggestions(self) -> list[tuple[str, object]]:
        suggestions = self.preview.suggestions if self.preview else {}
        return [(str(self[name].label), path) for name, path in suggestions.items() if path is not True]


class PreviewForm(ActionForm):
    preview = NumberField(default=0)
    """The position of the message that is shown."""


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def edit(request: PageRequest, source: int) -> HttpResponse:
    letter_source = _find_source(request, source)
    if request.method != "POST" and "suggest" in request.GET:
        return _render_suggestions(request, letter_source)

    def submit(cleaned: FormData) -> HttpResponse:
        sources.change_conventions(letter_source, **cleaned, by=get_user(request))
        messages.success(request, "Saved.")
        return redirect(get_dialog_url(request) or request.path)

    return edit_pages.handle(
        request,
        TEMPLATE,
        partial(ConventionsForm, source=letter_source, request=request),
        submit,
        lambda: {"source": letter_source},
        row=letter_source,
        build_initial=ConventionsForm.build_initial,
        lock=lambda _: sources.lock_source(letter_source),
    )


@never_cache
@require_POST
def show_preview(request: PageRequest, source: int) -> HttpResponse:
    letter_source = _find_source(request, source)
    form = _build_form(request, letter_source, request.POST)
    # htmx only shows the preview of a successful response, and nothing was submitted yet.
    status = HTTPStatus.OK if request.htmx else get_form_status(form)
    return render(request, TEMPLATE, {"source": letter_source, "form": form}, status=status)


@never_cache
@require_POST
def suggest(request: PageRequest, source: int) -> HttpResponse:
    return _render_suggestions(request, _find_source(request, source))


def _find_source(request: PageRequest, key: int) -> DeadLetterSource:
    source = get_object_or_404(DeadLetterSource.objects.with_related(), pk=key)
    permissions.require_source_keeper(get_user(request), source.owner)
    return source


def _build_form(request: PageRequest, source: DeadLetterSource, posted: Any) -> ConventionsForm:
    initial = ConventionsForm.build_initial(source)
    return older_tabs.add_etag(ConventionsForm(posted, initial=initial, source=source, request=request))


def _render_suggestions(request: PageRequest, source: DeadLetterSource) -> HttpResponse:
    """Show the form with suggestions in its empty fields."""
    form = _build_form(request, source, request.POST or None)
    if form.preview:
        typed = {field.name: field.value() for field in form}
        form = _build_form(request, source, typed | form.preview.suggestions)
    context = {"source": source, "form": form, "is_suggested": form.may_read}
    return render(request, TEMPLATE, context, status=get_form_status(form))
