"""The check of the lanes notices each way in which a test stops running."""

from collections import defaultdict

from tests.support import lane_check, lanes


def test_tests_that_nothing_runs_are_named(tmp_path):
    for name in ("tests/test_orders.py", "tests/orders_tests.py", "registry/test_orders.py"):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text("def test_total(): pass")
    problems = lane_check.find_tests_without_lane({None: ["tests/test_orders.py::test_total"]}, tmp_path)
    assert [problem.partition(" is in no lane")[0] for problem in problems] == [
        "tests/test_orders.py::test_total",
        "registry/test_orders.py",
        "tests/orders_tests.py",
    ]


def test_group_that_the_script_lacks_is_named():
    groups = " ".join(set(lanes.LONG_GROUPS) - {"kills"})
    [problem] = lane_check.compare_groups(f'groups="{groups}"')
    assert problem.startswith("The group kills ")


def test_features_and_guarantees_cannot_leave_their_lane():
    tests: lane_check.TestsByLane = defaultdict(list)
    tests["gate"] = ["tests/console/orders/test_list.py::test_rows", "tests/sdk/test_node.py::test_contract"]
    tests["sdks"] = ["tests/sdk/test_java.py::test_contract"]
    problems = list(lane_check.find_unmatched_patterns(tests))
    assert "The lane quick has no test that matches tests/console/orders/" in problems
    assert "The lane gate has no test that matches tests/sdk/test_java.py" in problems
    assert "The lane gate has no test that matches tests/sdk/test_node.py" not in problems


def test_only_a_lane_above_its_budget_is_named():
    seconds: dict[str | None, float] = {
        "quick": lane_check.BUDGETS_S["quick"],
        "gate": lane_check.BUDGETS_S["gate"] + 1,
        "sweeps": 9_999,
    }
    [problem] = lane_check.find_exceeded_budgets(seconds)
    assert problem.startswith("The lane gate has ")
