"""A folder isn't out of date because of holidays or excused runs."""

from datetime import UTC, datetime

import pytest

from registry.design.definitions.due_times import Timing
from registry.design.synthetic_requests import SyntheticRequest
from registry.file_deliveries.folders import Listing, require_recent
from registry.outgoing.outgoing_http import RequestError

BUSINESS_DAYS = "business days at 02:00 UTC"


def in_march(day):
    """Easter is on the 28th."""
    return datetime(2027, 3, day, 12, tzinfo=UTC)


@pytest.mark.parametrize(
    ("timing", "excused", "first_failure"),
    [
        (Timing(BUSINESS_DAYS), (), 29),
        (Timing(BUSINESS_DAYS, holiday_calendar="TARGET2"), (), 31),
        (Timing(BUSINESS_DAYS), ((in_march(25), in_march(26)),), 30),
        (Timing("Mo-Fr 02:00 UTC"), (), 29),
        (Timing("after each closing"), (), None),
    ],
)
def test_the_check_fails_after_two_expected_files(timing, excused, first_failure):
    request = SyntheticRequest("LIST", "", "", "", 1, timing=timing, excused=excused)
    failures = []
    for day in range(26, 32):
        try:
            require_recent(request, Listing([("a.csv", in_march(25))], ""), in_march(day))
        except RequestError:
            failures.append(day)
    assert min(failures, default=None) == first_failure
