"""Withholds each live value that has free text around it, until a person has ticked its line in the preview.

Such text may limit the value, as "only in staging" does, and only a person can tell (ADR 57).
"""

import re
from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence

from registry.design.unread_text import list_mentions

from ..base import Setting, SettingBlock
from .blocks import to_plain_text
from .comments import locate_comments
from .document_builder import LiveValue
from .leftovers import PlacedHeading
from .markdown import MarkdownReader
from .remarks import is_labeled_fact

MAX_QUOTATIONS = 12
_WORDS = re.compile(r"(?!\s*(?:```|~~~)).*\w")


def settle_live_values(reader: MarkdownReader, excluded: Collection[int]) -> Iterator[SettingBlock]:
    """Yield the live values by heading, for the preview. This also changes the reader's record and its left lines.

    A value that the surrounding text may restrict is left out unless its line is ticked.
    """
    ticked_lines = reader.options.ticked_lines
    _collect_words(reader, excluded)
    # By contract and part of its policy, the lines below the author's own headings that speak of that part.
    mentions: dict[tuple[str, str], list[int]] = defaultdict(list)
    for place in reader.places:
        for line in () if place.is_structure else place.word_lines:
            for subject in list_mentions(reader.lines[line - 1]):
                mentions[place.contract or reader.only_contract.get("name", ""), subject].append(line)
    blocks: dict[PlacedHeading, list[LiveValue]] = defaultdict(list)
    for live in reader.live_values:
        blocks[live.place].append(live)
    taken_values = []
    for place, live_values in blocks.items():
        subject = live_values[0].pointer.rpartition(".")[2]
        word_lines = sorted({*_list_words_around(place), *mentions[place.contract, subject][:MAX_QUOTATIONS]})
        block = _build_block(reader.lines, place, live_values, word_lines)
        if word_lines and (place.contract or place.section != "contracts"):
            # The heading's leftover text becomes a paragraph on the block of these values.
            place.about = live_values[0].pointer
        # The first free text below the heading that is no row of a table.
        caption_line = next((line for line in place.word_lines if "|" not in reader.lines[line - 1]), len(reader.lines))
        for live in live_values:
            if word_lines and live.line not in ticked_lines:
                reader.withhold(live)
            else:
                taken_values.append(live)
            if caption_line < live.line:
                # A caption such as “Option A” says nothing without the values below it.
                reader.left_lines.add(live.line)
        yield block
    # Withholding one line may have removed a value that an accepted line states too.
    for live in taken_values:
        live.holder.update(live.values)


def _collect_words(reader: MarkdownReader, excluded: Collection[int]) -> None:
    """Add to each heading's `word_lines` its lines that filled no field, except plain facts such as `Owner: …`."""
    read_lines = reader.list_used_lines() | (reader.taken_lines - reader.left_lines)
    places = {place.line: place for place in reader.places}
    comments = locate_comments(reader.lines)
    # Among the values of a policy, even `Staging URL: …` may be a caption.
    policy_places = {live.place for live in reader.live_values if ".policy." in live.pointer}
    place = None
    for line, text in enumerate(reader.lines, 1):
        place = places.get(line, place)
        if place not in policy_places and line not in comments and is_labeled_fact(text):
            continue
        has_words = _WORDS.match(text) or (line in reader.left_lines and text.strip("`~ "))
        if place and has_words and line not in read_lines and line not in excluded:
            place.word_lines += [line, *comments.get(line, ())]
            if not place.is_structure and place.outer and place.outer[-1].level > reader.contract_level:
                place.outer[-1].word_lines.append(line)


def _list_words_around(place: PlacedHeading) -> list[int]:
    """Return the word lines of a heading, and those of the outer and adjacent headings that may be about it."""
    lines = list(place.word_lines)
    for outer in place.outer:
        if outer.section in (place.section, "contracts") or not outer.is_structure:
            lines += outer.word_lines[: MAX_QUOTATIONS + 1]
    for neighbor in place.neighbors:
        if not neighbor.is_structure or (neighbor.level > place.level and neighbor.section != place.section):
            lines += neighbor.word_lines
    return lines


def _build_block(
    lines: Sequence[str], place: PlacedHeading, values: list[LiveValue], word_lines: list[int]
) -> SettingBlock:
    settings = {live.line: Setting(live.line, [], quote_line(lines, live.line)) for live in values}
    for live in values:
        settings[live.line].values.extend(live.values.items())
    words = [Setting(line, [], quote_line(lines, line)) for line in word_lines if line not in settings]
    if words[MAX_QUOTATIONS:]:
        words[MAX_QUOTATIONS:] = [Setting(words[MAX_QUOTATIONS].line, [], "… and more: see the file.")]
    rows = sorted([*settings.values(), *words])
    return SettingBlock(place.title, [*settings.values()], rows, tuple(word_lines), ".policy." in values[0].pointer)


def quote_line(lines: Sequence[str], line: int) -> str:
    """Return a line for the preview. One that is too long for `to_plain_text` keeps its Markdown."""
    text = lines[line - 1].strip("#| ")
    return text[:10_000] if len(text) > 1_000 else to_plain_text(text)
