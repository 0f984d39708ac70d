"""Decides which blocks stand on sideways pages. Each turn of the paper begins a new page."""

from dataclasses import replace

from .blocks import SIDEWAYS_MM, Block
from .tables import fit_table

HALF_PAGE_LINES = 15


def lay_out(content: list[Block]) -> list[Block]:
    blocks: list[Block] = []
    for block in content:
        blocks += fit_table(block) if block.kind == "table" else [block]
    turned: set[int] = set()
    end = 0
    for index, block in enumerate(blocks):
        if block.is_sideways:
            start = _find_start(blocks, index)
            if turned and _is_short(blocks[end:start]):
                start = min(start, end)
            end = max(end, _find_end(blocks, index))
            turned.update(range(start, end))
    return [replace(block, is_sideways=index in turned) for index, block in enumerate(blocks)]


def _is_short(blocks: list[Block]) -> bool:
    return sum(block.estimate_lines() for block in blocks) <= HALF_PAGE_LINES


def _leads_on(block: Block) -> bool:
    return block.kind == "heading" or block.keeps_with_next


def _find_start(blocks: list[Block], index: int) -> int:
    """Return the sideways page's first block, so that a wide block keeps its headings and a short introduction."""
    start = index
    while start and blocks[start - 1].kind == "paragraph" and _is_short(blocks[start - 1 : index]):
        start -= 1
    while start and _leads_on(blocks[start - 1]):
        start -= 1
    return start


def _find_end(blocks: list[Block], index: int) -> int:
    """Return the end of the sideways page, which takes the following blocks until it is half full."""
    end = index + 1
    while end < len(blocks) and blocks[end].size[1] <= SIDEWAYS_MM[1]:
        if not _is_short(blocks[index:end]) and not _leads_on(blocks[end - 1]):
            break
        end += 1
    return end
