"""A schedule is read rightly, or not at all, and no advice of the editor leads to a wrong one."""

import re
from collections import Counter
from datetime import UTC, date, datetime, timedelta
from itertools import permutations, product, takewhile

import holidays
import pytest
from holidays.registry import COUNTRIES
from pydantic_core import PydanticCustomError

from registry.design.definitions import business_days, due_times, files, schedules
from registry.design.definitions.due_times import Timing
from registry.design.definitions.timing_questions import list_questions
from registry.design.record import DesignRecord
from registry.design.record.deadlines import parse_deadline
from registry.design.rules import check
from registry.document.next_runs import build_preview

TODAY = date(2027, 1, 1)
YEAR = [TODAY + timedelta(days=count) for count in range(365)]
WEEKDAYS = [day for day in YEAR if day.weekday() < 5]
DAYS = {
    "Mondays": {day for day in YEAR if day.weekday() == 0},
    "Tue-Sat": {day for day in YEAR if 1 <= day.weekday() <= 5},
    "15th": {day for day in YEAR if day.day == 15},
    "1st of the month": {day for day in YEAR if day.day == 1},
    "last day of the month": {day for day in YEAR if (day + timedelta(days=1)).day == 1},
    "last weekday of the month": set({day.month: day for day in WEEKDAYS}.values()),
}


def build_timing(schedule, calendar=""):
    return Timing(schedule, "23:00 UTC", calendar, "each_day")


def list_days(timing):
    times = due_times.read(timing).schedule.iter_times_after(datetime(2026, 12, 31, 23, 59, tzinfo=UTC))
    return {moment.date() for moment in takewhile(lambda moment: moment.year == 2027, times)}


def list_choices(timing, field):
    questions = [question for question in list_questions(timing, TODAY) if question.field == field]
    return [choice for question in questions for choice in question.choices.values()]


def build_record(**definition):
    return DesignRecord.model_validate({"contracts": [{"name": "feed", "protocol": "file", "definition": definition}]})


def find_findings(code, **definition):
    return [finding for finding in check(build_record(**definition)) if finding.code == code]


@pytest.mark.parametrize(("first", "second"), list(permutations(DAYS, 2)))
def test_each_part_of_a_schedule_may_name_only_days(first, second):
    for text in (f"{first}; {second}", f"{first}; {second} at 06:00", f"{first}; also {second}; UTC"):
        assert list_days(build_timing(text)) == DAYS[first] | DAYS[second], text


def test_parts_without_a_time_get_their_deadline():
    assert due_times.read(Timing("Mondays; last day of the month", "17:00 UTC")).obstacle is None
    assert due_times.read(Timing("Mondays at 06:00; last day of the month", "17:00 UTC")).obstacle is None


@pytest.mark.parametrize("schedule", [*DAYS, "Mondays; 15th"])
def test_days_are_understood_before_a_deadline_is_typed(schedule):
    assert not find_findings("schedule-unread", schedule=schedule)
    assert find_findings("schedule-unread", schedule=f"{schedule}, after the closing")


@pytest.mark.parametrize("schedule", [*DAYS, "Fridays", "0 6 1 * *", "1st and 15th", "first Monday of the month"])
def test_no_offer_takes_away_the_only_run_of_a_week(schedule):
    timing = build_timing(schedule, "DE-BY")
    for choice in list_choices(timing, "schedule"):
        weeks = {day.isocalendar()[:2] for day in list_days(timing)}
        assert {day.isocalendar()[:2] for day in list_days(timing._replace(schedule=choice))} >= weeks - {(2026, 53)}


def test_holidays_are_offered_for_a_daily_file_and_questioned_for_a_monthly_one():
    assert list_choices(build_timing("Tue-Sat", "DE-BY"), "schedule") == ["Tue-Sat except holidays"]
    assert list_choices(build_timing("Tue-Sat except holidays", "DE-BY"), "schedule") == []
    assert list_choices(build_timing("1st of the month except holidays", "DE-BY"), "schedule") == ["1st of the month"]


@pytest.mark.parametrize(
    ("text", "numbers"),
    [
        ("15th and last business day of the month", [15]),
        ("monthly on the 5th and the last weekday at 18:00 UTC", [5]),
        ("1st, 15th and last working day of each month at 06:00", [1, 15]),
    ],
)
def test_a_number_beside_the_last_business_day_is_asked_about(text, numbers):
    last_days = DAYS["last weekday of the month"]
    counts: Counter[int] = Counter()
    counted_days = set()
    for day in WEEKDAYS:
        counts[day.month] += 1
        if counts[day.month] in numbers:
            counted_days.add(day)
    choices = list_choices(build_timing(text), "schedule")
    meanings = [list_days(build_timing(choice)) for choice in choices]
    assert meanings == [{day for day in YEAR if day.day in numbers} | last_days, counted_days | last_days]
    assert find_findings("schedule-unclear", schedule=text)
    for choice in choices:
        assert not list_choices(build_timing(choice), "schedule")
        assert not find_findings("schedule-unclear", schedule=choice)
        assert ("18:00" in text) == (choice.count("18:00") == 2)


@pytest.mark.parametrize(
    "days", ["? * MON-FRI", "? * *", "? * 2-6", "? JAN MON", "? 1,7 SUN", "? * 1", "1 * ?", "L * ?"]
)
@pytest.mark.parametrize("time", ["0 18", "30 2", "0/15 8-17"])
def test_the_form_of_aws_means_the_same_without_its_brackets(time, days):
    start = datetime(2027, 1, 1, tzinfo=UTC)
    bare, enclosed = schedules.read(f"{time} {days} *"), schedules.read(f"cron({time} {days} *)")
    assert bare.list_times_after(start, 50) == enclosed.list_times_after(start, 50)
    # Records with such a schedule could be submitted, and still can.
    assert not bare.problems


@pytest.mark.parametrize(
    ("form", "zone"),
    list(
        product(
            ("12:00 {} on D+1", "14.00 {} on the sixth working day following", "03:00hrs {}", "5 pm sharp {}"),
            ("UTC+8", "UK", "AEST", "Europe/Berlin", "New York", "CET"),
        )
    ),
)
def test_a_refused_deadline_names_its_real_cause(form, zone):
    with pytest.raises(PydanticCustomError) as refusal:
        parse_deadline(form.format(zone))
    [unread_words] = re.findall("“(.*)”", refusal.value.message())
    assert unread_words in form.lower()
    assert "Do you mean" not in str(refusal.value.context)


@pytest.mark.parametrize("text", ["4:00 EST", "03:00 AEST", "EOD UTC", "noon CET on the next day"])
def test_a_suggested_deadline_is_accepted(text):
    with pytest.raises(PydanticCustomError) as refusal:
        parse_deadline(text)
    [suggestions] = re.findall(r"Do you mean (.*)\?", str(refusal.value.context))
    assert all(parse_deadline(suggestion).zone for suggestion in suggestions.split(" or "))


@pytest.mark.long("authoring")
@pytest.mark.filterwarnings("ignore")
def test_the_region_is_asked_for_wherever_regions_differ():
    def list_closed_days(country, region=None):
        return {day for day in holidays.country_holidays(country, region, years=2027) if day.weekday() < 5}

    asked, differing = set(), set()
    for _, country, *_ in COUNTRIES.values():
        regions = getattr(holidays, country).subdivisions
        if any(list_closed_days(country, region) != list_closed_days(country) for region in regions):
            differing.add(country)
        for choice in list_choices(build_timing("business days", country), "holiday_calendar"):
            asked.add(country)
            assert business_days.find_calendar(choice).startswith(f"{country}-")
    assert {"GB", "CH", "CA"} <= differing <= asked
    assert not asked & {"NL", "SE", "HK"}
    assert not list_choices(build_timing("business days", "CH-ZH"), "holiday_calendar")


@pytest.mark.parametrize(
    ("pattern", "example"),
    [
        ("POS_YYYYMMDD_NNN.txt", "POS_20270101_001.txt"),
        ("YYYYMMDDNN.DAT", "2027010101.DAT"),
        ("a-####.csv", "a-0001.csv"),
    ],
)
def test_a_counter_that_would_be_taken_literally_gets_a_hint(pattern, example):
    [finding] = find_findings("file-pattern-counter", file_pattern=pattern)
    [(pointer, repaired)] = finding.repair.values
    assert pointer.endswith("definition.file_pattern")
    assert finding.severity == "hint"
    assert files.list_examples(repaired, datetime(2027, 1, 1, tzinfo=UTC))[0] == example


@pytest.mark.parametrize("pattern", ["ANNUAL_YYYYMMDD.txt", "run-{nnn}.csv", "INN.csv"])
def test_other_letters_are_no_counter(pattern):
    assert not find_findings("file-pattern-counter", file_pattern=pattern)


@pytest.mark.parametrize(
    ("text", "times"),
    [("*/45 * * * *", ["0", "45"]), ("*/25 * * * *", ["0", "25", "50"]), ("0 */9 * * *", ["09", "18"])],
)
def test_an_uneven_step_is_described_by_its_times(text, times):
    words = schedules.read(text).words
    assert set(times) <= set(re.findall(r"\d+", words)) and not re.search(r"(?i)every \d", words)


@pytest.mark.parametrize("deadline", ["", "18:00 UTC"])
@pytest.mark.parametrize(
    ("typed", "name"),
    [("Georgia", "Georgia, the country"), ("CA", "Canada, the country"), ("US-GA", "United States, GA")],
)
def test_the_runs_name_the_calendar_that_was_read(typed, name, deadline):
    timing = Timing("1st business day of the month 09:00 America/New_York", deadline, typed)
    assert f"Holidays: {name}." in build_preview(timing, datetime(2027, 1, 1, tzinfo=UTC)).remarks
