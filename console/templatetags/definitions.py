"""Shows the definitions of protocols as tables and text, with examples of file names, routing keys and schedules."""

import re
from datetime import datetime
from html import escape

from django import template
from django.utils import timezone
from django.utils.html import format_html
from django.utils.safestring import SafeString

from console.authoring import definitions
from registry.definitions import files, graphql, properties, routing, schedules, sources
from registry.record import DesignRecord
from registry.record.contracts import Definition, Frame

register = template.Library()

_PLACE = re.compile(r"\bline (\d{1,7}), column (\d{1,7})\b", re.IGNORECASE)


@register.simple_tag
def proto_tables(record: DesignRecord, definition: Definition, number: int) -> definitions.Source | None:
    """Return the services and types of a contract's .proto source. `number` is its position in the document."""
    if not sources.is_within_limit(record, definition):
        return None
    return definitions.source(definition.proto or "", f"contract-{number}-type")


@register.filter
def placed(message: str, element_id: str) -> SafeString | str:
    """Return a message in which the position in the source text is a link to that position."""
    found = _PLACE.search(message)
    if not found:
        return message
    return format_html(
        '{}<a href="#{}" data-at="{}:{}">{}</a>{}',
        message[: found.start()],
        element_id,
        found[1],
        found[2],
        found[0],
        message[found.end() :],
    )


@register.filter
def type_link(name: definitions.Named) -> SafeString | str:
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
    has_words = table.has_details
    return SafeString("\n".join(_schema_row(row, has_words=has_words) for row in table.rows))


def _schema_row(row: properties.Row, *, has_words: bool) -> str:
    start = '<tr class="way">' if row.is_way else "<tr>"
    required = ' <span class="tag">required</span>' if row.is_required else ""
    name = f'<th scope="row" class="is-depth-{row.depth}"><span class="mono">{escape(row.name)}</span>{required}</th>'
    allowed = row.range and f'<span class="small">{escape(row.range[0].upper() + row.range[1:])}</span>'
    words = f"<td>{escape(row.doc)}{allowed}</td>" if has_words else ""
    return f"{start}{name}\n<td>{escape(row.type)}</td>\n{words}</tr>"


@register.filter
def by_side(frames: tuple[Frame, ...]) -> list[tuple[str, list[tuple[int, Frame]]]]:
    """Group numbered frames by sender: the consumer's, then the provider's, then those without a stated sender."""
    placed = list(enumerate(frames, start=1))
    sides = [
        (side, [each for each in placed if (each[1].sent_by or "") == side]) for side in ("consumer", "provider", "")
    ]
    return [each for each in sides if each[1]]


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
    """Return example file names for a pattern, or none if the pattern is invalid or has no placeholders."""
    found = files.read(pattern)
    return files.list_examples(pattern, timezone.now()) if found.varies and not found.problems else []


@register.filter
def schedule_words(text: str) -> str:
    """Describe a schedule in words, unless it is already written in words."""
    return schedules.read(text).words


@register.filter
def next_times(text: str) -> list[datetime]:
    """Return the next three times of a schedule in UTC."""
    return schedules.read(text).after(timezone.now())
