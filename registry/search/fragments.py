"""Selects the part of a text that matches a query, and marks the matches. No I/O."""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from registry.search import words
from registry.search.question import Term

WIDTH = 160
BEFORE = 50
"""The number of characters shown before the first match."""
PASSAGE_LENGTH = 4_000
"""A long text is read in passages, and only those that may have a term."""
OVERLAP = 1_000
"""How far a passage reaches into the next one, so that it has the whole of a phrase."""
_WORD_BORDER = re.compile(r"[^\w.-]")

Marked = list[tuple[str, bool]]
"""Consecutive parts of a text, each with whether it is a match."""


@dataclass(frozen=True, slots=True)
class Match:
    """The matches in a text."""

    spans: tuple[tuple[int, int], ...] = ()
    terms: frozenset[str] = frozenset()
    """The texts of the terms that occur in the text."""


def match(text: str, terms: Sequence[Term]) -> Match:
    """Find the terms in a plain text. In a long one, find each term only in the first passage that has it."""
    spans: set[tuple[int, int]] = set()
    matched_terms: set[str] = set()
    for start in range(0, len(text), PASSAGE_LENGTH):
        offset = _find_word_border(text, start) if start else 0
        passage = text[offset : _find_word_border(text, start + PASSAGE_LENGTH + OVERLAP)]
        letters = words.fold_text(passage)
        wanted_terms = [term for term in terms if term.text not in matched_terms and _may_occur(term, letters)]
        if wanted_terms:
            passage_match = _match_passage(passage, wanted_terms)
            spans.update((offset + first, offset + last) for first, last in passage_match.spans)
            matched_terms |= passage_match.terms
    return Match(tuple(sorted(spans)), frozenset(matched_terms))


def _find_word_border(text: str, position: int) -> int:
    """Return the next position that cuts no word. Some scripts have none."""
    border = _WORD_BORDER.search(text, position, position + OVERLAP // 2)
    return border.start() if border else position


def _may_occur(term: Term, letters: str) -> bool:
    return any(all(word in letters for word in reading) for reading in term.readings)


def _match_passage(text: str, terms: Sequence[Term]) -> Match:
    chunks = list(words.iter_chunks(text))
    text_words = [word for chunk in chunks for word in chunk.words]
    joined_words = [
        words.Word(chunk.joined, chunk.words[0].start, chunk.words[-1].end) for chunk in chunks if chunk.joined
    ]
    spans: set[tuple[int, int]] = set()
    matched_terms = set()
    for term in terms:
        for reading in term.readings:
            if places := [
                *_find_runs(text_words, reading, is_exact=term.is_exact),
                *_find_runs(joined_words, reading, is_exact=True),
            ]:
                spans.update(places)
                matched_terms.add(term.text)
    return Match(tuple(sorted(spans)), frozenset(matched_terms))


def _find_runs(
    text_words: Sequence[words.Word], reading: tuple[str, ...], *, is_exact: bool
) -> Iterator[tuple[int, int]]:
    """Yield the positions where these words follow each other. The last one may be a prefix, unless `is_exact`."""
    *first, last = reading
    length = len(first)
    for index in range(len(text_words) - length):
        end = text_words[index + length]
        if (end.text == last or (not is_exact and end.text.startswith(last))) and all(
            text_words[index + place].text == word for place, word in enumerate(first)
        ):
            yield text_words[index].start, end.end


def highlight(text: str, spans: Iterable[tuple[int, int]], *, width: int = 0) -> Marked:
    """Mark the spans in a text. With `width`, shorten the text to about that many characters around the first span."""
    ordered = list(spans)
    start, end = _choose_window(text, ordered, width) if width and len(text) > width else (0, len(text))
    parts: Marked = [("…", False)] if start else []
    position = start
    for span_start, span_end in ordered:
        if span_start < position or span_end > end:
            continue
        parts += [(text[position:span_start], False), (text[span_start:span_end], True)]
        position = span_end
    parts += [(text[position:end], False)]
    parts += [("…", False)] if end < len(text) else []
    return [part for part in parts if part[0]]


def _choose_window(text: str, spans: list[tuple[int, int]], width: int) -> tuple[int, int]:
    first = spans[0][0] if spans else 0
    start = max(0, min(first - BEFORE, len(text) - width))
    if start and (space := text.find(" ", start, first)) >= 0:
        start = space + 1
    end = min(len(text), start + width)
    if end < len(text) and (space := text.rfind(" ", first + 1, end)) > first:
        end = space
    return start, end
