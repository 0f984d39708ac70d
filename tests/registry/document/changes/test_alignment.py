"""The alignment of rows in a comparison: complete, alternating, and in limited time."""

import itertools

import pytest
from hypothesis import given
from hypothesis import strategies as st

from registry.document.changes.alignment import Budget, Run, align

rows = st.lists(st.sampled_from("abcde"), max_size=40)


@given(rows, rows)
def test_the_runs_make_up_both_rows(old: list[str], new: list[str]) -> None:
    runs = align(old, new, Budget())
    assert [token for run in runs for token in run.old] == old
    assert [token for run in runs for token in run.new] == new
    assert all(run.old == run.new for run in runs if run.is_equal)
    assert all(before.is_equal != after.is_equal for before, after in itertools.pairwise(runs))


@given(rows)
def test_identical_rows_form_a_single_run(row: list[str]) -> None:
    assert align(row, row, Budget()) == ([Run(True, row, row)] if row else [])


def test_differing_runs_are_minimal() -> None:
    old, new = list("take the money once"), list("take all the money twice")
    differences = [("".join(run.old), "".join(run.new)) for run in align(old, new, Budget()) if not run.is_equal]
    assert differences == [("", "all "), ("on", "twi")]


HOSTILE = {
    "all the same": (["a"] * 20_000, ["a"] * 15_000 + ["b"] * 5_000),
    "two by turns": (["a", "b"] * 10_000, ["b", "b", "a"] * 7_000),
    "nothing shared": ([f"a{n}" for n in range(20_000)], [f"b{n}" for n in range(20_000)]),
    "turned round": ([str(n) for n in range(20_000)], [str(n) for n in range(20_000, 0, -1)]),
    "few words many times": ([str(n % 7) for n in range(20_000)], [str(n % 11) for n in range(20_000)]),
}


@pytest.mark.parametrize("case", HOSTILE)
@pytest.mark.large_input
def test_long_rows_are_aligned_completely(case: str) -> None:
    old, new = HOSTILE[case]
    runs = align(old, new, Budget())
    assert [token for run in runs for token in run.old] == old
    assert [token for run in runs for token in run.new] == new
