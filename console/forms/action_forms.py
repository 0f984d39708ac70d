"""Forms for actions whose input a service judges.

Their fields convert what was sent and refuse nothing, so that the console and the API refuse the same values in the
same words.
"""

from typing import Any

from django import forms
from django.http import HttpRequest

from console.forms.numbers import parse_number


class _LenientField(forms.Field):
    def __init__(self, *, default: object = "") -> None:
        super().__init__(required=False)
        self.default = default


class TextField(_LenientField):
    """Text exactly as it was typed, or the default if the control wasn't sent."""

    def to_python(self, value: str | None) -> object:
        if value is None:
            return self.default
        return value


class LineField(_LenientField):
    """Text with single spaces between its words."""

    def to_python(self, value: str | None) -> str:
        return " ".join((value or "").split())


class NumberField(_LenientField):
    """A whole number, or the default if something else was sent."""

    def __init__(self, *, default: int | None = None) -> None:
        super().__init__(default=default)

    def to_python(self, value: str | None) -> object:
        number = parse_number((value or "").strip())
        if number is None:
            return self.default
        return number


class FlagField(_LenientField):
    """Whether the control was sent, whatever its value."""

    def to_python(self, value: str | None) -> bool:
        return value is not None


class TextListField(_LenientField):
    widget = forms.MultipleHiddenInput

    def to_python(self, value: list[str] | None) -> list[str]:
        return list(value or [])


class NumberListField(_LenientField):
    """The keys of rows. Anything else is left out."""

    widget = forms.MultipleHiddenInput

    def to_python(self, value: list[str] | None) -> list[int]:
        return [number for text in value or [] if (number := parse_number(text))]


class ActionForm(forms.Form):
    @classmethod
    def read(cls, request: HttpRequest) -> dict[str, Any]:
        """Return the values of the fields. Without a POST request, they are the defaults."""
        form = cls(request.POST)
        form.full_clean()
        return form.cleaned_data

    def collect_prefixed(self, prefix: str) -> dict[str, str]:
        """Return the values of the controls that a page numbers or names itself, by the rest of their names."""
        return {name.removeprefix(prefix): self.data[name] for name in self.data if name.startswith(prefix)}


class ReasonForm(ActionForm):
    reason = TextField()


class NoteForm(ActionForm):
    note = TextField()


class EtagForm(ActionForm):
    etag = TextField()
