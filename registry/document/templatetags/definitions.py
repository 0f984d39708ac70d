"""Shows the definitions of protocols as tables and text, with examples of file names, routing keys and schedules."""

import re
from datetime import datetime
from html import escape

from django import template
from django.utils import timezone
from django.utils.html import format_html
from django.utils.safestring import SafeString

from registry.design.definitions import due_times, files, graphql, layouts, properties, routing, schedules, sources
from registry.design.definitions.timing_questions import Question, list_questions
from registry.design.phrases import upper_first
from registry.design.record import DesignRecord
from registry.design.record.contracts import Definition
from registry.document.next_runs import Preview, build_preview
from registry.document.pictures import message_picture
from registry.document.pictures.policy_picture import draw_retries
from registry.document.proto_tables import ProtoTables, TypeLink, build_tables

register = template.Library()
register.filter("retry_picture", draw_retries)
register.filter("positions", layouts.format_positions)
register.filter("message_picture", message_picture.draw)

_POSITION = re.compile(r"\bline (\d{1,7}), column (\d{1,7})\b", re.IGNORECASE)


@register.simple_tag
def proto_tables(record: DesignRecord, definition: Definition, number: int) -> ProtoTables | None:
    """Return the services and types of a contract's .proto source. `number` is its position in the document."""
    if not sources.is_within_limit(record, definition):
        return None
    return build_tables(definition.proto or "", f"contract-{number}-type")


@register.filter
def link_position(message: str, element_id: str) -> SafeString | str:
    """Return a message in which the position in the source text is a link to that position."""
    match = _POSITION.search(message)
    if not match:
        return message
    return format_html(
        '{}<a href="#{}" data-at="{}:{}">{}</a>{}',
        message[: match.start()],
        element_id,
        match[1],
        match[2],
        match[0],
        message[match.end() :],
    )


@register.filter
def type_link(name: TypeLink) -> SafeString | str:
    """Return a type's name, as a link if the type is declared in the same source."""
    return format_html('<a href="#{}">{}</a>', name.anchor, name.text) if name.anchor else name.text


@register.simple_tag
def graphql_tables(record: DesignRecord, definition: Definition) -> graphql.ParseResult:
    """Return the queries and types of a GraphQL source."""
    return (
        graphql.read(definition.graphql or "")
        if sources.is_within_limit(record, definition)
        else graphql.ParseResult(None)
    )


@register.filter
def schema_table(schema: str | None) -> properties.Table:
    """Return the properties of a JSON Schema as a table."""
    return properties.build_table(schema) if schema else properties.Table()


@register.filter
def schema_rows(table: properties.Table) -> SafeString:
    """Return the rows of such a table. A large record has thousands, which a template renders slowly."""
    has_description = table.has_details
    return SafeString("\n".join(_render_schema_row(row, has_description=has_description) for row in table.rows))


def _render_schema_row(row: properties.Row, *, has_description: bool) -> str:
    # A "way" is no property, but one of the schema's alternatives, as under `oneOf`.
    start = '<tr class="way">' if row.is_way else "<tr>"
    required = ' <span class="tag">required</span>' if row.is_required else ""
    name = f'<th scope="row" class="is-depth-{row.depth}"><span class="mono">{escape(row.name)}</span>{required}</th>'
    allowed = row.range and f'<span class="small">{escape(upper_first(row.range))}</span>'
    description = f"<td>{escape(row.doc)}{allowed}</td>" if has_description else ""
    return f"{start}{name}\n<td>{escape(row.type)}</td>\n{description}</tr>"


@register.filter
def routing_words(definition: Definition) -> str:
    """Describe which messages a routing key matches, unless that is obvious."""
    return routing.describe_key(definition.routing_key or "", definition.exchange_type)


@register.filter
def routing_examples(definition: Definition) -> tuple[list[str], list[str]]:
    """Return examples of matching and other keys. Both lists are empty if the routing key is not a pattern."""
    is_pattern = definition.exchange_type in ("topic", None)
    return routing.list_examples(definition.routing_key or "") if is_pattern else ([], [])


@register.filter
def file_names(pattern: str) -> list[str]:
    """Return example file names for a pattern, or none if the pattern is invalid or has no known placeholder."""
    parsed = files.read(pattern)
    if parsed.problems:
        return []
    return [name for name in files.list_examples(pattern, timezone.now()) if name != pattern]


@register.filter
def schedule_words(text: str) -> str:
    """Describe a schedule in words, unless it is already written in words."""
    return schedules.read(text).words


@register.filter
def next_times(text: str) -> list[datetime]:
    """Return the next three times of a schedule in UTC."""
    return schedules.read(text).list_times_after(timezone.now())


@register.filter
def preview_runs(definition: Definition) -> Preview:
    return build_preview(due_times.Timing.of(definition), timezone.now())


@register.filter
def timing_questions(definition: Definition) -> list[Question]:
    return list_questions(due_times.Timing.of(definition), timezone.now().date())


@register.filter
def lacks_scheme(location: str | None) -> bool:
    """Whether a location begins with a host name. A path on a mounted disk needs no scheme."""
    return bool(re.match(r"[\w-]+(\.[\w-]+)+(:\d+)?(/|$)", location or ""))


@register.filter
def has_middleware(record: DesignRecord) -> bool:
    return any(contract.through for contract in record.contracts)


@register.filter
def record_layouts(definition: Definition) -> list[layouts.RecordLayout]:
    return layouts.list_records(definition.columns) if layouts.is_positional(definition) else []
