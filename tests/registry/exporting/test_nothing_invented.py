"""Documents and diagrams say what the record says: no more, and no less."""

import re

import pytest

from registry.design.record import DesignRecord, documents, pointers
from registry.design.record.base import holds_parts
from registry.exporting.flow import build_flow, describe_flow
from registry.exporting.note_html import render_note
from tests.full_record import FULL

from .exported_text import write_text

WORDS_FOR_BLANKS = {"not", "stated", "unnamed", "other", "event", "note", "protocol", "consumer", "provider"}
"""They label a gap, as in “Unnamed event”, and state no fact."""


def list_words(name: str, record: DesignRecord) -> set[str]:
    text = describe_flow(build_flow(record)) if name == "diagram" else write_text(name, record)
    return set(re.findall(r"[a-z]\w+", text.lower()))


@pytest.mark.long("document")
@pytest.mark.parametrize("name", ["diagram", "markdown"])
def test_emptying_a_field_adds_no_word(name: str) -> None:
    known_words = list_words(name, FULL) | WORDS_FOR_BLANKS
    # Another text of the record may take the place, such as the system for its service.
    known_words.update(re.findall(r"w\d+x", str(documents.dump(FULL))))
    inventions = {}
    for part_pointer, part in pointers.walk(FULL):
        for pointer, _, content in pointers.iter_fields(part, part_pointer):
            if holds_parts(content):
                continue
            if new_words := list_words(name, documents.replace_value(FULL, pointer, None)) - known_words:
                inventions[pointer] = new_words
    assert inventions == {}


@pytest.mark.parametrize(
    "text",
    [
        "| type |\n|---|\n| `Deposit|Wager` |",
        "> | type |\n> |---|\n> | Deposit | Wager |",
        "| type |\n|---|\n| Deposit\\|Wager |",
        "[todo]: https://a.example/Wager",
        "[//]: # (Wager)",
        "[a]\n\n[a]: https://a.example\n[a]: https://a.example/Wager",
        "[a]\n\n[a]: https://a.example/Wager?b&c",
        "<!-- Wager -->",
    ],
)
def test_signed_word_is_drawn_once(text: str) -> None:
    assert render_note(text, {}, heading_level=3).count("Wager") == 1
