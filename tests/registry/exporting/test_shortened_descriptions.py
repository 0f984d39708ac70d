"""A long document prints only the beginning of each field's description."""

import json

import pytest

from registry.design.record import DesignRecord
from registry.exporting.printing.bodies import BodyWriter


@pytest.mark.parametrize(
    ("description", "printed"),
    [
        ("The sink's address. It has to answer.", "The sink's address."),
        ("REQUIRED. The sink's address. It has to answer.", "REQUIRED. The sink's address."),
        ("Optional.", "Optional."),
    ],
)
def test_a_single_word_comes_with_the_next_sentence(description, printed):
    schema = json.dumps({"type": "object", "properties": {"sink": {"type": "string", "description": description}}})
    writer = BodyWriter(DesignRecord(), {})
    writer.may_shorten = True

    [table] = writer.write_fields(schema, "the event")

    assert [run.text for run in table.rows[-1][-1]] == [printed]
