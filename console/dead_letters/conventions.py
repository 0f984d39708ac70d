"""Where a team's own code describes a failure, with a preview on stored messages."""

from copy import copy

from django import forms
from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods

from console.current_user import get_user
from console.dead_letters.retry_dialog import get_dialog_url
from console.forms.common import add_form_errors
from console.forms.numbers import parse_number
from console.requests import PageRequest
from registry.access import permissions
from registry.dead_letters import sources
from registry.dead_letters.content import contents
from registry.models import DeadLetterSource
from registry.support.errors import Conflict, Invalid, NotAllowed


class ConventionsForm(forms.ModelForm):  # type: ignore[type-arg]  # generic for the checker only
    removed_headers = forms.CharField(
        required=False, label="Headers to remove", help_text="Such as your own count of retries, separated by commas."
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
            "origin_header": "The topic or queue in which it failed.",
            "id_header": "If it has no other.",
            "original_message_field": "If a dead letter is an envelope. A retry then sends only this field.",
        }

    def clean_removed_headers(self) -> list[str]:
        self.instance.removed_headers = self.cleaned_data["removed_headers"].replace(",", " ").split()
        return list(self.instance.removed_headers)


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def edit(request: PageRequest, source: int) -> HttpResponse:
    by = get_user(request)
    letter_source = get_object_or_404(DeadLetterSource.objects.with_related(), pk=source)
    permissions.require_source_keeper(by, letter_source.owner)
    initial = {"removed_headers": ", ".join(letter_source.removed_headers)}
    form = ConventionsForm(request.POST or None, instance=copy(letter_source), initial=initial)
    may_read = permissions.may_read_messages(by, source)
    wants_suggestions = may_read and "suggest" in (request.POST or request.GET)
    if wants_suggestions:
        form = _fill_in_suggestions(form, letter_source)
    error_status = 400
    if form.is_valid() and "preview" not in request.POST and not wants_suggestions:
        try:
            sources.change_conventions(letter_source, **form.cleaned_data, by=by)
        except (Invalid, Conflict) as error:
            add_form_errors(form, error)
        except NotAllowed as error:
            add_form_errors(form, error)
            error_status = 403
        else:
            messages.success(request, "Saved. Stored messages are read again within seconds.")
            return redirect(get_dialog_url(request) or request.path)
    preview = contents.preview(form.instance, parse_number(request.POST.get("preview", "")) or 0) if may_read else None
    context = {
        "source": letter_source,
        "form": form,
        "may_read": may_read,
        "preview": preview,
        "is_suggested": wants_suggestions,
    }
    if preview:
        context["suggestions"] = {
            form[name].label: path for name, path in preview.suggestions.items() if path is not True
        }
    status = error_status if form.errors and not request.htmx else 200
    return render(request, "console/dead_letters/sources/conventions.html", context, status=status)


def _fill_in_suggestions(form: ConventionsForm, source: DeadLetterSource) -> ConventionsForm:
    """Return the form with suggestions in its empty fields."""
    form.full_clean()
    preview = contents.preview(form.instance, 0)
    values = {field.name: field.value() for field in form}
    return ConventionsForm(values | (preview.suggestions if preview else {}), instance=copy(source))
