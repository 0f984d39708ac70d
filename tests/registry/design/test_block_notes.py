"""A note stays with the block that it explains."""

import pytest

from registry.design.record import addresses, documents
from registry.design.rules import check
from registry.design.writing.annotations import follow_places
from registry.design.writing.drafts import Draft
from registry.design.writing.identities import Identities
from registry.importers import read
from tests.registry.exporting.samples import export

RECORD = documents.parse(
    {
        "contracts": [{"name": "api", "protocol": "rest", "consumer": "shop"}, {"name": "feed", "protocol": "file"}],
        "notes": [{"about": "contracts[api].policy.retry", "text": "The vendor asks for this."}],
    }
)


@pytest.mark.parametrize(
    ("address", "content", "about", "title"),
    [
        ("contracts.0.name", "cards", "contracts[cards].policy.retry", None),
        ("contracts", RECORD.contracts[::-1], "contracts[api].policy.retry", None),
        ("contracts", RECORD.contracts[1:], None, "api, Retry"),
    ],
)
def test_note_follows_its_block(address: str, content: object, about: str | None, title: str | None) -> None:
    edited = addresses.replace(RECORD, address, content)
    after = Draft(edited, Identities().follow(RECORD, edited))
    [note] = follow_places(Draft(RECORD, Identities()), after).record.notes
    assert (note.about, note.title) == (about, title)


def test_note_of_a_block_needs_no_title_and_is_read_back() -> None:
    assert "note-untitled" not in {finding.code for finding in check(RECORD)}
    assert documents.parse(read(export("markdown", RECORD), "a.md").document).notes == RECORD.notes
