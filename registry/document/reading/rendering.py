"""Renders a block: its layout, the values that the layout left out, and its margin."""

from functools import partial
from typing import Any, get_args

from django.utils.html import format_html
from django.utils.safestring import SafeString

from registry.design.record.protocols import Protocol
from registry.document.blocks.lists import ListBlock
from registry.document.compared_nodes import has_changes
from registry.document.comparing import folding
from registry.document.document_view import DocumentView
from registry.document.nodes import Node
from registry.document.note_places import find_explained_block
from registry.document.reading.canvas import Canvas
from registry.document.reading.drawing import Drawing
from registry.document.reading.margins import render_margin
from registry.document.templating import render_template


def render_block(view: DocumentView, node: Node) -> SafeString:
    if folding.is_folded(view, node):
        return folding.draw_placeholder(view, node)
    form = view.form if view.form and view.form.node.address == node.address else None
    drawing = Drawing(view, form.node if form else node, form)
    canvas = Canvas(drawing)
    body = _render_body(canvas)
    margin = render_margin(canvas)
    threads = view.render_threads(node)
    if not body and not margin and not threads:
        return SafeString()
    is_first_version = view.is_for_review and view.before is None
    classes = "doc-block"
    if drawing.is_unused or node.block.prompt:
        classes += " is-unused no-print"
    if node.block.prompt and not node.stored:
        classes += " is-empty-list"
    if canvas.needs_whole_width:
        classes += " is-table"
    if explained_block := find_explained_block(node):
        classes += " is-paragraph"
        if explained_block.block.is_row:
            classes += " is-indented"
    if view.is_editable and node.block.takes_paragraph:
        body += SafeString('<div class="paragraph-forms" data-stays></div>')
    if form:
        classes += " is-open"
    return format_html(
        '<div class="{classes}" id="{id}" data-pointer="{pointer}"{attributes}><div class="block-body">{body}</div>'
        '<div class="block-margin no-print"><div class="block-remarks">{margin}</div>'
        '<div class="block-threads">{threads}</div><div class="comment-forms" data-stays></div></div></div>\n',
        classes=classes,
        id=drawing.id,
        pointer=node.pointer,
        attributes=_draw_attributes(view, node, is_change=is_first_version or has_changes(node)),
        body=body,
        margin=margin,
        threads=threads,
    )


def render_with_paragraphs(view: DocumentView, node: Node) -> SafeString:
    blocks = [node, *view.placed_notes.by_block.get(node, ())]
    return SafeString("".join(render_block(view, block) for block in blocks))


def _draw_attributes(view: DocumentView, block: Node, *, is_change: bool) -> SafeString:
    attributes = SafeString()
    if is_change:
        attributes += SafeString(' tabindex="-1" data-change')
    if view.has_fields and block.change != "removed":
        attributes += format_html(' data-block="{}" data-title="{}"', block.id, block.block_path)
    if checksum := view.remark_checksums.get(block.id):
        attributes += format_html(' data-remarks="{}"', checksum)
    return attributes


def _render_body(canvas: Canvas) -> SafeString:
    drawing = canvas.drawing
    view, node = drawing.view, drawing.node
    context = drawing.context | {"canvas": canvas}
    if node.block.prompt:
        return _render_add_line(drawing, context)
    if drawing.is_unused:
        if view.is_editable and drawing.fits_protocol and node.block.is_offered(node):
            return render_template("document/unused.html", context)
        return SafeString()
    if drawing.is_folded:
        return _render_line(drawing)
    if node.answer and not drawing.form and not node.is_stated:
        return render_template("document/block.html", context)
    if node.block.line_template:
        context["line"] = render_template(f"document/blocks/{node.block.line_template}.html", context)
    context["layout"] = render_template(f"document/blocks/{node.block.template}.html", context)
    stated, offered = canvas.list_unplaced()
    context["stated"] = [(child, canvas.place(child)) for child in stated]
    if drawing.form is None:
        return render_template("document/block.html", context)
    earlier_focus = canvas.focus
    context["offered"] = [(child, canvas.place(child)) for child in offered]
    context["is_add_open"] = canvas.focus is not earlier_focus or any(child.is_stated for child in offered)
    context["options"] = {kind: view.names.list_options(kind, node) for kind in sorted(canvas.option_kinds)}
    return render_template("document/form.html", context)


def _render_line(drawing: Drawing) -> SafeString:
    """Render a folded block as one line. With a template, 200 lines would take longer than the rest of the page."""
    if not drawing.view.own_url:
        return format_html('<p class="folded-line" id="{}">{}</p>', drawing.node.anchor, drawing.title)
    return format_html(
        '<p class="folded-line" id="{0}"><a href="{1}&amp;show={2}#{0}" data-unfolds>{3}</a> '
        '<span class="soft">{4}</span></p>',
        drawing.node.anchor,
        drawing.view.own_url,
        drawing.node.fragment,
        drawing.title,
        drawing.node.block.summarize(drawing.node),
    )


def _render_add_line(drawing: Drawing, context: dict[str, Any]) -> SafeString:
    view, node = drawing.view, drawing.node
    if not view.is_editable or not drawing.fits_protocol or not node.block.template:
        return SafeString()
    context["layout"] = f"document/blocks/{node.block.template}.html"
    assert isinstance(node.block, ListBlock)
    context["prompt"] = node.block.write_prompt(node)
    context["options"] = partial(view.names.list_options, node.spec.name, node)
    if view.refused_line.get("place") == node.id:
        context["refused"] = view.refused_line
    return render_template("document/add_line.html", context | {"protocols": get_args(Protocol)})
