"""Renders contracts and message bodies with Jinja.

A large record has tens of thousands of values in them, and Django's own templates take several times as long.
"""

from functools import partial

import jinja2
from django import template
from django.conf import settings
from django.template.defaultfilters import pluralize
from django.utils.safestring import SafeString
from jinja2.ext import Extension

from console.highlight import coloured
from console.templatetags import definitions, shown
from registry.record.contracts import Contract

register = template.Library()

MAX_CONTRACTS_WITH_COLOURED_SCHEMAS = 20
"""In a larger record, colouring the folded schemas would add tens of thousands of elements to the page."""


class _Unindented(Extension):
    """Removes the indentation of the templates, which would be a large part of the page. Values keep theirs."""

    def preprocess(self, source: str, name: str | None, filename: str | None = None) -> str:
        return "\n".join(line.lstrip() for line in source.splitlines())


_templates = jinja2.Environment(
    loader=jinja2.FileSystemLoader(settings.PROJECT / "templates"),
    autoescape=True,
    extensions=[_Unindented],
    auto_reload=settings.DEBUG,
    undefined=jinja2.StrictUndefined,
)
_templates.filters |= shown.register.filters | definitions.register.filters
_templates.filters |= {
    "pluralize": pluralize,
    "formatted": partial(coloured, language="json", max_length=0),
}
_templates.globals["not_stated"] = shown.NOT_STATED
_body = _templates.from_string('{% from "components/body.jinja" import body %}{{ body(schema, example) }}')


@register.simple_block_tag
def contract_section(content: str, contract: Contract, number: int, total: int) -> SafeString:
    """Show a contract. The content of the block is the definition for its protocol."""
    section = _templates.get_template("console/authoring/document/contract.jinja")
    is_large = total > MAX_CONTRACTS_WITH_COLOURED_SCHEMAS
    return SafeString(
        section.render(contract=contract, policy=contract.policy, number=number, definition=content, is_large=is_large)
    )


@register.simple_tag
def message_body(schema: str | None, example: str | None) -> SafeString:
    return SafeString(_body.render(schema=schema, example=example))
