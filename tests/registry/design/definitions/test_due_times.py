"""The judge of deadlines is PostgreSQL's calendar, across both changes of the clocks."""

from datetime import UTC, datetime, timedelta

import pytest

from registry.design.definitions import due_times
from registry.models import sql

DEADLINES = """
    SELECT (day + %(clock)s::interval) AT TIME ZONE %(zone)s AS due_at
    FROM generate_series('2025-10-01'::timestamp, '2026-12-31', '1 day') day
    WHERE extract(isodow FROM day) = ANY(%(days)s)"""
EVERY_DAY = [1, 2, 3, 4, 5, 6, 7]


def list_runs(schedule, deadline, now):
    return due_times.read(due_times.Timing(schedule, deadline)).list_runs(now, now)


@pytest.mark.django_db
@pytest.mark.parametrize("zone", ["Europe/London", "Europe/Amsterdam", "America/Santiago", "Australia/Sydney", "UTC"])
@pytest.mark.parametrize(
    ("schedule", "clock", "weekdays"),
    [
        ("Tue-Sat at 00:30 {zone}", "04:00", [2, 3, 4, 5, 6]),
        ("30 2 * * * {zone}", "03:00", EVERY_DAY),
        ("daily at 01:00", "02:30", EVERY_DAY),
        ("weekdays at 23:00 {zone}", "04:00", [2, 3, 4, 5, 6]),
        ("Mon-Fri", "23:30", [1, 2, 3, 4, 5]),
        ("0 * * * MON-FRI {zone}", "18:00", [1, 2, 3, 4, 5]),
        ("Sundays", "01:30", [7]),
    ],
)
def test_each_scheduled_day_has_one_deadline(zone, schedule, clock, weekdays):
    deadlines = [row.due_at for row in sql.select(DEADLINES, clock=clock, zone=zone, days=weekdays)]
    for month, day in ((3, 29), (4, 7), (9, 8), (10, 5), (10, 26)):
        now = datetime(2026, month, day, 11, 7, tzinfo=UTC) - timedelta(days=4)
        runs = list_runs(schedule.format(zone=zone), f"{clock} {zone}", now)
        passed_count = sum(due_at < now for due_at in deadlines)
        assert [run.due_at for run in runs[:6]] == deadlines[passed_count : passed_count + 6]
        for _, opens_at, due_at, closes_at, _ in runs:
            assert opens_at + timedelta(hours=1) < due_at < closes_at


def test_summer_time_does_not_postpone_a_deadline_that_the_job_now_misses():
    runs = list_runs("Mondays at 03:30 UTC", "04:00 Europe/London", datetime(2026, 7, 1, tzinfo=UTC))
    assert runs[0].due_at == datetime(2026, 7, 6, 3, tzinfo=UTC)


@pytest.mark.parametrize("schedule", ["", "after each closing", "61 2 * * *", "P3D"])
def test_without_known_days_nothing_is_due(schedule):
    assert list_runs(schedule, "04:00 UTC", datetime(2026, 7, 1, tzinfo=UTC)) == []
