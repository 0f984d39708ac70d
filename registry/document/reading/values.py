"""Draws one value for reading, in the document's words."""

import json
import re

from django.utils.html import conditional_escape, escape, format_html
from django.utils.safestring import SafeString

from registry.design.diff.wording import list_links
from registry.document.comparing import marking, schema_fields
from registry.document.document_view import DocumentView
from registry.document.fields import shown_units
from registry.document.nodes import NEW_ROW, Node
from registry.document.pickers import SAFE_TO_REPEAT
from registry.document.reading.drawing import Drawing
from registry.document.reading.field_descriptions import describe_custom_field, describe_field
from registry.document.templating import render_template
from registry.document.wording import format_value, format_waits

_LONG_NAME = re.compile(r"[^\s-]{21,}")
_LONG_WORD = re.compile(r"[^\s_-]{21}")
"""Only these may break anywhere. A table would otherwise squeeze short words too."""
_BLANK = re.compile(r'class="(?:value|entry)[a-z -]* is-blank[^<>]*>')
_LITERAL_FIELDS = (
    "url",
    "address",
    "token_endpoint",
    "header",
    "idempotency_header",
    "scopes",
    "webhook",
    "file_pattern",
)
MAX_CONTRACTS_WITH_COLORED_SCHEMAS = 20


def draw_value(drawing: Drawing, node: Node, blank: str = "", derived: str = "") -> SafeString:
    """In a draft, a missing value is drawn as the name `blank`. `derived` is what applies while it is missing."""
    view, address = drawing.view, node.address
    classes = f"value is-{node.spec.kind}"
    has_derived_waits = derived and node.spec.name == "delays_ms" and not node.is_stated
    if node.change and node.is_value:
        content = _draw_change(drawing, node)
        if (node.answer or derived) and node.stored in (None, ()):
            content += format_html(" <ins>{}</ins>", node.answer_text or derived)
    elif node.answer_text:
        classes, content = "value is-answer", escape(node.answer_text)
    elif has_derived_waits and node.parent and format_waits(node.parent.earlier_self) != derived:
        content = marking.mark_texts(format_waits(node.parent.earlier_self), derived)
    elif node.is_stated:
        content = _draw_content(drawing, node)
    elif derived:
        content = escape(derived)
    elif blank and view.is_draft:
        classes, content = f"value {classify_blank(view, node)}", escape(blank)
        if node.spec.kind in ("choice", "yesno"):
            classes += " has-choices"
    elif node.parent and node.parent.identity == NEW_ROW:
        classes, content = "value is-new", SafeString()
    else:
        classes, content = "value not-stated", SafeString("—")
    if node.spec.name in _LITERAL_FIELDS and node.stored:
        classes += " is-literal"
    element = "div" if node.spec.kind == "code" else "span"
    return format_html(
        '<{0} class="{1}" id="{2}" data-address="{3}"{5}>{4}</{0}>',
        element,
        classes,
        node.fragment,
        address,
        content,
        draw_field_attributes(view, node, derived),
    )


def classify_blank(view: DocumentView, node: Node) -> str:
    """Return the classes of a blank. That of a new row stands for its empty list."""
    row = node.parent
    subject = row.parent if row and row.parent and row.identity == NEW_ROW else node
    return "is-blank is-needed" if subject.address in view.needed_addresses else "is-blank"


def is_blank(html: str) -> bool:
    """Users' text can't match, because its angle brackets are escaped."""
    return _BLANK.search(html) is not None


def draw_field_attributes(view: DocumentView, node: Node, derived: str = "") -> SafeString:
    """Return the value's place and its text as it is typed, from which the script makes a field."""
    if not view.has_fields or not node.is_typed or node.change == "removed":
        return SafeString()
    text = view.names.write(node)
    attributes = format_html(' data-place="{}" data-text="{}"', node.id, text)
    if (unit := shown_units.find_unit(node.spec, text or derived)) != node.spec.unit:
        attributes += format_html(' data-unit="{}"', unit)
    if custom_field := view.names.find_custom_field(node):
        attributes += format_html(' data-field="{}"', json.dumps(describe_custom_field(node, custom_field)))
    elif node.pattern == SAFE_TO_REPEAT:
        attributes += format_html(' data-field="{}"', json.dumps(describe_field(node)))
    return attributes


def _draw_change(drawing: Drawing, node: Node) -> SafeString:
    marks = marking.mark_change(node, drawing.view)
    if node.spec.name in schema_fields.SCHEMA_NAMES:
        return schema_fields.draw_change(*marking.format_sides(node, drawing.view), marks)
    if node.stored is None or node.change == "removed":
        return marks
    if node.spec.language == "markdown":
        return _draw_changed_note(drawing, node, marks)
    if drawing.node.block.takes_files and (url := _find_link(drawing, node)):
        return format_html('{} <a href="{}">Open the file</a>', marks, url)
    return marks


def _draw_changed_note(drawing: Drawing, node: Node, marks: SafeString) -> SafeString:
    """Show a note as it reads. Its source stays in sight where only that shows what changed, or where links lead."""
    earlier_text, _ = marking.format_sides(node, drawing.view)
    note = _draw_content(drawing, node)
    if earlier_text or any(list_links(node.stored)):
        title = "What changed" if earlier_text else "Its source"
        return format_html('{}<details class="fold" open><summary>{}</summary>{}</details>', note, title, marks)
    return format_html('<ins>{}</ins><details class="fold"><summary>Its source</summary>{}</details>', note, marks)


def _draw_content(drawing: Drawing, node: Node) -> SafeString:
    if node.spec.kind == "code" and drawing.view.is_on_paper:
        return SafeString()
    if node.spec.language == "markdown":
        return format_html('<div class="free-text">{}</div>', drawing.view.render_note(node.stored))
    if node.spec.kind == "code":
        record = drawing.view.record
        is_large = len(record.contracts) > MAX_CONTRACTS_WITH_COLORED_SCHEMAS
        return render_template("document/code.html", {"node": node, "record": record, "is_large": is_large})
    text = format_value(node, drawing.view.names)
    content = _allow_breaks(text)
    url = _find_link(drawing, node)
    if not url:
        return content
    if drawing.view.is_editable:
        link = '{0}<a class="opens no-print" href="{1}" rel="noreferrer" aria-label="Open {2}"></a>'
        return format_html(link, content, url, text)
    return format_html('<a href="{}" rel="noreferrer">{}</a>', url, content)


def _allow_breaks(text: str) -> SafeString:
    """A long name such as that of a metric wraps after an underscore, so that its words stay whole."""
    html = SafeString(_LONG_NAME.sub(lambda name: name[0].replace("_", "_<wbr>"), conditional_escape(text)))
    return format_html('<span class="long-word">{}</span>', html) if _LONG_WORD.search(text) else html


def _find_link(drawing: Drawing, node: Node) -> str:
    block, name = drawing.node.block, node.spec.name
    if name == block.web_link and node.stored.startswith(("https://", "http://")) and " " not in node.stored:
        return str(node.stored)
    if name in block.pages:
        return drawing.view.build_link(block.pages[name], node.stored)
    if block.takes_files and name == "name" and node.parent and node.parent.stored in drawing.view.stored_files:
        return drawing.view.build_link("attachment", node.parent.stored.sha256, node.stored)
    return ""
