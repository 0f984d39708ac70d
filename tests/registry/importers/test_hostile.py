"""Any file is quickly imported, or refused with a reason."""

import contextlib
import json

import pytest
from hypothesis import given
from hypothesis import strategies as st

from registry.design.record import documents
from registry.design.record.findings import InvalidRecord
from registry.importers import IMPORTERS, Importer, read
from registry.importers.reading.source import read_source

from .broken_values import HOSTILE, list_paths, replace_at
from .corpus import read_sample

pytestmark = pytest.mark.long("sweeps")

NAMES = [importer.name for importer in IMPORTERS]


REFUSALS = {
    "depth": "line 1, column 90: is nested more than 60 levels deep",
    "yaml depth": "line 2, column 1007: is nested too deeply",
    "a huge number": "line 1, column 40: a number is too large or too exact to be kept",
    "comments in JSON": "line 1, column 1: is not a supported format",
    "comments before JSON": "line 1, column 1: is not a supported format",
    "commas": "line 1, column 1: is not a supported format",
    "commas and spaces": "line 1, column 1: is not a supported format",
    "escaped quotes": "line 1, column 1: is not a supported format",
    "empty lines": "line 1, column 1: is not a supported format",
    "comments in YAML": "line 1, column 1: is not a supported format",
    "colons": "line 1, column 1: is not a supported format",
    "names": "line 1, column 1: is not a supported format",
    "long fences": "line 1, column 1: code begins here between ``` lines, with other text around it",
    "NUL": "line 3, column 1: contains a character that cannot be displayed (U+0000)",
    "half a character": "line 2, column 1: contains a character that cannot be displayed (U+D800)",
    "26 MB": "is 26,000,015 characters long; the limit for this format is 25,000,000",
    "open comments": "line 1, column 24: “*” does not start a declaration",
    "open strings": 'line 1, column 19: “""” does not start a declaration',
    "open messages": "line 1, column 342: is nested more than 31 levels deep",
    "brackets": "line 1, column 150031: the file ends too early",
    "many fields": "line 1, column 31: “int32” has no label",
    "graphql depth": "line 1, column 83: is nested more than 60 levels deep",
    "graphql quotes": "line 1, column 19: expected Name, found BlockString “”",
    "graphql fields": "has more than 10,000 operations",
}
IMPORTED_COUNTS = {
    **dict.fromkeys(("rules", "stars", "bold", "fences", "open fences", "pipes"), (0, 0, 0)),
    "alias bomb": (1, 0, 0),
    "a reference to itself": (1, 1, 0),
    "references that multiply": (1, 20, 0),
    "a long chain of references": (1, 20, 0),
    "many paths": (1, 200, 0),
    "many channels": (0, 0, 200),
    "table cells": (0, 0, 0),
    "alert": (0, 0, 0),
    "rotation": (1, 0, 0),
}
"""The numbers of contracts, operations and topics in the texts that are not refused."""


@pytest.mark.parametrize("name", REFUSALS)
@pytest.mark.large_input
def test_hostile_text_is_refused_with_its_reason(name: str) -> None:
    with pytest.raises(InvalidRecord) as caught:
        read(HOSTILE[name])
    assert [problem.message for problem in caught.value.problems] == [REFUSALS[name]]


@pytest.mark.parametrize("name", [name for name in HOSTILE if name not in REFUSALS])
@pytest.mark.large_input
def test_hostile_text_is_imported_within_limits(name: str) -> None:
    record = documents.parse(read(HOSTILE[name]).document)
    operation_count = sum(len(contract.operations) for contract in record.contracts)
    assert (len(record.contracts), operation_count, len(record.topics)) == IMPORTED_COUNTS[name]


@pytest.mark.parametrize("name", NAMES)
@given(text=st.text(max_size=80) | st.text("{}[]()<>\"'`#*|-:;=,.\\/ \n\tabco01", max_size=120))
def test_any_text_is_read_or_refused(name: str, text: str) -> None:
    with contextlib.suppress(InvalidRecord):
        documents.parse(read(text, format=name).document)


SCALARS = st.none() | st.booleans() | st.integers(-9, 10**12) | st.floats(-5, 5) | st.text(max_size=8)
VALUES = (
    SCALARS
    | st.lists(SCALARS, max_size=2)
    | st.dictionaries(st.text(max_size=5) | st.just("$ref"), SCALARS, max_size=2)
)


@pytest.mark.parametrize("name", ["orders.openapi.yaml", "orders.asyncapi2.json", "positions.asyncapi3.yaml"])
@given(data=st.data())
def test_a_document_with_a_wrong_value_anywhere_is_read_or_refused(name: str, data: st.DataObject) -> None:
    value = read_source(read_sample(name)).value
    for _ in range(data.draw(st.integers(1, 3))):
        value = replace_at(value, data.draw(st.sampled_from(list_paths(value)[1:])), data.draw(VALUES))
    with contextlib.suppress(InvalidRecord):
        documents.parse(read(json.dumps(value), format=name.split(".")[1].rstrip("23")).document)


@pytest.mark.parametrize("name", ["stock.proto", "shop.graphql", "filled.md"])
@given(data=st.data())
def test_a_document_with_a_piece_missing_is_read_or_refused(name: str, data: st.DataObject) -> None:
    text = read_sample(name)
    start = data.draw(st.integers(0, len(text)))
    with contextlib.suppress(InvalidRecord):
        documents.parse(read(text[:start] + text[start + data.draw(st.integers(1, 200)) :], name).document)


@pytest.mark.parametrize(
    ("name", "format"),
    [
        ("orders.openapi.yaml", "openapi"),
        ("orders.asyncapi2.json", "asyncapi"),
        ("positions.asyncapi3.yaml", "asyncapi"),
        ("stock.proto", "proto"),
        ("shop.graphql", "graphql"),
        ("filled.md", "markdown"),
    ],
)
def test_format_is_detected_from_the_text(name: str, format: str) -> None:  # noqa: A002
    assert read(read_sample(name)).format == format


def test_unknown_format_is_refused_with_advice() -> None:
    with pytest.raises(InvalidRecord) as caught:
        read("Dear all,\nplease find attached")
    [problem] = caught.value.problems
    assert problem.message == "line 1, column 1: is not a supported format"
    assert problem.fix.startswith("Choose one of: Design document (Markdown, Word, HTML or text), OpenAPI")


def test_record_import_lists_unknown_fields() -> None:
    imported = read(
        "overview:\n  purpose: Sell\n  colour: blue\nnonsense: 1\ncontracts:\n- name: Not A Slug\n  protocol: rest\n"
    )
    assert imported.document == {"overview": {"purpose": "Sell"}, "contracts": [{"protocol": "rest"}]}
    assert [(note.line, note.path_in_source) for note in imported.left_out] == [
        (3, "/overview/colour"),
        (4, "/nonsense"),
        (6, "/contracts/0/name"),
    ]


def test_importer_names_are_unique() -> None:
    assert len(set(NAMES)) == len(IMPORTERS) == 8
    assert all(isinstance(importer, Importer) and importer.label for importer in IMPORTERS)
