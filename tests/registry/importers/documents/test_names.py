"""Where the name of an imported document comes from."""

import pytest

from registry.importers import Folder, read_folder

FRONT_MATTER = '---\nauthor: Sam\ntitle: "Orders to stock"\n---\n\n'
OVERVIEW = "## 1. Integration Overview & Context\n\n**Integration Name:** Stated\n"


@pytest.mark.parametrize(
    ("path", "text", "name"),
    [
        ("wiki/Orders to ledger.md", "We send the orders each night.", "Orders to ledger"),
        ("", "We send the orders each night.", ""),
        ("page.md", "# Heading\n\nWe send the orders each night.", "Heading"),
        ("page.md", f"{FRONT_MATTER}We send the orders each night.", "Orders to stock"),
        ("page.md", f"{FRONT_MATTER}## Overview\n\nThe shop reserves its articles.", "Orders to stock"),
        ("page.md", f"{FRONT_MATTER}{OVERVIEW}", "Stated"),
        ("page.md", "---\nauthor: Sam\n---\n\n# Heading\n\ntitle: A field of the order", "Heading"),
    ],
)
def test_a_document_is_named_by_what_it_states_or_else_by_its_file(path, text, name):
    assert read_folder(Folder.from_upload(text.encode(), path), "markdown").title == name


def test_a_heading_that_is_not_the_name_is_kept():
    text = f"{FRONT_MATTER}# Reservations\n\nThe shop reserves its articles."
    assert "Reservations" in str(read_folder(Folder.from_upload(text.encode(), "page.md")).document)
