"""Two users edit at the same time: no change is lost, and only fields that both changed lead to a conflict."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from registry.design.merge import Conflict, MergeResult, merge
from registry.design.record import DesignRecord, documents
from tests.strategies import records


def build_document(**fields: Any) -> dict[str, Any]:
    return {"contracts": [{"name": "api", **fields}]}


def parse_record(document: dict[str, Any]) -> DesignRecord:
    return documents.parse(document)


@pytest.mark.parametrize(
    ("base", "ours", "theirs", "merged"),
    [
        ({}, {"sla": {"rto": "PT1H"}}, {"sla": {"rpo": "PT0S"}}, {"sla": {"rto": "PT1H", "rpo": "PT0S"}}),
        ({"sla": {"rto": "PT1H"}}, {}, {"sla": {"rto": "PT1H", "rpo": "PT0S"}}, {"sla": {"rpo": "PT0S"}}),
        (
            build_document(),
            build_document(protocol="rest"),
            build_document(idempotent=True),
            build_document(protocol="rest", idempotent=True),
        ),
        (
            {"parties": [{"system": "a"}, {"system": "b"}]},
            {"parties": [{"system": "b"}, {"system": "a"}]},
            {"parties": [{"system": "a", "team": "t"}, {"system": "b"}, {"system": "c"}]},
            {"parties": [{"system": "b"}, {"system": "c"}, {"system": "a", "team": "t"}]},
        ),
        (
            {"parties": [{"system": "a"}, {"system": "b"}]},
            {"parties": [{"system": "a"}]},
            {"parties": [{"system": "a"}, {"system": "b"}, {"system": "c"}]},
            {"parties": [{"system": "a"}, {"system": "c"}]},
        ),
        (
            build_document(),
            build_document(errors=[{"status": "429"}]),
            build_document(errors=[{"status": "500"}]),
            build_document(errors=[{"status": "500"}, {"status": "429"}]),
        ),
    ],
)
def test_changes_to_different_fields_are_merged(
    base: dict[str, Any], ours: dict[str, Any], theirs: dict[str, Any], merged: dict[str, Any]
) -> None:
    result = merge(parse_record(base), parse_record(ours), parse_record(theirs))
    assert (documents.dump(result.record), result.conflicts) == (merged, ())


def test_field_changed_by_both_is_a_conflict() -> None:
    base, ours, theirs = (parse_record({"sla": {"rto": rto}}) for rto in ("PT1H", "PT2H", "PT3H"))
    result = merge(base, ours, theirs)
    label = "Service levels › RTO (acceptable downtime)"
    assert result.conflicts == (Conflict("sla.rto", label, "PT1H", "PT2H", "PT3H"),)
    assert (result.record, merge(base, ours, theirs, take={"sla.rto": "mine"}).record) == (theirs, ours)


def test_delete_against_change_is_a_conflict() -> None:
    base, theirs = parse_record(build_document()), parse_record(build_document(protocol="rest"))
    result = merge(base, parse_record({}), theirs)
    assert [(conflict.path, conflict.mine, conflict.theirs) for conflict in result.conflicts] == [
        ("contracts[api]", None, {"name": "api", "protocol": "rest"})
    ]
    assert merge(base, parse_record({}), theirs, take={"contracts[api]": "mine"}).record == parse_record({})


def build_party(system: str, **fields: Any) -> dict[str, Any]:
    return {"system": system, "team": "t", "contact": f"{system}@example.com", **fields}


@pytest.mark.parametrize(
    ("base", "ours", "theirs", "merged"),
    [
        # an item that I renamed and they changed is still one item
        (
            [build_party("a"), build_party("b")],
            [build_party("renamed", contact="a@example.com"), build_party("b")],
            [build_party("a", role="consumer"), build_party("b")],
            [build_party("renamed", contact="a@example.com", role="consumer"), build_party("b")],
        ),
        # items without a name are identified by their content, even if their positions changed
        (
            [{"team": "one"}, {"team": "two"}, {"team": "three", "contact": "c"}],
            [{"team": "two"}, {"team": "three", "contact": "c"}],
            [{"team": "one"}, {"team": "two"}, {"team": "three", "contact": "c", "role": "provider"}],
            [{"team": "two"}, {"team": "three", "contact": "c", "role": "provider"}],
        ),
        # both deleted the same item
        (
            [build_party("a"), build_party("b")],
            [build_party("b")],
            [build_party("b"), build_party("c")],
            [build_party("b"), build_party("c")],
        ),
        # both added an item with the same name
        (
            [],
            [{"system": "a", "team": "t"}],
            [{"system": "a", "role": "consumer"}],
            [{"system": "a", "team": "t", "role": "consumer"}],
        ),
    ],
)
def test_items_are_followed_through_renames_and_moves(base: Any, ours: Any, theirs: Any, merged: Any) -> None:
    result = merge(*(parse_record({"parties": parties}) for parties in (base, ours, theirs)))
    assert (documents.dump(result.record)["parties"], result.conflicts) == (merged, ())


def test_two_conflicts_never_share_a_path() -> None:
    base = [{"team": "one", "contact": "a"}, {"team": "two", "contact": "b"}]
    ours: list[dict[str, Any]] = []
    theirs = [{"team": "one", "contact": "A"}, {"team": "two", "contact": "B"}]
    result = merge(*(parse_record({"parties": parties}) for parties in (base, ours, theirs)))
    paths = [conflict.path for conflict in result.conflicts]
    assert len(paths) == len(set(paths)) == 2


@pytest.mark.long("authoring")
@given(records(), records(), records())
def test_merge_takes_one_sided_changes_and_reports_conflicts(
    base: DesignRecord, ours: DesignRecord, theirs: DesignRecord
) -> None:
    assert merge(base, ours, base).record == ours
    assert merge(base, base, theirs).record == theirs
    assert merge(base, ours, ours) == MergeResult(ours)
    merged = merge(base, ours, theirs)
    again = merge(base, ours, theirs, take={conflict.path: "mine" for conflict in merged.conflicts})
    assert [conflict.path for conflict in again.conflicts] == [conflict.path for conflict in merged.conflicts]
    assert all(conflict.mine != conflict.theirs for conflict in merged.conflicts)


@pytest.mark.long("authoring")
@given(records(), records(), st.data())
def test_merge_loses_no_value_without_a_conflict(base: DesignRecord, theirs: DesignRecord, data: st.DataObject) -> None:
    """If I change one field, my value is either in the result or in a conflict."""
    words = data.draw(st.sampled_from(["Mine only", "Also mine"]))
    ours = base.model_copy(update={"overview": base.overview.model_copy(update={"purpose": words})})
    result = merge(base, ours, theirs)
    conflicting = [conflict.mine for conflict in result.conflicts if conflict.path == "overview.purpose"]
    assert result.record.overview.purpose == words or conflicting == [words]
