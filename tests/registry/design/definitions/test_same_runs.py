"""A schedule in other words is harmless if it has the same runs."""

from datetime import UTC, datetime
from itertools import combinations, takewhile

import pytest

from registry.design.definitions import schedules
from registry.design.diff import judge_records
from registry.design.record import documents

pytestmark = pytest.mark.slow
SPELLINGS = [
    ("0 * * * *", "0 */1 * * *", "@hourly", "hourly", "PT1H", "rate(1 hour)", "0 0-11 * * *; 0 12-23 * * *"),
    ("0 2 * * * UTC", "daily at 02:00 UTC", "*-*-* 02:00 UTC", "0 11 * * * Asia/Tokyo", "R/2026-01-01T02:00:00Z/P1D"),
    ("0 2 * * * Europe/Amsterdam", "0 0 2 * * ? Europe/Berlin"),
    ("0 1,13 * * * Europe/London", "daily at 01:00 and 13:00 Europe/London"),
    ("0 2 * * 1-5 UTC", "weekdays at 2am UTC"),
    ("0 2 L * * UTC", "02:00 on the last day of a month UTC"),
    # Each of these differs from another only now and then.
    ("0 2 * * * Europe/London",),
    ("0 2 * 1-11 * UTC",),
    ("0 2 * * * UTC; 0 3 29 2 * UTC",),
    ("0 * * * *; 30 12 1 6 *",),
    ("0 * * * * Europe/Amsterdam",),
    ("0 2 31 * * UTC",),
]


def judge(old, new, **fields):
    records = [
        documents.parse({"contracts": [{"name": "out", "protocol": "file", "definition": {"schedule": text} | fields}]})
        for text in (old, new)
    ]
    return judge_records(*records).name


def list_runs(text):
    times = schedules.read(text).iter_times_after(datetime(2031, 6, 1, tzinfo=UTC))
    return list(takewhile(lambda moment: moment < datetime(2032, 6, 1, tzinfo=UTC), times))


@pytest.mark.long("authoring")
def test_the_verdict_follows_a_plain_list_of_the_runs_of_another_year():
    runs = {text: list_runs(text) for group in SPELLINGS for text in group}
    for first, *others in SPELLINGS:
        for other in others:
            assert (runs[first] == runs[other], judge(first, other)) == (True, "harmless"), (first, other)
    for (first, *_), (second, *_) in combinations(SPELLINGS, 2):
        assert (runs[first] == runs[second], judge(first, second)) == (False, "not_compared"), (first, second)


@pytest.mark.parametrize(
    ("old", "new", "fields"),
    [
        ("* * * * *", "every minute", {}),
        ("weekdays", "Monday to Friday", {}),
        ("0 2 * * *", "0 2 * * * Europe/Amsterdam", {"deadline": "04:00 Europe/Amsterdam"}),
        ("business days at 02:00 UTC", "0 2 * * 1-5 except holidays UTC", {"holiday_calendar": "DE"}),
    ],
)
def test_the_runs_are_read_as_for_deadlines(old, new, fields):
    assert judge(old, new, **fields) == "harmless"


@pytest.mark.parametrize(
    ("old", "new", "fields"),
    [
        ("when it suits", "whenever it suits", {}),
        ("P1W; 0 2 * * *", "P2W; 0 2 * * *", {}),
        ("0 2 * * * UTC; 0 3 * * * Asia/Tokyo", "0 2 * * * UTC; 0 3 * * * Europe/Paris", {}),
        ("R2000/2026-01-01T02:00:00Z/P1D", "R3000/2026-01-01T02:00:00Z/P1D", {}),
        ("0 2 * * *", "0 2 * * *; R/2040-01-01T03:00:00Z/P1Y", {}),
        ("daily", "daily at 00:00", {}),
        ("0 2 * * *", "0 2 * * * UTC", {"deadline": "04:00 Europe/Amsterdam"}),
        ("0 2 * * 1-5 UTC", "0 2 * * 1-5 except holidays UTC", {"holiday_calendar": "DE"}),
        ("R/2026-01-01T00:00:00Z/PT1S", "R/2026-01-02T00:00:00Z/PT1S", {}),
        ("* * * * *; * * * * *", "* * * * *", {}),
        ("0 2 * * *;" * 13, "0 2 * * *", {}),
    ],
)
def test_runs_that_are_unknown_or_differ_are_not_compared(old, new, fields):
    assert judge(old, new, **fields) == "not_compared"
