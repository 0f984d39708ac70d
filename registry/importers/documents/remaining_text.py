"""Keeps what filled no field as notes, and has the accounting check that nothing else is missing."""

import re
from collections.abc import Sequence

from ..accounting.lines import Ledger
from ..base import SettingBlock
from ..invalid_values import drop_invalid_values
from ..report import ImportReport
from . import leftovers
from .blocks import Block, Fence
from .comments import APPENDIX, locate_comments
from .live_settings import settle_live_values
from .markdown import MarkdownReader
from .template import Values

MAX_COVER_NOTES = 5
_CODE_OR_PATH = re.compile(
    r"^ {0,3}(?P<fence>```|~~~)(?s:.*?)(?:^ {0,3}(?P=fence)|\Z)|`[^`\n]*`"
    r"|(?<!\S)(?P<path>(?:\\\\[\w.-]+|[A-Z]:)\\[^\W_][^\s`|]*|[\w/.-]*\*[\w/.-]+\*\.\w+)",
    re.MULTILINE,
)


def _quote_path(match: re.Match[str]) -> str:
    """Put a file's path into backticks, and leave code as it is.

    Markdown would take the backslashes and stars of a file's path for formatting.
    """
    if match["path"]:
        return f"`{match['path']}`"
    return match[0]


def add_notes(
    reader: MarkdownReader, blocks: Sequence[Block], excluded: set[int], *, is_plain: bool
) -> tuple[SettingBlock, ...]:
    """Add the notes to the reader's record, withhold the live values that need a tick, and return all live values.

    `excluded` are the lines that the user or the report has already dealt with. `is_plain` means text without Markdown.
    """
    if APPENDIX in reader.lines:
        excluded = excluded | {reader.lines.index(APPENDIX) + 1}
    document = drop_invalid_values(reader.build_document(ImportReport()), lambda *dropped: None)
    # The notes are first built on trial, to find the lines that were taken but say more than their fields.
    ledger = Ledger(document, reader.name, reader.values_by_line, (*reader.report.left_out, *reader.report.understood))
    notes = _build_notes(reader, excluded, is_plain=is_plain)
    missing = ledger.find_missing_lines(reader.lines, [note for _, note in notes]) - excluded
    # What they say may limit live values, so they become text before those are settled. The exception is a rate limit
    # whose only extra words are in its window, as in "60s, token bucket": it becomes text afterwards, and limits none.
    limiting_lines = set(missing)
    if not missing.isdisjoint(reader.own_windows):
        limiting_lines &= ledger.find_missing_lines(_remove_own_windows(reader), [note for _, note in notes])
    _reopen_lines(reader, blocks, limiting_lines)
    setting_blocks = tuple(settle_live_values(reader, excluded | reader.generated_lines))
    _reopen_lines(reader, blocks, missing - limiting_lines)
    notes = _build_notes(reader, excluded, is_plain=is_plain)
    if missing:
        missing = ledger.find_missing_lines(reader.lines, [note for _, note in notes]) - excluded
    for line, note in notes:
        if note["text"]:
            note["text"] = _CODE_OR_PATH.sub(_quote_path, note["text"])
        reader.add_note(line, note)
    if missing:
        texts = [f"{reader.lines[line - 1]}\n" for line in sorted(missing)]
        rest = leftovers.Leftover(leftovers.PlacedHeading(min(missing), 1, "Other text"), texts)
        for line, note in leftovers.build_notes([rest], _list_titles(reader)):
            reader.add_note(line, note)
    return setting_blocks


def _remove_own_windows(reader: MarkdownReader) -> list[str]:
    """Return the document's lines without the cells that name the window which a limit's field has anyway."""
    lines = list(reader.lines)
    for line, window in reader.own_windows.items():
        lines[line - 1] = "".join(lines[line - 1].rsplit(window, 1))
    return lines


def _reopen_lines(reader: MarkdownReader, blocks: Sequence[Block], missing: set[int]) -> None:
    """Mark lines as left, so that notes get them as they were written. A code block is kept as a whole."""
    reopened = set(missing)
    for block in blocks:
        if isinstance(block, Fence) and not missing.isdisjoint(range(block.line, block.last_line + 1)):
            reopened.update(range(block.line, block.last_line + 1))
    reader.left_lines |= reopened
    for place in reader.places:
        place.has_own_words |= place.line in missing
    for line in reopened:
        reader.remainders.pop(line, None)


def _build_notes(reader: MarkdownReader, excluded: set[int], *, is_plain: bool) -> list[tuple[int, Values]]:
    """Return the notes for the lines that aren't used, each with its first line. The reader doesn't get them yet."""
    used_lines = reader.list_used_lines() | excluded
    used_lines.update(line for line, remainder in reader.remainders.items() if not remainder)
    lines = []
    for number, original in enumerate(reader.lines, 1):
        line = reader.remainders.get(number, original)
        # Without Markdown's sign for a line break, the lines of plain text would run together.
        if is_plain and line.strip():
            line += "  "
        lines.append(line)
    comments = locate_comments(reader.lines)
    remaining = leftovers.collect_leftovers(lines, reader.places, used_lines | reader.generated_lines, comments)
    cover = _collect_cover(reader, lines, reader.generated_lines - used_lines)
    if cover and remaining and not remaining[0].text and remaining[0].place.line < cover[0].place.line:
        # A wiki puts the name of its page above the template's title.
        cover[0].lines[:0] = [remaining.pop(0).place.title, ""]
    return list(leftovers.build_notes(remaining + cover, _list_titles(reader)))


def _collect_cover(reader: MarkdownReader, lines: Sequence[str], cover_lines: set[int]) -> list[leftovers.Leftover]:
    """Return the cover, history and approvals as notes.

    The record has its own version, status and signatures, so those of the file are labelled as the original's.
    """
    if not cover_lines:
        return []
    other_lines = {number for number, line in enumerate(lines, 1) if line.strip()} - cover_lines
    places = [
        leftovers.PlacedHeading(place.line, place.level, place.title, is_structure=True) for place in reader.places
    ]
    parts = leftovers.collect_leftovers(lines, places, other_lines, {}, MAX_COVER_NOTES)
    for part in parts:
        is_cover = part.place.title.lower().startswith(("integration design", leftovers.FIRST_TITLE.lower()))
        part.place.title = f"Original document: {'Cover' if is_cover else part.place.title}"
    return parts


def _list_titles(reader: MarkdownReader) -> list[str]:
    return [note["title"] for note in reader.document.get("notes", [])]
