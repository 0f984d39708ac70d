from tests.support.durations import merge_durations

FILE = "tests/support/test_durations.py"


def test_a_run_of_one_lane_keeps_the_durations_of_the_others():
    known = {f"{FILE}::test_a_run_of_one_lane_keeps_the_durations_of_the_others": 9, f"{FILE}::test_deleted": 9}
    measured = {f"{FILE}::test_a_test_that_became_quick_is_left_out": 2}
    assert sorted(merge_durations(known, measured).values()) == [2, 9]


def test_a_test_that_became_quick_is_left_out():
    name = f"{FILE}::test_a_test_that_became_quick_is_left_out"
    assert merge_durations({name: 9}, {name: 0.01}) == {}
