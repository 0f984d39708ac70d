"""Form fields and functions used by several features."""

from http import HTTPStatus
from typing import Any

from django import forms

from registry.design.phrases import upper_first
from registry.support.errors import DomainError, Invalid

SLUG_HELP = "For URLs and files: lower-case letters, digits, dots and hyphens. It can't be changed later."
MAX_CHOICES = 200
"""The maximum number of choices in a menu."""


class SlugChoiceField(forms.ModelChoiceField):  # type: ignore[type-arg]  # generic for the checker only
    """A system or team by its slug. Shown as a menu if there are few choices, or else as a text field."""

    def __init__(self, queryset: Any, *, help_text: str, required: bool = True, empty_label: str = "Choose…") -> None:
        super().__init__(
            queryset, to_field_name="slug", help_text=help_text, required=required, empty_label=empty_label
        )

    def __deepcopy__(self, memo: Any) -> SlugChoiceField:
        """Each form has its own copy of the field, which counts the choices again."""
        field = super().__deepcopy__(memo)
        assert field.queryset is not None
        if field.queryset[: MAX_CHOICES + 1].count() > MAX_CHOICES:
            field.widget = forms.TextInput(attrs={"maxlength": 100, "spellcheck": "false", "autocapitalize": "off"})
            field.widget.is_required = field.required
            field.help_text = f"Enter the short name. {self.help_text}"
        return field

    def to_python(self, value: Any) -> Any:
        return super().to_python(value.strip().lower() if isinstance(value, str) else value)


def add_form_errors(form: forms.BaseForm, error: DomainError) -> None:
    """Show the error of a service on a form, next to the fields that it is about."""
    if not isinstance(error, Invalid):
        form.add_error(None, f"{error.message.rstrip('.')}. {error.fix}")
        return
    for problem in error.problems:
        name = problem.path.removeprefix("minimums.")
        name = getattr(form, "field_names", {}).get(name, name)
        text = f"{upper_first(problem.message)}. {problem.fix}"
        form.add_error(name if name in form.fields else None, text)


def get_form_status(form: forms.BaseForm) -> HTTPStatus:
    """Return the status of a page with this form. An invalid form is a 400 on every page."""
    if form.errors:
        return HTTPStatus.BAD_REQUEST
    return HTTPStatus.OK
