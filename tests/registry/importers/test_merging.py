"""An import adds to a draft, and removes nothing."""

import pytest
from hypothesis import given

from registry.design.record import DesignRecord, documents
from registry.importers import MergeResult, merge
from tests.strategies import records

DRAFT = {
    "overview": {"purpose": "Ours"},
    "contracts": [{"name": "a", "protocol": "rest", "operations": [{"name": "get", "method": "GET"}]}],
}
IMPORTED = {
    "overview": {"purpose": "Theirs", "type": "synchronous"},
    "contracts": [
        {"name": "b", "protocol": "grpc"},
        {"name": "a", "protocol": "graphql", "operations": [{"name": "get", "path": "/x"}, {"name": "put"}]},
    ],
}


def test_items_are_merged_by_key_and_draft_values_stay() -> None:
    assert merge(DRAFT, IMPORTED).document == {
        "overview": {"purpose": "Ours", "type": "synchronous"},
        "contracts": [
            {
                "name": "a",
                "protocol": "rest",
                "operations": [{"name": "get", "method": "GET", "path": "/x"}, {"name": "put"}],
            },
            {"name": "b", "protocol": "grpc"},
        ],
    }


def test_draft_wins_a_conflict() -> None:
    merged = merge(DRAFT, IMPORTED)
    assert [(conflict.path, conflict.label, conflict.mine, conflict.theirs) for conflict in merged.conflicts] == [
        ("overview.purpose", "Overview › Purpose", "Ours", "Theirs"),
        ("contracts[a].protocol", "Contracts › a › Protocol", "rest", "graphql"),
    ]
    assert merged.document["overview"]["purpose"] == "Ours"
    assert merged.document["contracts"][0]["protocol"] == "rest"


@pytest.mark.long("importing")
@given(records())
def test_merging_with_nothing_or_itself_changes_nothing(record: DesignRecord) -> None:
    document = documents.dump(documents.parse(documents.dump(record)))
    assert merge(document, {}) == MergeResult(document)
    assert merge({}, document) == MergeResult(document)
    assert merge(document, document) == MergeResult(document)
