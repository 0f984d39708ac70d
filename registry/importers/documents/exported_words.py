"""Removes what an export adds for people: the name before a slug, and the answer in place of a dash.

The export escapes each star and backtick in a record's own text, so these marks are the export's own.
"""

import re
from collections.abc import Collection, Iterator, Sequence

from registry.design.record.answers import WORDS
from registry.exporting.markdown.answers import ANSWER_COLUMNS
from registry.exporting.markdown.cells import SHORT_NAME, UNSTATED, escape, format_choice

from .blocks import Block, Fence, Heading, Table, strip_markdown
from .document_builder import NOTHING
from .phrases import find_slug_after_name

MAX_EMPHASIS_LENGTH = 3_000
_EMPHASIS = rf"\*(?! )(?P<words>(?:\\.|[^\\*]){{1,{MAX_EMPHASIS_LENGTH}}}+)\*"
_ADDITION = re.compile(rf"\\.|\*\*|{_EMPHASIS}(?: \((?:{SHORT_NAME})?`(?P<slug>[^`\s]+)`\))?")
_LINE_OF_ANSWER = re.compile(rf"[-*+] (?:\\.|[^\\:])++: {_EMPHASIS}\s*")
_AROUND_COPIED_NAME = re.compile(r"(\t|[:,] | → |^[\s•]+|% in |^Different in |(?<=\))\s+$)")
_WORDS_BY_LABEL = {format_choice(kind): words for kind, words in WORDS.items()}


def find_plain_lines(lines: Sequence[str], blocks: Sequence[Block]) -> dict[int, str]:
    """Return each line that has such an addition without it, by its number."""
    answers = set(_iter_answers(blocks))
    code_lines: set[int] = set()
    for block in blocks:
        if isinstance(block, Fence):
            code_lines.update(range(block.line, block.last_line + 1))
    is_copied = not any(isinstance(block, Heading) for block in blocks)
    plain_lines = {}
    for number, line in enumerate(lines, 1):
        plain_line = _remove_copied_names(line) if is_copied else _remove_additions(line, answers)
        if number not in code_lines and plain_line != line:
            plain_lines[number] = plain_line
    return plain_lines


def _remove_copied_names(line: str) -> str:
    """Text that was copied from the web page has lost the marks around a name."""
    return "".join(find_slug_after_name(piece) or piece for piece in _AROUND_COPIED_NAME.split(line))


def _iter_answers(blocks: Sequence[Block]) -> Iterator[str]:
    """Yield the text of each answer in the export's table. Any other emphasis was typed later, and is a value."""
    for block in blocks:
        if isinstance(block, Table) and block.head[:2] == ANSWER_COLUMNS:
            for _, cells in block.rows:
                phrases = [_WORDS_BY_LABEL.get(label, "") for label in cells[1:2]]
                phrases += [f"“{strip_markdown(words)}”" for words in cells[2:3] if not NOTHING.fullmatch(words)]
                yield ", ".join(filter(None, phrases))


def _remove_additions(line: str, answers: Collection[str]) -> str:
    if "*" not in line:
        return line

    def remove(match: re.Match[str]) -> str:
        if match["slug"]:
            return escape(match["slug"])
        if match["words"] and strip_markdown(match["words"]) in answers:
            return UNSTATED
        return match[0]

    only_answer = _LINE_OF_ANSWER.fullmatch(line)
    if only_answer and strip_markdown(only_answer["words"]) in answers:
        return ""
    return _ADDITION.sub(remove, line)
