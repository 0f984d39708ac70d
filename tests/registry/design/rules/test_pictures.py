"""A picture is missing exactly if the note can't show it, however the note refers to it."""

import pytest

from registry.design.record import documents
from registry.design.rules import check
from registry.exporting.note_html import render_note
from registry.importers.documents.pictures import attach_files
from registry.importers.report import ImportReport
from tests.attached_files import PNG

NAME = "floor plan (2).png"
REFERENCES = [
    f"![a](<{NAME}>)",
    '![a](floor%20plan%20(2).png "Title")',
    f"![a][plan]\n\n[plan]: <img/{NAME}>",
    f'<img alt="a" src="{NAME}">',
]


def list_messages(text, attachments):
    record = documents.parse({"notes": [{"title": "Plan", "text": text}], "attachments": attachments})
    return [finding.message for finding in check(record) if finding.code == "picture-missing"]


@pytest.mark.parametrize("text", REFERENCES)
def test_a_picture_is_only_missing_without_its_attachment(text):
    assert '<img src="/plan"' in render_note(text, {NAME: "/plan"}, heading_level=1).replace(' alt="a"', "")
    assert list_messages(text, [{"name": NAME, "sha256": "0" * 64}]) == []
    assert list_messages(text, []) == [f"The picture {NAME} is not attached."]


@pytest.mark.parametrize("text", REFERENCES)
def test_an_import_attaches_the_picture(text):
    document = {"notes": [{"text": text}]}
    attach_files(document, {NAME: PNG}, None, ImportReport())
    assert [attachment["name"] for attachment in document["attachments"]] == [NAME]
