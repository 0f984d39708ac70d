"""Values that continue, or only start, on the lines below their label."""

import itertools
import re
from collections.abc import Iterable, Iterator
from dataclasses import replace

from .blocks import Block, Pair, Text
from .headings import parse_bare_heading
from .synonyms import to_template_label
from .template import PAIRS, ignore_value

PROSE = ("business purpose", "impact if down", "notes", "fallback")
"""Labels whose values can have several lines."""
_VALUES = frozenset(
    label for place in PAIRS.values() for label, (_, parser) in place.items() if parser is not ignore_value
)
_LABELS = sorted({label for place in PAIRS.values() for label in place}, key=len, reverse=True)
_NEXT = re.compile(rf"(?<=\S)\s+(?=[A-Z])(?=(?i:{'|'.join(map(re.escape, _LABELS))}):\s)")
_STANDALONE_LINE = re.compile(r"\*\*|(?:successful|error) response|\d{1,3}[.)]\s", re.IGNORECASE)


def join_continued_values(blocks: Iterable[Block]) -> Iterator[Block]:
    """Yield the blocks, with text added to the value of the label that it belongs to."""
    pending: Pair | None = None
    for block in itertools.chain.from_iterable(map(_split_joined_pairs, blocks)):
        if pending is not None and isinstance(block, Text) and _continues_value(block, pending):
            text = re.sub(r"^[-*•]\s+", "", block.text) if not pending.value else block.text
            separator = "<br>" if pending.value else ""
            pending = replace(pending, value=f"{pending.value}{separator}{text}", more=(*pending.more, block.line))
            continue
        if pending is not None:
            yield pending
        pending = block if isinstance(block, Pair) and to_template_label(block.label) in _VALUES else None
        if pending is None:
            yield block
    if pending is not None:
        yield pending


def _split_joined_pairs(block: Block) -> Iterator[Block]:
    """Split `Model: Eventual Acceptable lag: 60s`, which occurs in text copied from a web page, into two values."""
    if not isinstance(block, Pair) or not block.text or block.text.startswith(("-", "*", "•")):
        yield block
        return
    first, *others = _NEXT.split(block.value.removesuffix(" Service definition:"))
    yield replace(block, value=first)
    for piece in others:
        label, _, value = piece.partition(":")
        yield Pair(block.line, label, value.strip())


def _continues_value(block: Text, pair: Pair) -> bool:
    if _STANDALONE_LINE.match(block.text) or parse_bare_heading(block.line, block.text):
        return False
    is_next = block.line == (pair.more or (pair.line,))[-1] + 1
    return (is_next and (bool(pair.more) or to_template_label(pair.label) in PROSE)) or not pair.value
