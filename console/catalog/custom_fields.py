"""The fields that an organisation defines. All users can read them; administrators can change them."""

from django.contrib import messages
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render

from console.catalog.forms import CustomFieldForm
from console.current_user import get_user
from console.forms import add_form_errors
from console.requests import PageRequest
from registry.access import permissions
from registry.models import CustomField
from registry.services.catalog import custom_fields
from registry.support.errors import DomainError


def field_list(request: PageRequest) -> HttpResponse:
    context = {"fields": CustomField.objects.all(), "may_manage": permissions.may_manage_catalog(get_user(request))}
    return render(request, "console/catalog/custom_fields.html", context)


def edit(request: PageRequest, key: int = 0) -> HttpResponse:
    by = get_user(request)
    permissions.require_catalog_editor(by)
    field = get_object_or_404(CustomField, pk=key) if key else None
    if field and "delete" in request.POST:
        custom_fields.delete(field, by=by)
        messages.success(request, f"{field.name} is deleted.")
        return redirect("custom-fields")
    form = CustomFieldForm(request.POST or None, initial=CustomFieldForm.build_initial(field) if field else None)
    for name in ("slug", "subject", "kind") if field else ():
        form.fields[name].disabled = True
    if form.is_valid() and not field and CustomField.objects.filter(slug=form.cleaned_data["slug"]).exists():
        form.add_error("slug", "Another field has this name.")
    if form.is_valid():
        try:
            saved = custom_fields.save(**form.cleaned_data, by=by)
        except DomainError as error:
            add_form_errors(form, error)
        else:
            messages.success(request, f"{saved.name} is saved.")
            # The field's own page lists the values that are no longer choices.
            return redirect(request.path if field and custom_fields.count_former_choices(saved) else "custom-fields")
    former_choices = custom_fields.count_former_choices(field) if field else {}
    context = {"form": form, "custom_field": field, "former_choices": list(former_choices.items())}
    return render(request, "console/catalog/custom_field.html", context, status=400 if form.errors else 200)
