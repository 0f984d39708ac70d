"""A note whose HTML links elsewhere is no change of wording, however the link is written."""

import re
from itertools import combinations

import pytest

from registry.design.record import DesignRecord, documents
from registry.exporting.note_html import render_note
from tests.registry.design.diff.changed_fields import is_wording_change

pytestmark = pytest.mark.slow

ATTACHMENTS = {name: f"/files/{name}" for name in ("a.png", "b.png", "my a.png", "my b.png")}
DEFINITIONS = "\n\n[a]: https://a.example.com\n[b]: https://b.example.com\n[pa]: a.png\n[pb]: b.png"
LINKS = (
    *("[runbook](%.png)", "[runbook](<my %.png>)", "[runbook][%]", "[%][]", "[%]", "![plan][p%]", "![plan][%]"),
    *("<ops@%.example.com>", "<mailto:%>", "<https://%.example.com>", "<img src='%.png'>", "<A\nHREF = %.png>plan</A>"),
    *('<a href="https:&#47;&#47;%.example.com">plan</a>', '<a href="https://example.com/ %">plan</a>'),
)
SURROUNDINGS = (
    *("See {} now", "` {} `", "\\{}", "```\n{}\n```", "> - {}", "| head |\n|---|\n| {} |", "<div>\n{}\n</div>"),
    *("<!-- {} -->", "<script> {} </script>", "<textarea> {} </textarea>", "<b title=' {} '>"),
)


def build_record(note: str) -> DesignRecord:
    return documents.parse({"notes": [{"title": "Help", "text": note}]})


def list_rendered_targets(note: str) -> list[str]:
    return re.findall(r'<(?:a href|img src)="([^"]*)"', render_note(note, ATTACHMENTS, heading_level=2))


@pytest.mark.long("review")
@pytest.mark.parametrize("link", LINKS)
def test_notes_that_link_to_different_places_differ_in_more_than_wording(link: str) -> None:
    notes = [text.format(link.replace("%", target)) + DEFINITIONS for text in SURROUNDINGS for target in "ab"]
    targets = {note: list_rendered_targets(note) for note in notes}
    assert targets[notes[0]] != targets[notes[1]]
    for before, after in combinations(notes, 2):
        if targets[before] != targets[after]:
            assert not is_wording_change(build_record(before), build_record(after)), (before, after)


@pytest.mark.parametrize("link", LINKS)
def test_the_words_around_a_link_are_wording(link: str) -> None:
    note = link.replace("%", "a") + DEFINITIONS
    assert is_wording_change(build_record(f"See {note}"), build_record(f"Please read {note}"))


@pytest.mark.parametrize("address", ["https://%.example.com", "WWW.%.example.com", "%@example.com", "ops@%.example"])
def test_an_address_in_plain_text_is_no_wording(address: str) -> None:
    before, after = (documents.parse({"overview": {"purpose": address.replace("%", name)}}) for name in "ab")
    assert not is_wording_change(before, after)
