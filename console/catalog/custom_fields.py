"""The form on which administrators define a field for integrations or systems."""

from django.contrib import messages
from django.http import HttpResponse, QueryDict
from django.shortcuts import get_object_or_404, redirect
from django.views.decorators.http import require_POST

from console.catalog.forms import CustomFieldForm
from console.current_user import get_user
from console.forms import edit_pages, form_pages
from console.forms.form_pages import FormData
from console.requests import PageRequest
from registry.access import permissions
from registry.catalog import custom_fields
from registry.design.record.findings import Problem
from registry.models import CustomField
from registry.support.errors import Invalid
from registry.support.names import derive_slug


def edit(request: PageRequest, key: int = 0) -> HttpResponse:
    by = get_user(request)
    permissions.require_catalog_editor(by)
    field = get_object_or_404(CustomField, pk=key) if key else None

    def build_form(posted: QueryDict | None, initial: FormData | None = None) -> CustomFieldForm:
        form = CustomFieldForm(posted, initial=initial)
        for name in ("slug", "subject", "kind") if field else ():
            form.fields[name].disabled = True
        return form

    def submit(cleaned: FormData) -> HttpResponse:
        if field is None:
            cleaned["slug"] = cleaned["slug"] or derive_slug(cleaned["name"])[: custom_fields.MAX_SLUG_LENGTH].strip(
                ".-"
            )
            if holder := CustomField.objects.filter(slug=cleaned["slug"]).first():
                raise Invalid([Problem("slug", f"{holder.name} has this slug", "Choose another, or edit that field.")])
        saved = custom_fields.save(**cleaned, by=by)
        messages.success(request, f"{saved.name} is saved.")
        # The field's own page lists the values that are no longer choices.
        return redirect(request.path if field and custom_fields.count_former_choices(saved) else "organisation")

    def build_context() -> dict[str, object]:
        former_choices = custom_fields.count_former_choices(field) if field else {}
        return {"custom_field": field, "former_choices": list(former_choices.items())}

    template = "console/catalog/custom_field.html"
    if field is None:
        return form_pages.handle(request, template, build_form, submit, build_context)
    return edit_pages.handle(
        request,
        template,
        build_form,
        submit,
        build_context,
        row=field,
        build_initial=CustomFieldForm.build_initial,
        lock=lambda _: get_object_or_404(CustomField.objects.select_for_update(), pk=key),
    )


@require_POST
def delete(request: PageRequest, key: int) -> HttpResponse:
    by = get_user(request)
    permissions.require_catalog_editor(by)
    field = get_object_or_404(CustomField, pk=key)
    custom_fields.delete(field, by=by)
    messages.success(request, f"{field.name} is deleted.")
    return redirect("organisation")
