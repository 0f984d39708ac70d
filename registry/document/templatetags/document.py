"""The tags with which the document and its blocks are written."""

import re

from django import template
from django.utils.html import escape
from django.utils.safestring import SafeString

from registry.delivery import repeated_writes
from registry.design.custom_values import Definition
from registry.design.definitions import bodies
from registry.design.diff.retried import list_retry_changes
from registry.design.phrases import lower_first
from registry.design.record import message_retries
from registry.design.record.contracts import BaseUrl, Contract
from registry.design.record.events import Event
from registry.design.record.operation_policies import find_operation
from registry.design.skeletons.further_metrics import list_further_metrics
from registry.design.streams import is_stream
from registry.design.writing import error_table
from registry.design.writing.new_items import METHODS_WITH_BODY
from registry.document import alert_coverage, note_places, safety, wording
from registry.document.blocks.listing import build_tree
from registry.document.blocks.operations import find_graphql_names
from registry.document.comparing.change_list import name_place
from registry.document.document_view import DocumentView
from registry.document.nodes import Node
from registry.document.reading import contents, diagrams, field_descriptions, operation_headers, rendering, tables
from registry.document.reading.canvas import Canvas
from registry.document.reading.unlisted_writes import render_operation_policies
from registry.exporting.event_examples import format_example
from registry.exporting.note_html import build_anchor
from registry.models import Revision
from registry.support.shortening import shorten

MAX_LISTED_URLS = 6
register = template.Library()
register.filter("pair_with", lambda headings, cells: zip(headings, cells, strict=True))
register.filter("asks_for_safety", safety.is_asked)
register.filter("explain_errors", wording.explain_errors)
register.filter("as_graphql", find_graphql_names)
register.filter("has_retries", repeated_writes.has_retries)
register.filter("applied_waits", wording.format_applied_waits)
register.filter("applied_statuses", wording.format_applied_statuses)
register.filter("disagreement_with", error_table.describe_disagreement)
register.filter("can_follow", lambda contract, retry: error_table.follow_list(contract, retry) is not None)
register.simple_tag(lambda: error_table.FOLLOW_LIST, name="follow_list_label")
register.filter("retries_nothing", wording.retries_nothing)
register.filter("has_jitter", wording.has_jitter)
register.filter("waits", wording.format_waits)
register.filter("explained_block", note_places.find_explained_block)
register.filter("shared_headers", operation_headers.describe_shared)
register.filter("own_headers", operation_headers.describe_own)
register.filter("shows_policy", contents.shows_policy)
register.filter("shows_list", contents.shows_list)
register.filter("contract_verb", wording.choose_contract_verb)
register.filter("order_of", message_retries.describe_order)
register.simple_tag(message_retries.list_new_order_sentences)
register.simple_tag(list_retry_changes)
register.simple_tag(list_further_metrics)
register.simple_tag(contents.list_interfaces)
register.simple_tag(field_descriptions.render_descriptions, name="field_descriptions")
register.simple_tag(tables.draw_row_buttons, name="row_buttons")
register.simple_tag(render_operation_policies, name="draw_operation_policies")
register.simple_tag(diagrams.render_diagram, name="diagram")
register.filter("heading_anchor", build_anchor)


@register.simple_tag(takes_context=True, name="value")
def place_value(context: template.Context, node: Node, blank: str = "", derived: str = "") -> SafeString:
    """Draw a value or a table. `blank` names a value that the template asks for, while it is missing."""
    canvas: Canvas = context["canvas"]
    return canvas.place(node, blank, derived)


@register.simple_tag(takes_context=True, name="draw")
def draw_blocks(context: template.Context, *nodes: Node) -> SafeString:
    """Draw blocks. A list of blocks is followed by the line that adds to it."""
    blocks: list[Node] = []
    for node in nodes:
        blocks += [*node, node] if node.block.prompt else [node]
    return SafeString("".join(rendering.render_with_paragraphs(context["view"], block) for block in blocks))


@register.simple_tag(takes_context=True)
def draw_alone(context: template.Context, node: Node) -> SafeString:
    """Draw a block without its paragraphs, or the line that adds to a list without its items."""
    return rendering.render_block(context["view"], node)


@register.simple_tag(takes_context=True)
def list_custom_fields(context: template.Context, items: Node) -> list[tuple[Definition, Node]]:
    """Return the values with their definitions. A draft also has a blank for each field without a value."""
    drawing = context["drawing"]
    names = drawing.view.names
    if any(row["name"].change for row in items):
        # The block then lists them as a table, with their names marked.
        return []
    context["canvas"].placed.add(items)
    rows = list(items)
    if drawing.view.is_draft and not drawing.form:
        rows += names.list_missing_custom_rows(items)
    fields = [(names.find_custom_field(row["value"]), row["value"]) for row in rows]
    return sorted(fields, key=lambda field: field[0].name.casefold())


@register.simple_tag
def build_link(view: DocumentView, page: str, *arguments: str) -> str:
    return view.build_link(page, *arguments)


@register.simple_tag
def render_note(view: DocumentView, text: str | None) -> SafeString:
    return view.render_note(text)


@register.simple_tag
def render_test_result(view: DocumentView, title: str) -> SafeString:
    return view.render_test_result(title)


@register.filter(name="main_url")
def find_main_url(base_urls: Node) -> BaseUrl | None:
    """Return the row of production, if there are enough others to fold them."""
    if len(base_urls.stored) < 3:
        return None
    return next((row for row in base_urls.stored if row.environment == "production" and row.url), None)


@register.simple_tag(takes_context=True, name="shown_by_place")
def skip_value(context: template.Context, node: Node) -> str:
    """Leave out a value that the position of its block shows."""
    is_paragraph = node.parent is not None and note_places.find_explained_block(node.parent) is not None
    if not node.change or (is_paragraph and node.change != "changed"):
        context["canvas"].placed.add(node)
    return ""


@register.filter
def uses_http(contract: Contract) -> bool:
    return contract.traits.is_http


@register.filter
def sends_body(operation: Node) -> bool:
    return operation.stored.method in METHODS_WITH_BODY


@register.filter(name="common_value")
def format_common_value(node: Node, view: DocumentView) -> str:
    """For a setting of one environment or operation, return the contract's own."""
    steps = node.pattern.partition(".policy.")[2].partition(".*.")[2]
    if "." not in steps or node.contract is None:
        return ""
    return wording.format_value(node.contract["policy"].find_nearest(steps), view.names)


@register.simple_tag
def list_base_urls(view: DocumentView) -> list[tuple[str, Node]]:
    """Return each contract's URLs in production, or else all its URLs."""
    urls = []
    for contract in view.root["contracts"]:
        rows = [row for row in contract["base_urls"] if row.stored.url]
        production_rows = [row for row in rows if "prod" in (row.stored.environment or "")]
        urls += [(name_place(row, view), row["url"]) for row in production_rows or rows]
    return shorten(sorted(urls, key=lambda url: "prod" not in url[0].lower()), MAX_LISTED_URLS, "URLs")


@register.simple_tag
def list_repeated_writes(view: DocumentView) -> list[tuple[Node, str]]:
    """Return each contract with retries whose answer the signers haven't signed yet, and that answer."""
    sentences = repeated_writes.list_new_sentences(view.before, view.record)
    contracts = [contract for contract in view.root["contracts"] if contract.change != "removed"]
    return [(contract, sentences[contract.stored.name]) for contract in contracts if contract.stored.name in sentences]


@register.simple_tag
def list_route_choices(view: DocumentView) -> list[alert_coverage.RouteChoice]:
    return alert_coverage.list_choices(view.root.descend(alert_coverage.ROUTES), view.slug)


@register.filter(name="body")
def get_body(node: Node) -> bodies.Body:
    return bodies.get_body(node.stored)


@register.filter
def fits_schema(body: bodies.Body) -> bool:
    comparison = bodies.validate_example(body)
    return comparison is not None and comparison.fits


@register.filter
def has_unsent_envelope(event: Event) -> bool:
    return format_example(event) != event.example


@register.filter(name="place_in")
def find_place(pointer: str, revision: Revision) -> str:
    return build_tree(revision.record, revision.identities).find_nearest(pointer).id


@register.filter(name="first_row_blank")
def name_first_row(items: Node) -> str:
    return f"Add the first {lower_first(items.spec.inner.TITLE)}"


@register.filter(name="pair_label")
def format_pair_label(node: Node) -> str:
    return node.label_in_block.replace(": ", ", ")


@register.filter
def allow_breaks(name: str) -> SafeString:
    """Let a long name break between its words."""
    return SafeString(re.sub(r"(?<=[._/])(?=\w)", "<wbr>", escape(name)))


@register.filter
def is_for_stream(policy: Node) -> bool:
    contract = policy.contract.stored if policy.contract else None
    if contract is None or contract.traits.sdks != "apply_to_unary_calls":
        return False
    operation = find_operation(contract, policy.stored)
    return operation is not None and is_stream(contract, operation)
