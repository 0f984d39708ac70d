"""Finds values by their labels alone, under any heading. This is how a setting that filled no field is noticed."""

from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from typing import NamedTuple

from registry.design.quantities import UnclearQuantity
from registry.design.unread_text import list_mentions

from .blanks import PLACEHOLDER, is_blank
from .blocks import Block, Fence, Heading, Pair, Table, parse_pairs, strip_markdown
from .document_builder import NOTHING
from .synonyms import to_template_label
from .template import PAIRS, ROWS, Values
from .units import add_unit_of_label, refuse_guessed_unit

POLICY_LABELS = PAIRS["retry"] | PAIRS["breaker"] | ROWS["limits"] | ROWS["timeouts"]


class LabeledSetting(NamedTuple):
    line: int
    heading: Heading
    label: str
    """As the template has it."""
    values: Values
    """Empty if the value isn't understood."""


def find_labeled_settings(blocks: Iterable[Block]) -> Iterator[LabeledSetting]:
    for heading, pair in find_pairs(blocks, POLICY_LABELS.__contains__):
        label = to_template_label(pair.label)
        raw = add_unit_of_label(pair.value, pair.label)
        values: Values = {}
        with suppress(UnclearQuantity):
            parsed = POLICY_LABELS[label][1](raw) or {}
            refuse_guessed_unit(raw, parsed)
            values = parsed
        # A label of one word, such as "Total" or "Strategy", may mean anything.
        if values or " " in pair.label or list_mentions(f"{heading.title} {pair.label}"):
            yield LabeledSetting(pair.line, heading, label, values)


def find_pairs(blocks: Iterable[Block], is_label: Callable[[str], bool]) -> Iterator[tuple[Heading, Pair]]:
    """Yield the values that have such a label and aren't left open, each with the heading above it."""
    heading = Heading(0, 0, "", "")
    for block in blocks:
        if isinstance(block, Heading):
            heading = block
        for pair in _list_pairs(block, is_label):
            is_open = NOTHING.fullmatch(pair.value) or is_blank(pair.value) or PLACEHOLDER.search(pair.value)
            if is_label(to_template_label(pair.label)) and not is_open:
                yield heading, pair


def _list_pairs(block: Block, is_label: Callable[[str], bool]) -> Iterator[Pair]:
    if isinstance(block, Pair):
        yield block
    elif isinstance(block, Fence):
        for number, text in enumerate(block.text.split("\n"), block.first_text_line or block.line):
            yield from parse_pairs(text.strip(), number)
    elif isinstance(block, Table):
        has_labels_above = sum(is_label(to_template_label(cell)) for cell in block.head[:2]) == 2
        for line, cells in block.rows if has_labels_above else ((block.line, block.head), *block.rows):
            labels, values = (block.head, cells) if has_labels_above else (cells[::2], cells[1::2])
            for label, value in zip(labels, values, strict=False):
                yield Pair(line, strip_markdown(label), value)
