"""The cause of failing calls is that of the latest ones, unless older errors have opened a breaker."""

import pytest

from registry.telemetry.reported import Minute, read_minutes

pytestmark = pytest.mark.quick

ERRORS = {"calls": 20, "failures": 20, "rejected": 0}
ALL_REJECTED = {"calls": 0, "failures": 0, "rejected": 90}
LIMITED = {"calls": 20, "failures": 0, "rejected": 70}


@pytest.mark.parametrize(
    ("newest_first", "cause"),
    [
        pytest.param([ALL_REJECTED, ALL_REJECTED, ERRORS], "error", id="an open breaker"),
        pytest.param([LIMITED, ALL_REJECTED, ERRORS], "error", id="a breaker that has just closed"),
        pytest.param([LIMITED, LIMITED, ERRORS], "rejected", id="a limit after errors"),
        pytest.param([ERRORS, LIMITED, LIMITED], "error", id="errors after a limit"),
    ],
)
def test_older_errors_do_not_explain_what_a_limit_rejects(newest_first, cause):
    minutes = [Minute(-60 * age, timeouts=0, retries=0, **counts) for age, counts in enumerate(newest_first)]
    assert read_minutes(minutes).cause == cause
