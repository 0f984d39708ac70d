"""A schedule means what it means in the program that it comes from."""

import random
import re
import subprocess
from datetime import UTC, datetime, timedelta

import pytest

from registry.design.definitions import schedules
from registry.design.record import DesignRecord
from registry.design.synthetic_requests import DEFAULT_TRIGGER, get_trigger
from tests.programs import find_program

PARTS = (
    ("", "", "Mon..Fri", "Sat,Sun", "Fri", "Mon,Wed..Thu"),
    ("*-*-*", "*-*-*", "*-*-01", "*-*-01..07", "*-*~01", "*-*~07/1", "*-01,04,07,10-15", "*-*-1/10", "*-*-31"),
    ("02:00", "02:30:00", "8,12,16:00", "9..11:15", "23:59:30", "06:0/20", ""),
    ("UTC", "Europe/Berlin", "America/New_York", "Australia/Sydney"),
)


@pytest.mark.long("authoring")
@pytest.mark.programs
@pytest.mark.parametrize("day", ["2027-01-01", "2027-03-12", "2027-03-26", "2027-10-29"])
def test_calendar_expressions_run_when_systemd_says(day):
    chance = random.Random(day)
    expressions = [" ".join(filter(None, map(chance.choice, PARTS))) for _ in range(25)]
    for expression in ("Mon..Fri *-*-01 02:00 UTC", "*-*-* 02:30 Europe/Berlin", "8,12:00 UTC", *expressions):
        options = ["--iterations=12", f"--base-time={day} 00:00:00 UTC", expression]
        command = [find_program("systemd-analyze"), "calendar", *options]
        output = subprocess.check_output(command, text=True, env={"TZ": "UTC"})
        expected = re.findall(r"(?:elapse|#\d+): \w+ (\S+ \S+) UTC", output)
        times = schedules.read(expression).list_times_after(datetime.fromisoformat(f"{day}T00:00Z"), 12)
        assert len(expected) == 12
        assert [f"{moment:%F %T}" for moment in times] == expected, expression


@pytest.mark.parametrize(
    ("text", "runs_on"),
    [
        ("0 0 2 1-7 * MON", lambda day: day.day <= 7 and day.weekday() == 0),
        ("0 0 2 L * MON-FRI", lambda day: (day + timedelta(days=1)).day == 1 and day.weekday() < 5),
        ("0 2 1-7 * MON", lambda day: day.day <= 7 or day.weekday() == 0),
        ("0 2 */2 * 1", lambda day: day.day % 2 and day.weekday() == 0),
        ("0 2 1-7 * */7", lambda day: day.day <= 7 and day.weekday() == 6),
        ("0 2 * * ? *", lambda day: True),
        ("Mon/Wed/Fri at 02:00", lambda day: day.weekday() in (0, 2, 4)),
        ("Sun..Thu 02:00", lambda day: day.weekday() not in (4, 5)),
    ],
)
def test_day_and_weekday_combine_as_in_their_program(text, runs_on):
    start = datetime(2027, 1, 1, tzinfo=UTC)
    expected = list(filter(runs_on, (start + timedelta(days=count, hours=2) for count in range(365))))
    assert schedules.read(text).list_times_after(start, len(expected)) == expected


def test_a_trigger_that_was_not_read_keeps_the_pace_of_its_check():
    testing = {"environments": [{"name": "production", "trigger": "1st and 15th at 02:00 UTC"}]}
    assert get_trigger(DesignRecord.model_validate({"testing": testing}), "production") == DEFAULT_TRIGGER
