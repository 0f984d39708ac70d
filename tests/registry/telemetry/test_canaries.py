"""When the calls of the instances with a new version count against it."""

import pytest

from registry.telemetry.canaries import find_objection
from registry.telemetry.current import Reading


def count(calls, failed, declined=0):
    return Reading(calls=calls, failed=failed, declined=declined)


@pytest.mark.parametrize(
    ("new", "old", "early", "at_the_end"),
    [
        pytest.param(count(100, 30), count(900, 9), True, True, id="clearly worse"),
        pytest.param(count(30, 4), count(300, 15), False, True, id="worse, perhaps by chance"),
        pytest.param(count(10_000, 500), count(90_000, 0), False, False, id="within the tolerance"),
        pytest.param(count(100, 40), count(900, 360), False, False, id="the provider fails for all"),
        pytest.param(count(100, 100), count(900, 900), False, True, id="nothing succeeds"),
        pytest.param(count(19, 0), count(900, 0), False, True, id="too few calls"),
        pytest.param(count(100, 50), count(0, 0), False, True, id="the others have not reported"),
        pytest.param(count(80, 0, 80), count(900, 0), True, True, id="all are declined"),
        pytest.param(count(200, 0, 60), count(900, 0, 9), True, True, id="clearly fewer succeed"),
        pytest.param(count(100, 0, 70), count(900, 0, 540), False, False, id="lookups miss more, by chance"),
        pytest.param(count(100, 0, 100), count(900, 0, 900), False, True, id="all are declined for both"),
    ],
)
def test_calls_count_against_a_version_when_clearly_worse(new, old, early, at_the_end) -> None:
    objections = [bool(find_objection(new, old, tolerance_percent=5, is_over=is_over)) for is_over in (False, True)]
    assert objections == [early, at_the_end]
