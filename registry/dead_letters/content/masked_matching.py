"""Compares a term with a value that is partly masked. Only the visible text is used. Pure functions.

Both sides can have gaps: the value where it is hidden, and a pattern at each star (ANY). A term without a value only
asks whether the field exists.
"""

import re

from registry.dead_letters.content.hidden_values import HIDDEN
from registry.dead_letters.content.search_terms import ANY, Term

_GAP = "A"
"""Stands for hidden text. Only a star matches it, because terms are compared in lower case."""


def compare(term: Term, masked_value: str) -> bool | None:
    """Return the answer that holds for every possible hidden text, or None if there is none."""
    if term.value is None:
        return True
    visible_parts = re.split(f"{HIDDEN}+", masked_value.casefold())
    if not term.is_pattern:
        return None if _fits(term.value.casefold(), visible_parts) else False
    pattern_parts = term.value.casefold().split(ANY)
    if _fits(_GAP.join(visible_parts), pattern_parts):
        return True
    may_begin = visible_parts[0].startswith(pattern_parts[0]) or pattern_parts[0].startswith(visible_parts[0])
    may_end = visible_parts[-1].endswith(pattern_parts[-1]) or pattern_parts[-1].endswith(visible_parts[-1])
    return None if may_begin and may_end else False


def _fits(text: str, parts: list[str]) -> bool:
    """Whether the text consists of these parts, with anything between them."""
    first, *middle, last = parts
    position = len(first)
    for part in middle:
        start = text.find(part, position)
        if start < 0:
            return False
        position = start + len(part)
    return text.startswith(first) and text[position:].endswith(last)
