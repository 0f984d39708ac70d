"""Properties of the difference between any two design records."""

import functools
import random
from collections.abc import Callable
from typing import Any

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from registry.design.diff import Change, compare, judge_records
from registry.design.record import DesignRecord, documents, pointers
from registry.design.record.base import Part
from tests.registry.design.consequences import describe_consequences
from tests.registry.design.rules.sample import SAMPLE
from tests.strategies import records


def apply_changes(changes: list[Change], old: DesignRecord) -> DesignRecord:
    """Apply changes to `old` by their paths alone. This is the inverse of `compare`."""
    by_path: dict[str, list[Change]] = {}
    for change in changes:
        by_path.setdefault(change.was or change.path, []).append(change)
    return documents.parse(_apply_to_part(old, "", by_path))


def _apply_to_part(part: Part, path: str, changes: dict[str, list[Change]]) -> dict[str, Any]:
    document: dict[str, Any] = {}
    for field_path, name, value in pointers.iter_fields(part, path):
        if isinstance(value, Part):
            document[name] = _apply_to_part(value, field_path, changes)
        elif documents.get_part_type(type(part).model_fields[name].annotation):
            document[name] = _apply_to_items(value, field_path, changes)
        elif field_path in changes:
            [change] = changes[field_path]
            document[name] = change.after
        else:
            document[name] = documents.dump(value)
    return document


def _apply_to_items(items: tuple[Part, ...], list_path: str, changes: dict[str, list[Change]]) -> list[Any]:
    placed: dict[int, Any] = {}
    staying = []
    for step, part in zip(pointers.list_item_steps(items), items, strict=True):
        by_kind = {change.kind: change for change in changes.get(list_path + step, ())}
        if "removed" in by_kind:
            continue
        document = _apply_to_part(part, list_path + step, changes)
        if "renamed" in by_kind:
            assert part.KEY
            document[part.KEY] = by_kind["renamed"].after
        if "moved" in by_kind:
            placed[by_kind["moved"].after] = document
        else:
            staying.append(document)
    for path, own_changes in changes.items():
        for change in own_changes:
            if change.kind == "added" and change.place and _get_list_path(path) == list_path:
                placed[change.place] = change.after
    for place in sorted(placed):
        staying.insert(place - 1, placed[place])
    return staying


def _get_list_path(path: str) -> str:
    last = pointers.split(path)[-1]
    return path.removesuffix(last) if last.startswith("[") else ""


def shuffle_items(value: Any, rng: random.Random) -> Any:
    """Return plain data with every list of named items in a random order."""
    if isinstance(value, dict):
        return {name: shuffle_items(child, rng) for name, child in value.items()}
    if isinstance(value, list) and value and isinstance(value[0], dict):
        return rng.sample([shuffle_items(element, rng) for element in value], len(value))
    return value


@pytest.mark.long("review")
@given(records())
def test_a_record_does_not_differ_from_itself(record: DesignRecord) -> None:
    again = documents.parse(documents.dump(record))
    assert (compare(record, again), describe_consequences(record, again)) == ([], [])


@pytest.mark.long("review")
@given(records(), records())
def test_applying_the_changes_gives_the_new_record(old: DesignRecord, new: DesignRecord) -> None:
    assert documents.dump(apply_changes(compare(old, new), old)) == documents.dump(new)


@pytest.mark.long("review")
@given(records(), records())
def test_every_change_path_resolves_to_its_value(old: DesignRecord, new: DesignRecord) -> None:
    for change in compare(old, new):
        if change.kind == "removed" and change.path.endswith("]"):
            assert documents.dump(pointers.resolve(old, change.path)) == change.before
        else:
            value = pointers.resolve(new, change.path)
            pointers.resolve(old, change.was or change.path) if change.kind != "added" else None
            assert change.kind in ("moved", "renamed") or documents.dump(value) == documents.dump(change.after or value)


@pytest.mark.long("review")
@given(st.randoms(use_true_random=False), st.sampled_from(("retry", "operations", "topics", "nothing")))
def test_reordering_items_adds_only_moves(rng: random.Random, what: str) -> None:
    after = documents.dump(documents.parse(SAMPLE))
    if what == "retry":
        after["contracts"][0]["policy"]["retry"]["max_retries"] = 5
    elif what == "operations":
        after["contracts"][0]["operations"][0]["name"] = "take-payment"
    elif what == "topics":
        del after["topics"][0]
    old, new = documents.parse(SAMPLE), documents.parse(after)
    mixed = documents.parse(shuffle_items(after, rng))

    def drop_moves(changes: list[Change]) -> set[tuple[str, ...]]:
        return {
            (change.path, change.kind, str(change.before), str(change.after))
            for change in changes
            if change.kind != "moved"
        }

    assert drop_moves(compare(old, mixed)) == drop_moves(compare(old, new))


def build_record_with_parameters(*parameters: dict[str, Any]) -> DesignRecord:
    operation = {"name": "pay", "parameters": parameters}
    return DesignRecord.model_validate({"contracts": [{"name": "api", "operations": [operation]}]})


@pytest.mark.long("review")
@given(records(), records())
@example(build_record_with_parameters(), build_record_with_parameters({}))
@example(build_record_with_parameters({}), build_record_with_parameters())
def test_diff_is_breaking_if_any_change_is(old: DesignRecord, new: DesignRecord) -> None:
    changes = compare(old, new)
    verdict = judge_records(old, new)
    assert (verdict.name == "breaking") is any(verdict.get_for_change(change) == "breaking" for change in changes)
    assert all(str(consequence) for consequence in describe_consequences(old, new))


# --- size -------------------------------------------------------------------------------------------------------------


def build_large_record(
    contract: Callable[[int], dict[str, Any]], operation: Callable[[int, int], dict[str, Any]]
) -> DesignRecord:
    contracts = [contract(i) | {"operations": [operation(i, j) for j in range(200)]} for i in range(200)]
    return DesignRecord.model_validate({"contracts": contracts})


@functools.cache
def build_original() -> DesignRecord:
    return build_large_record(build_contract, build_operation)


def build_contract(number: int) -> dict[str, Any]:
    return {"name": f"c{number}", "protocol": "rest", "policy": {"retry": {"max_retries": number % 10}}}


def build_operation(i: int, j: int) -> dict[str, Any]:
    return {"name": f"o{j}", "method": "GET", "path": f"/c{i}/o{j}"}


LARGE = {
    "each operation changed": (build_contract, lambda i, j: build_operation(i, j) | {"path": f"/v2/c{i}/o{j}"}),
    "each operation renamed": (build_contract, lambda i, j: build_operation(i, j) | {"name": f"p{j}"}),
    "each contract renamed": (lambda i: build_contract(i) | {"name": f"d{i}"}, build_operation),
    "all renamed": (
        lambda i: build_contract(i) | {"name": f"d{i}"},
        lambda i, j: build_operation(i, j) | {"name": f"p{j}"},
    ),
    "nothing alike": (lambda i: {"name": f"d{i}"}, lambda i, j: {"name": f"p{j}", "method": "PUT", "path": "/"}),
    "the order turned round": (lambda i: build_contract(199 - i), lambda i, j: build_operation(199 - i, 199 - j)),
}


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("case", LARGE)
@pytest.mark.large_input
def test_largest_records_are_compared(case: str) -> None:
    old, new = build_original(), build_large_record(*LARGE[case])
    assert compare(old, new)
    describe_consequences(old, new)
