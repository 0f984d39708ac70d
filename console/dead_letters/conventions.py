"""Where a team's own code describes a failure, with a preview on stored messages."""

from copy import copy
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
from console.error_pages import get_status
from console.forms.action_forms import ActionForm, NumberField
from console.forms.common import add_form_errors, get_form_status
from console.requests import PageRequest
from registry.access import permissions
from registry.dead_letters import sources
from registry.dead_letters.content import contents
from registry.models import DeadLetterSource
from registry.support.errors import Conflict, Invalid, NotAllowed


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
            "removes_mapped_fields": "Remove the mapped failure fields",
        }
        fields = tuple(labels)
        help_texts = {
            "origin_header": "The topic or queue in which the message failed.",
            "id_header": "Used if the message has no other ID.",
            "original_message_field": "The envelope's field with the failed message. A redrive sends only this field.",
            "removes_mapped_fields": "As in release 0.6.0. If you turn this off, list them under Headers to remove.",
        }

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        if not self.instance.removes_mapped_fields:
            del self.fields["removes_mapped_fields"]

    def clean_removed_headers(self) -> list[str]:
        self.instance.removed_headers = self.cleaned_data["removed_headers"].replace(",", " ").split()
        return list(self.instance.removed_headers)


class PreviewForm(ActionForm):
    preview = NumberField(default=0)
    """The position of the message that is shown."""


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def edit(request: PageRequest, source: int) -> HttpResponse:
    letter_source, form = _load_form(request, source)
    if request.method != "POST" and "suggest" in request.GET:
        return _render_suggestions(request, letter_source, form)
    if not form.is_valid():
        return _render_page(request, letter_source, form, status=get_form_status(form))
    try:
        sources.change_conventions(letter_source, **form.cleaned_data, by=get_user(request))
    except NotAllowed as error:
        add_form_errors(form, error)
        return _render_page(request, letter_source, form, status=get_status(error))
    except (Invalid, Conflict) as error:
        add_form_errors(form, error)
        return _render_page(request, letter_source, form, status=get_form_status(form))
    messages.success(request, "Saved. Stored messages are read again within seconds.")
    return redirect(get_dialog_url(request) or request.path)


@never_cache
@require_POST
def show_preview(request: PageRequest, source: int) -> HttpResponse:
    letter_source, form = _load_form(request, source)
    # htmx only shows the preview of a successful response, and nothing was submitted yet.
    status = get_form_status(form)
    if request.htmx:
        status = HTTPStatus.OK
    return _render_page(request, letter_source, form, status=status)


@never_cache
@require_POST
def suggest(request: PageRequest, source: int) -> HttpResponse:
    return _render_suggestions(request, *_load_form(request, source))


def _load_form(request: PageRequest, source: int) -> tuple[DeadLetterSource, ConventionsForm]:
    letter_source = get_object_or_404(DeadLetterSource.objects.with_related(), pk=source)
    permissions.require_source_keeper(get_user(request), letter_source.owner)
    initial = {"removed_headers": ", ".join(letter_source.removed_headers)}
    return letter_source, ConventionsForm(request.POST or None, instance=copy(letter_source), initial=initial)


def _render_suggestions(request: PageRequest, letter_source: DeadLetterSource, form: ConventionsForm) -> HttpResponse:
    may_read = permissions.may_read_messages(get_user(request), letter_source.pk)
    if may_read:
        form = _fill_in_suggestions(form, letter_source)
    return _render_page(request, letter_source, form, status=get_form_status(form), is_suggested=may_read)


def _render_page(
    request: PageRequest,
    letter_source: DeadLetterSource,
    form: ConventionsForm,
    *,
    status: int,
    is_suggested: bool = False,
) -> HttpResponse:
    may_read = permissions.may_read_messages(get_user(request), letter_source.pk)
    preview = contents.preview(form.instance, PreviewForm.read(request)["preview"]) if may_read else None
    context = {
        "source": letter_source,
        "form": form,
        "may_read": may_read,
        "preview": preview,
        "is_suggested": is_suggested,
    }
    if preview:
        context["suggestions"] = {
            form[name].label: path for name, path in preview.suggestions.items() if path is not True
        }
    return render(request, "console/dead_letters/sources/conventions.html", context, status=status)


def _fill_in_suggestions(form: ConventionsForm, source: DeadLetterSource) -> ConventionsForm:
    """Return the form with suggestions in its empty fields."""
    form.full_clean()
    preview = contents.preview(form.instance, 0)
    values = {field.name: field.value() for field in form}
    return ConventionsForm(values | (preview.suggestions if preview else {}), instance=copy(source))
