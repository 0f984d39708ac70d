"""Elements of Markdown: escaped text, lists, tables, labelled lines and code blocks.

The importers read this text back without loss. Other Markdown readers show the original text.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from registry.design.record import labels
from registry.design.record.base import Part, Trait, list_fields_with, spell_duration
from registry.support.names import derive_slug

UNSTATED = "—"
SHORT_NAME = "short name "
PLACEHOLDER = re.compile(r"\{\{\s*\w+\s*\}\}")
QUALIFIER = r"(?i)(?<![^\s(])(?:not|no|never|except|unless|only|if|but|or|else|otherwise|until|without)(?![^\s)])"
"""A word that the importer takes for a negation, a condition or an alternative, and not for a part of a name."""
_MARKUP = re.compile(r"[\\|<*`\[~]|(?<![^\W_])_|_(?![^\W_])|&(?=#?\w+;)|(?<=\{)\{|(?<=<!----)>")
_SEPARATORS = re.compile(r"\\.|&#?\w+;|[,;]")
_DASHES = {"—": "&mdash;", "–": "&ndash;"}


class RawMarkdown(str):
    """Text that already is Markdown."""

    __slots__ = ()


def escape(value: Any) -> RawMarkdown:
    """Escape a value for one line, except at its start. A missing value becomes a dash."""
    if value in (None, "", ()):
        return RawMarkdown(UNSTATED)
    if isinstance(value, RawMarkdown):
        return value
    raw = str(value)
    if re.fullmatch("-+", raw):
        return RawMarkdown(f"\\{raw}")
    escaped = _DASHES.get(raw) or _MARKUP.sub(r"\\\g<0>", raw)
    return RawMarkdown(escaped.replace("\r", "&#13;").replace("\n", "<br>"))


def escape_line_start(value: Any) -> RawMarkdown:
    """Escape a value for the start of a line or list item, where more characters have a meaning."""
    escaped = escape(value)
    numbered = re.match(r"\d{1,9}(?=[.)])", escaped)
    offset = numbered.end() if numbered else 0
    return RawMarkdown(f"{escaped[:offset]}\\{escaped[offset:]}") if numbered or escaped[0] in "#>+-=" else escaped


def escape_heading(value: Any) -> RawMarkdown:
    """Escape a value for the end of a heading, where `#` characters or an anchor {#…} would be removed."""
    return RawMarkdown(re.sub("#+$|#(?=[^{}]*}$)", lambda match: "\\#" * len(match[0]), escape(value)))


def escape_words(value: Any, pattern: str) -> RawMarkdown:
    """Escape a value, and write the first letter of each match as an entity, so that an import doesn't take the match
    for a part of the sentence around it.
    """
    return RawMarkdown(re.sub(pattern, lambda match: f"&#{ord(match[0][0])};{match[0][1:]}", escape(value)))


def escape_name(name: str | None) -> str | None:
    return name and escape_words(name, QUALIFIER)


def emphasize(text: str) -> RawMarkdown:
    return RawMarkdown(f"*{escape(text.strip())}*")


def format_named(slug: str | None, names: Mapping[str, str]) -> str | None:
    """Write a name with the slug that is signed and imported: *Web Shop* (`web-shop`). Other text stays as it is.

    A slug that doesn't follow from the name is called a short name, so that it is recognized in copied text too.
    """
    name = names.get(slug or "", "").strip()
    if name in ("", slug):
        return slug
    label = "" if derive_slug(name) == slug else SHORT_NAME
    return RawMarkdown(f"{emphasize(name)} ({label}`{slug}`)")


def join_list(values: Iterable[Any]) -> RawMarkdown:
    """Join values with commas. Commas within values are escaped, and an empty value becomes a zero-width space."""
    return RawMarkdown(
        ", ".join(_SEPARATORS.sub(_escape_separator, escape(value)) if value != "" else "&#8203;" for value in values)
    )


def _escape_separator(match: re.Match[str]) -> str:
    return match[0] if match[0][0] in "&\\" else f"\\{match[0]}"


def format_choice(value: str | None) -> str | None:
    return labels.format_choice(value) if value else None


def format_quantity(value: Any, unit: str) -> str | None:
    return None if value is None else f"{value}{unit}"


def format_iso_duration(value: str | None) -> str | None:
    """Write a duration for readers, with its exact value: `7 days (P7D)`."""
    return f"{spell_duration(value)} ({value})" if value else None


def write_heading(level: int, title: str, name: Any = None, *, with_name: bool = False) -> str:
    return f"{'#' * level} {title}{escape_heading(name) if with_name else ''}"


def write_lines(*pairs: tuple[str, Any]) -> str:
    """Write labelled values, one per line."""
    return "  \n".join(f"**{name}:** {escape(value)}" for name, value in pairs)


def write_bullets(*pairs: tuple[str, Any]) -> str:
    """Write labelled values as a list, without missing ones."""
    return "\n".join(f"- {name}: {escape(value)}" for name, value in pairs if value not in (None, ""))


def list_plain_values(part: Part) -> list[tuple[str, Any]]:
    """Return the labels and values of the fields that `plain_field` declares."""
    return [(labels.format_field(name), getattr(part, name)) for name in list_fields_with(Trait.PLAIN, type(part))]


def write_table(columns: Sequence[str], rows: Iterable[Sequence[Any]], *, optional: Sequence[str] = ()) -> str:
    """Write a table with the template's `columns`, and those of `optional` for which any row has a value."""
    escaped_rows: list[list[str]] = [[escape(cell) for cell in row] for row in rows]
    heads = [*columns, *optional]
    used_columns = [
        index
        for index in range(len(heads))
        if index < len(columns) or any(row[index] != UNSTATED for row in escaped_rows)
    ]
    all_rows = [
        [heads[index] for index in used_columns],
        *([row[index] for index in used_columns] for row in escaped_rows),
    ]
    head, *body = (f"| {' | '.join(cells)} |" for cells in all_rows)
    return "\n".join([head, "|" + " --- |" * len(used_columns), *body])


def write_fence(language: str, source: str | None, caption: str = "") -> Iterator[str]:
    """Write a code block below its caption, with more backticks than the code contains. Without code, write nothing."""
    if not source:
        return
    if caption:
        yield f"**{caption}:**"
    longest = max((len(run) for run in re.findall("`+", source)), default=0)
    ticks = "`" * max(3, longest + 1)
    info = " verbatim" if PLACEHOLDER.search(source) else ""
    yield f"{ticks}{language}{info}\n{source.strip()}\n{ticks}"
