"""How many instances get a new version first, and when their errors count against it."""

import pytest

from registry.delivery.rollouts import Calls, compute_share, find_objection


def test_a_share_is_rounded_up_and_leaves_an_instance_to_compare_with() -> None:
    assert [compute_share(instances, 10) for instances in (0, 1, 2, 30, 31)] == [0, 0, 1, 3, 4]


@pytest.mark.parametrize(
    ("new", "old", "early", "at_the_end"),
    [
        pytest.param(Calls(100, 30), Calls(900, 9), True, True, id="clearly worse"),
        pytest.param(Calls(30, 4), Calls(300, 15), False, True, id="worse, perhaps by chance"),
        pytest.param(Calls(10_000, 500), Calls(90_000, 0), False, False, id="within the tolerance"),
        pytest.param(Calls(100, 40), Calls(900, 360), False, False, id="the provider fails for all"),
        pytest.param(Calls(100, 100), Calls(900, 900), False, True, id="nothing succeeds"),
        pytest.param(Calls(19, 0), Calls(900, 0), False, True, id="too few calls"),
        pytest.param(Calls(100, 50), Calls(0, 0), False, True, id="the others have not reported"),
    ],
)
def test_errors_count_against_a_version_when_clearly_worse(
    new: Calls, old: Calls, early: bool, at_the_end: bool
) -> None:
    objections = [bool(find_objection(new, old, tolerance_percent=5, is_over=is_over)) for is_over in (False, True)]
    assert objections == [early, at_the_end]
