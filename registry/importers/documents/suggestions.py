"""Finds operations in lines that filled no field. They may be examples or another API's, so a person decides."""

import re
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress

from registry.design.record import documents
from registry.design.record.findings import InvalidRecord

from ..base import Suggestion
from ..coercion import METHODS
from ..report import ImportReport
from .blocks import Block, Fence, Heading, Pair, Table, to_plain_text
from .implied_values import add_implied_values

MAX_SUGGESTIONS = 200
_OUT_OF_USE = re.compile(r"(?i)\b(?:old|former|previous|removed|retired|obsolete|switched off|do not (?:call|use))\b")
_OPERATION = re.compile(rf"(?i)\b({'|'.join(METHODS)})[ :|]+((?:https?:/)?/[^\s?|)]*?)[.,:;]?(?:[\s?|)]|$)")
_METHOD_CELL = re.compile(rf"(?i)(?:(?:{'|'.join(METHODS)})[ ,/]*)+")
_LINE_START = re.compile(r"(?i)(?:[-*•] |\d+\. )?(?:[\w ]{1,30}: )?")


def find_suggestions(blocks: Sequence[Block], taken_lines: Collection[int], contract: str) -> tuple[Suggestion, ...]:
    """Return each operation once, with the first line that states it. `contract` is the name of the one to fill."""
    suggestions: dict[str, Suggestion] = {}
    headings: list[Heading] = []
    for block in blocks:
        if isinstance(block, Heading):
            headings = [*(outer for outer in headings if 1 < outer.level < block.level), block]
        for line, quotation, statement in _list_statements(block):
            match = _OPERATION.match(_LINE_START.sub("", statement, count=1))
            if not match or line in taken_lines or "~~" in quotation or len(suggestions) >= MAX_SUGGESTIONS:
                continue
            operation = {"method": match[1].upper(), "path": re.sub(r"(?<=/):(\w+)", r"{\1}", match[2])}
            place = " › ".join(to_plain_text(heading.title[:100]) for heading in headings)
            if (text := " ".join(operation.values())) in suggestions or _OUT_OF_USE.search(place):
                continue
            document = {"contracts": [{"name": contract, "protocol": "rest", "operations": [operation]}]}
            add_implied_values(document, ImportReport())
            with suppress(InvalidRecord):
                suggestions[text] = Suggestion(line, quotation, text, documents.dump(documents.parse(document)), place)
    return tuple(suggestions.values())


def _list_statements(block: Block) -> Iterator[tuple[int, str, str]]:
    """Yield the line, its quotation, and a text that may begin with `GET /path`."""
    if isinstance(block, Table):
        for line, raw_cells in ((block.line, block.head), *block.rows):
            cells = [to_plain_text(cell) for cell in raw_cells]
            row = " | ".join(filter(None, cells))
            path = next((cell for cell in cells if cell.startswith("/")), "")
            methods = re.findall(r"\w+", " ".join(filter(_METHOD_CELL.fullmatch, cells)))
            for statement in (*(f"{method} {path}" for method in methods), *cells):
                yield line, row, statement
    elif isinstance(block, Heading):
        if operation := _OPERATION.search(title := to_plain_text(block.title)):
            yield block.line, title, operation[0]
    else:
        text = to_plain_text(f"{block.label}: {block.value}" if isinstance(block, Pair) else block.text.split("\n")[0])
        if isinstance(block, Fence) and block.first_text_line:
            yield block.first_text_line, text, text
        else:
            yield block.line, text, text
