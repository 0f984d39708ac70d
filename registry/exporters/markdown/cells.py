"""Elements of Markdown: escaped text, lists, tables, labelled lines and code blocks.

`registry.importers.blocks` reads this text back without loss. Other Markdown readers show the original text.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from ...record import labels
from ...record.base import format_duration

__all__ = [
    "UNSTATED", "Written", "begun", "bullets", "choice", "duration", "fence", "guarded", "heading", "lines", "listed",
    "quantity", "table", "text", "titled",
]  # fmt: skip

UNSTATED = "—"
PLACEHOLDER = re.compile(r"\{\{\s*\w+\s*\}\}")
_MARKUP = re.compile(r"[\\|<*`\[~]|(?<![^\W_])_|_(?![^\W_])|&(?=#?\w+;)|(?<=\{)\{")
_SEPARATORS = re.compile(r"\\.|&#?\w+;|[,;]")
_DASHES = {"—": "&mdash;", "–": "&ndash;"}


class Written(str):
    """Text that already is Markdown."""

    __slots__ = ()


def text(value: Any) -> Written:
    """Escape a value for one line, except at its start. A missing value becomes a dash."""
    if value in (None, "", ()):
        return Written(UNSTATED)
    if isinstance(value, Written):
        return value
    plain = str(value)
    if re.fullmatch("-+", plain):
        return Written(f"\\{plain}")
    escaped = _DASHES.get(plain) or _MARKUP.sub(r"\\\g<0>", plain)
    return Written(escaped.replace("\r", "&#13;").replace("\n", "<br>"))


def begun(value: Any) -> Written:
    """Escape a value for the start of a line or list item, where more characters have a meaning."""
    written = text(value)
    numbered = re.match(r"\d{1,9}(?=[.)])", written)
    at = numbered.end() if numbered else 0
    return Written(f"{written[:at]}\\{written[at:]}") if numbered or written[0] in "#>+-=" else written


def titled(value: Any) -> Written:
    """Escape a value for the end of a heading, where `#` characters or an anchor {#…} would be removed."""
    return Written(re.sub("#+$|#(?=[^{}]*}$)", lambda found: "\\#" * len(found[0]), text(value)))


def guarded(value: Any, words: str) -> Written:
    """Escape `words` in a value, so that they are not read as part of the sentence around it."""
    return Written(re.sub(words, lambda found: f"&#{ord(found[0][0])};{found[0][1:]}", text(value)))


def listed(values: Iterable[Any]) -> Written:
    """Join values with commas. Commas within values are escaped, and an empty value becomes a zero-width space."""
    return Written(", ".join(_SEPARATORS.sub(_escaped, text(each)) if each != "" else "&#8203;" for each in values))


def _escaped(found: re.Match[str]) -> str:
    return found[0] if found[0][0] in "&\\" else f"\\{found[0]}"


def choice(value: str | None) -> str | None:
    return labels.format_choice(value) if value else None


def quantity(value: Any, unit: str) -> str | None:
    return None if value is None else f"{value}{unit}"


def duration(value: str | None) -> str | None:
    """Write a duration for readers, with its exact value: `7 days (P7D)`."""
    return f"{format_duration(value)} ({value})" if value else None


def heading(level: int, title: str, name: Any = None, *, named: bool = False) -> str:
    return f"{'#' * level} {title}{titled(name) if named else ''}"


def lines(*pairs: tuple[str, Any]) -> str:
    """Write labelled values, one per line."""
    return "  \n".join(f"**{name}:** {text(value)}" for name, value in pairs)


def bullets(*pairs: tuple[str, Any]) -> str:
    """Write labelled values as a list, without missing ones."""
    return "\n".join(f"- {name}: {text(value)}" for name, value in pairs if value not in (None, ""))


def table(columns: Sequence[str], rows: Iterable[Sequence[Any]], *, more: Sequence[str] = ()) -> str:
    """Write a table with the template's `columns`, and those of `more` for which any row has a value."""
    found: list[list[str]] = [[text(cell) for cell in row] for row in rows]
    heads = [*columns, *more]
    kept = [at for at in range(len(heads)) if at < len(columns) or any(row[at] != UNSTATED for row in found)]
    shown = [[heads[at] for at in kept], *([row[at] for at in kept] for row in found)]
    head, *body = (f"| {' | '.join(cells)} |" for cells in shown)
    return "\n".join([head, "|" + " --- |" * len(kept), *body])


def fence(language: str, source: str | None, caption: str = "") -> Iterator[str]:
    """Write a code block below its caption, with more backticks than the code contains. Without code, write nothing."""
    if not source:
        return
    if caption:
        yield f"**{caption}:**"
    longest = max((len(run) for run in re.findall("`+", source)), default=0)
    ticks = "`" * max(3, longest + 1)
    told = " verbatim" if PLACEHOLDER.search(source) else ""
    yield f"{ticks}{language}{told}\n{source.strip()}\n{ticks}"
