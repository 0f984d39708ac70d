"""Renders contracts and message bodies with Jinja.

A large record has tens of thousands of values in them, and Django's own templates take several times as long.
"""

import jinja2
from django import template
from django.conf import settings
from django.template.defaultfilters import capfirst, pluralize
from django.utils.safestring import SafeString

from console.templatetags import definitions, shown
from registry.record.contracts import Contract

register = template.Library()

_templates = jinja2.Environment(
    loader=jinja2.FileSystemLoader(settings.PROJECT / "templates"),
    autoescape=True,
    auto_reload=settings.DEBUG,
    undefined=jinja2.StrictUndefined,
)
_templates.filters |= shown.register.filters | definitions.register.filters
_templates.filters |= {"capfirst": capfirst, "pluralize": pluralize}
_templates.globals["not_stated"] = shown.NOT_STATED
_body = _templates.from_string('{% from "components/body.jinja" import body %}{{ body(schema, example) }}')


@register.simple_block_tag
def contract_section(content: str, contract: Contract, number: int) -> SafeString:
    """Show a contract. The content of the block is the definition for its protocol."""
    section = _templates.get_template("console/authoring/document/contract.jinja")
    return SafeString(section.render(contract=contract, policy=contract.policy, number=number, definition=content))


@register.simple_tag
def message_body(schema: str | None, example: str | None) -> SafeString:
    return SafeString(_body.render(schema=schema, example=example))
