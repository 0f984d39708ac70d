"""Django templates that show invisible characters by their code points, so that no text can hide any."""

from typing import Any

from django.http import HttpRequest
from django.template.backends.django import DjangoTemplates, Template
from django.utils.safestring import SafeString, mark_safe

from registry.document.text.visible_html import reveal_invisible

_BUILTINS = [
    "django.templatetags.static",
    "registry.document.templatetags.basics",
    "console.omissions",
    "console.templatetags.cards",
    "console.templatetags.formatting",
    "console.templatetags.markup",
    "console.templatetags.refusals",
    "console.templatetags.system_names",
]
"""The tags and filters that need no `{% load %}`."""


class VisibleTemplates(DjangoTemplates):
    """The template engine for all pages, fragments and e-mails."""

    def __init__(self, params: dict[str, Any]) -> None:
        super().__init__(params | {"OPTIONS": params["OPTIONS"] | {"builtins": _BUILTINS}})

    def get_template(self, template_name: str) -> Any:
        return _VisibleTemplate(super().get_template(template_name))

    def from_string(self, template_code: str) -> Any:
        return _VisibleTemplate(super().from_string(template_code))


class _VisibleTemplate:
    """A template whose output has its invisible characters replaced."""

    def __init__(self, template: Template) -> None:
        self._template = template

    def __getattr__(self, name: str) -> Any:
        return getattr(self._template, name)

    def render(self, context: dict[str, Any] | None = None, request: HttpRequest | None = None) -> SafeString:
        html = self._template.render(context, request)
        return mark_safe(reveal_invisible(html))  # noqa: S308 - as safe as it was
