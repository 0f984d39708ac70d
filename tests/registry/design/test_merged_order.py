"""Steps and columns keep their order in a merge and in a change set. Plain lists of names are the judge."""

import random
from collections import Counter
from itertools import combinations

import pytest

from registry.design.change_sets.copying import copy_change
from registry.design.change_sets.edits import DoesNotFit, apply_edits
from registry.design.merge import merge
from registry.design.record import documents

BASE = list("abcde")


def build_file(columns):
    contract = {"name": "feed", "protocol": "file", "provider": "bank", "definition": {"columns": columns}}
    return documents.parse({"contracts": [contract]})


def build_steps(names):
    return documents.parse({"saga": {"steps": [{"name": name, "action": f"do {name}"} for name in names]}})


def build_columns(names):
    return build_file([{"name": name, "type": "text"} for name in names])


def read_names(record):
    return [row.name for row in record.saga.steps or record.contracts[0].definition.columns]


def edit_names(rng, new_names):
    names = list(BASE)
    for new_name in new_names[: rng.randint(1, 2)]:
        action = rng.choice(["insert", "insert", "remove", "move"])
        name = new_name if action == "insert" else names.pop(rng.randrange(len(names)))
        if action != "remove":
            names.insert(rng.randint(0, len(names)), name)
    return names


def list_decided_pairs(names):
    """Return each "this comes before that" which the edit has brought about."""
    return set(combinations(names, 2)) - set(combinations(BASE, 2))


def take_up(base, mine, theirs):
    merged = merge(base, mine, theirs)
    return merged.record, bool(merged.conflicts)


def apply_as_change_set(base, mine, theirs):
    copy = copy_change(base, mine, theirs)
    return apply_edits(theirs, copy.edits), bool(copy.doubts)


@pytest.mark.long("authoring")
@pytest.mark.parametrize("build", [build_steps, build_columns])
@pytest.mark.parametrize("combine", [take_up, apply_as_change_set])
def test_no_order_that_a_side_decided_is_lost_without_a_question(build, combine):
    outcomes: Counter[str] = Counter()
    for seed in range(300):
        rng = random.Random(seed)
        mine, theirs = edit_names(rng, "MN"), edit_names(rng, "TU")
        try:
            record, is_asked = combine(build(BASE), build(mine), build(theirs))
        except DoesNotFit:
            assert mine == BASE or set(BASE) - set(theirs), (mine, theirs)
            continue
        names = read_names(record)
        assert sorted(names) == sorted(set(mine) & set(theirs) | set(mine + theirs) - set(BASE))
        decided = list_decided_pairs(mine) | list_decided_pairs(theirs)
        if is_asked:
            outcomes["asked" if any(set(pair) <= set(BASE) for pair in decided) else "asked without a move"] += 1
        else:
            outcomes["lost" if decided & set(combinations(names[::-1], 2)) else "right"] += 1
    assert outcomes.keys() == {"right", "asked"}, outcomes
    assert outcomes["right"] > 3 * outcomes["asked"]


def test_two_new_orders_are_one_question_with_two_answers():
    sides = [build_steps(names) for names in ("abc", "baMc", "acb")]
    [conflict] = merge(*sides).conflicts
    assert (conflict.label, conflict.mine) == ("Saga › Steps › Order", list("baMc"))
    assert read_names(merge(*sides, take={conflict.path: "mine"}).record) == conflict.mine
    assert read_names(merge(*sides, take={conflict.path: "theirs"}).record) == conflict.theirs == list("aMcb")


@pytest.mark.parametrize("has_positions", [True, False])
def test_each_side_can_use_another_filler(has_positions):
    def build(first, second):
        names = ["id", first, "amount", second, "end"]
        positions = [{"start": 1 + 4 * index, "length": 4} if has_positions else {} for index in range(5)]
        return build_file([{"name": name, **place} for name, place in zip(names, positions, strict=True)])

    merged = merge(build("Filler", "Filler"), build("iban", "Filler"), build("Filler", "bic"))
    assert (merged.record, merged.conflicts) == (build("iban", "bic"), ())


def test_a_row_that_both_sides_replaced_is_a_conflict():
    [conflict] = merge(*map(build_columns, ("abc", "aMc", "aTc"))).conflicts
    assert (conflict.mine, conflict.theirs) == ("M", "T")


def test_a_new_column_stays_before_one_that_the_other_side_renamed():
    assert read_names(merge(*map(build_columns, ("ab", "aMb", "aT"))).record) == list("aMT")
