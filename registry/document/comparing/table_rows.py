"""Names the changes in the tables of a note by their rows and columns."""

import re

from django.utils.html import escape, format_html, format_html_join
from django.utils.safestring import SafeString

from registry.design.phrases import format_count
from registry.document.changes.alignment import Budget, align
from registry.document.comparing.marking import mark_texts

MAX_ROWS = 4
MAX_ROW_LENGTH = 300
_BORDER = re.compile(r"(?<!\\)\|")
_RULE = re.compile(r":?-+:?")


def describe(old: str, new: str, budget: Budget) -> SafeString | None:
    """Return None unless only rows of tables have changed."""
    if "|" not in old or "|" not in new:
        return None
    old_lines, new_lines = old.splitlines(), new.splitlines()
    old_headings, new_headings = iter(_list_headings(old_lines)), iter(_list_headings(new_lines))
    changes = []
    for run in align(old_lines, new_lines, budget):
        old_rows = [(line, next(old_headings)) for line in run.old]
        new_rows = [(line, next(new_headings)) for line in run.new]
        if run.is_equal:
            continue
        if not all(headings and len(line) <= MAX_ROW_LENGTH for line, headings in old_rows + new_rows):
            return None
        if len(old_rows) == len(new_rows):
            for old_line, (new_line, headings) in zip(run.old, new_rows, strict=True):
                changes.append(_describe_row(_split(old_line), _split(new_line), headings))
        else:
            changes += [mark_texts(", ".join(_split(line)), "") for line in run.old]
            changes += [mark_texts("", ", ".join(_split(line))) for line in run.new]
    changes = list(filter(None, changes))
    if len(changes) > MAX_ROWS:
        return escape(f"{format_count(len(changes), 'change')} to the rows of a table")
    return format_html_join("; ", "{}", zip(changes)) or None


def _split(line: str) -> list[str]:
    return [cell.strip() for cell in _BORDER.split(line.strip().removeprefix("|").removesuffix("|"))]


def _list_headings(lines: list[str]) -> list[list[str]]:
    """Return the headings above each line, or none for a line that isn't in the body of a table."""
    headings_by_line = []
    headings: list[str] = []
    for index, line in enumerate(lines):
        if "|" not in line:
            headings = []
        headings_by_line.append(headings)
        if index and not headings and "|" in line and all(map(_RULE.fullmatch, _split(line))):
            headings = _split(lines[index - 1])
    return headings_by_line


def _describe_row(old: list[str], new: list[str], headings: list[str]) -> SafeString:
    """A row's name is its first cell with a letter, because the first column often only counts."""
    if old == new:
        return SafeString()
    name = next((cell for cell in new if any(map(str.isalpha, cell))), new[0])
    if name not in old or not len(old) == len(new) == len(headings):
        return mark_texts(", ".join(old), ", ".join(new))
    cells = []
    for heading, before, after in zip(headings, old, new, strict=True):
        if before != after:
            cells.append((heading, mark_texts(before, after)))
    return format_html("{}: {}", name, format_html_join(", ", "{} {}", cells))
