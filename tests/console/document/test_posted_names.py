"""A posted name that the block doesn't have changes nothing."""

import pytest

from registry.design.record.documents import replace_value
from tests.console.document.blocks import PlainForm, load_revision

UNKNOWN_NAMES = (
    "overview",
    "overview.colour",
    "overview.purpose.",
    "overview.purpose.first",
    "overview..purpose",
    "overview.custom_fields.².name",
    "overview.custom_fields.99999999999999.name",
    "contracts.0.name",
)


@pytest.mark.long("document")
def test_unknown_field_names_are_ignored(draft, ann):
    expected = replace_value(draft.record, "overview.purpose", "Take payments.")
    texts = {"overview.purpose": "Take payments."} | dict.fromkeys(UNKNOWN_NAMES, "unexpected")
    assert PlainForm(ann, "overview").save(texts).status == 200
    assert load_revision().record == expected
