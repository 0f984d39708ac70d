"""Routing keys, file name patterns and schedules are explained, and invalid ones are reported."""

from datetime import UTC, datetime
from itertools import product

import pytest
from hypothesis import given
from hypothesis import strategies as st

from registry.design.definitions import files, routing, schedules
from registry.design.record.contracts import Definition, Header

NOW = datetime(2026, 11, 24, 14, 20, tzinfo=UTC)


@pytest.mark.parametrize(
    ("pattern", "passes", "stays"),
    [
        ("order.*", ["order.placed"], ["order", "order.placed.eu", "orders.placed"]),
        ("order.#", ["order", "order.placed", "order.placed.eu"], ["orders"]),
        ("#", ["", "a", "a.b"], []),
        ("#.eu", ["eu", "order.eu", "a.b.eu"], ["order.eu.x"]),
        ("*.*", ["a.b"], ["a", "a.b.c"]),
        ("a.#.*", ["a.b", "a.b.c"], ["a"]),
        ("order.placed", ["order.placed"], ["order.*"]),
    ],
)
def test_routing_pattern_matches_keys_word_by_word(pattern: str, passes: list[str], stays: list[str]) -> None:
    assert [key for key in passes if not routing.matches(pattern, key)] == []
    assert [key for key in stays if routing.matches(pattern, key)] == []
    matching, not_matching = routing.list_examples(pattern)
    assert all(routing.matches(pattern, key) for key in matching)
    assert not any(routing.matches(pattern, key) for key in not_matching)


@pytest.mark.large_input
def test_pattern_with_many_wildcards_does_not_backtrack() -> None:
    assert not routing.matches(".".join(["#", "b"] * 60), ".".join("a" * 120) + ".b")
    assert not routing.matches(".".join(["#", "a"] * 60), ".".join("a" * 120) + ".b")


@pytest.mark.parametrize(
    ("kind", "key", "field"),
    [
        ("direct", "order.placed", ""),
        ("direct", "order.*", "routing_key"),
        ("topic", "order.*", ""),
        ("topic", "order..placed", "routing_key"),
        ("topic", "order.pl*", "routing_key"),
        ("topic", None, "routing_key"),
        ("topic", "ä" * 150, "routing_key"),
        ("fanout", "order", "routing_key"),
        ("fanout", None, ""),
        ("headers", None, "message_headers"),
    ],
)
def test_a_key_must_fit_its_exchange(kind: str, key: str | None, field: str) -> None:
    definition = Definition.model_validate({"exchange": "orders", "exchange_type": kind, "routing_key": key})
    assert [problem[0] for problem in routing.find_problems(definition)] == ([field] if field else [])


def test_headers_exchange_needs_a_valid_x_match() -> None:
    rows = (Header(name="region", value="eu"), Header(name="x-match", value="some"))
    definition = Definition(exchange_type="headers", message_headers=rows)
    assert [problem[1] for problem in routing.find_problems(definition)] == ["x-match is some."]


@pytest.mark.parametrize(
    ("pattern", "names"),
    [
        ("settlement-{date}.csv", ["settlement-2026-11-24.csv", "settlement-2026-11-25.csv"]),
        ("PRICAT_{supplier}_{run}.edi", ["PRICAT_{supplier}_1.edi", "PRICAT_{supplier}_2.edi"]),
        ("%Y%m%d-x.csv.gz", ["20261124-x.csv.gz", "20261125-x.csv.gz"]),
        ("{yyyyMMdd}_{HHmmss}.xml", ["20261124_142000.xml", "20261125_142000.xml"]),
        ("{date:%d.%m.%Y}.txt", ["24.11.2026.txt", "25.11.2026.txt"]),
        ("{seq:04}.dat", ["0001.dat", "0002.dat"]),
        ("a[0-9]?.csv", ["a01.csv", "a02.csv"]),
        ("<date>-${run}.csv", ["2026-11-24-1.csv", "2026-11-25-2.csv"]),
        ("settlement.csv", ["settlement.csv"]),
    ],
)
def test_file_pattern_yields_example_names(pattern: str, names: list[str]) -> None:
    assert files.read(pattern).problems == ()
    assert files.list_examples(pattern, NOW) == names


@pytest.mark.parametrize(
    ("pattern", "wrong"),
    [
        ("{open.csv", "“{” has no matching brace"),
        ("a}.csv", "“}” has no matching brace"),
        ("%Q.csv", "%Q is not a date format code"),
        ("{date:%Q}.csv", "%Q is not a date format code"),
        ("{}.csv", "a placeholder has no name"),
        ("in/{date}.csv", "it contains a folder"),
        ("[a.csv", "“[” has no matching brace"),
    ],
)
def test_invalid_file_pattern_is_reported(pattern: str, wrong: str) -> None:
    assert [message for message, _ in files.read(pattern).problems] == [wrong]


@pytest.mark.parametrize(
    ("text", "words", "next_times"),
    [
        ("30 2 * * *", "At 02:30, every day", ["25T02:30", "26T02:30", "27T02:30"]),
        ("CRON_TZ=Europe/Amsterdam 30 2 * * *", "At 02:30, every day", ["25T01:30", "26T01:30", "27T01:30"]),
        ("cron: 0 9 L * *", "At 09:00, on the last day of the month", ["30T09:00", "31T09:00", "31T09:00"]),
        ("@hourly", "Every hour, every day", ["24T15:00", "24T16:00", "24T17:00"]),
        ("PT15M", "Every 15 minutes", ["24T14:30", "24T14:45", "24T15:00"]),
        ("P1M", "Every month", []),
        ("R/2026-01-31T02:30:00Z/P1M", "Every month from 31 Jan 2026, 02:30 UTC", ["30T02:30", "31T02:30", "31T02:30"]),
        ("R5/2026-11-21T00:00Z/P1D", "Every day from 21 Nov 2026, 00:00 UTC, 5 times", ["25T00:00"]),
        ("0 30 2 * * ?", "At 02:30, every day", ["25T02:30", "26T02:30", "27T02:30"]),
        ("0 0 12 ? * MON-FRI", "At 12:00, Monday through Friday", ["25T12:00", "26T12:00", "27T12:00"]),
        ("cron(30 2 * * ? *)", "At 02:30, every day", ["25T02:30", "26T02:30", "27T02:30"]),
        ("rate(15 minutes)", "Every 15 minutes", ["24T14:30", "24T14:45", "24T15:00"]),
        ("Mon..Fri *-*-* 12:00:00", "As in a systemd timer", ["25T12:00", "26T12:00", "27T12:00"]),
        ("*-*-01 12:00", "As in a systemd timer", ["01T12:00", "01T12:00", "01T12:00"]),
        ("daily at 02:30 UTC", "", ["25T02:30", "26T02:30", "27T02:30"]),
        ("every 15 minutes", "", ["24T14:30", "24T14:45", "24T15:00"]),
        ("Mondays and Thursdays at 04:00 Europe/Amsterdam", "", ["26T03:00", "30T03:00", "03T03:00"]),
        ("Monday to Friday at 7:15 am UTC", "", ["25T07:15", "26T07:15", "27T07:15"]),
        ("weekdays at 06:00 and 18:00", "", ["24T18:00", "25T06:00", "25T18:00"]),
        ("monthly on the 1st at noon", "", ["01T12:00", "01T12:00", "01T12:00"]),
        ("daily at 23:00 UTC; also 12:00 on the last two days of a month", "", ["24T23:00", "25T23:00", "26T23:00"]),
    ],
)
def test_schedule_is_explained_with_its_next_times(text: str, words: str, next_times: list[str]) -> None:
    schedule = schedules.read(text)
    assert (schedule.is_understood, schedule.problems, schedule.words) == (True, (), words)
    assert [f"{run_at:%dT%H:%M}" for run_at in schedule.list_times_after(NOW)] == next_times
    assert all(run_at.tzinfo is UTC for run_at in schedule.list_times_after(NOW))


def test_times_of_combined_schedules_are_sorted() -> None:
    schedule = schedules.read("daily at 02:30 Europe/Amsterdam; also 12:00 on the last two days of a month")
    later = schedule.list_times_after(datetime(2026, 11, 28, 12, tzinfo=UTC), 5)
    assert [f"{run_at:%m-%dT%H:%M}" for run_at in later] == [
        "11-29T01:30",
        "11-29T11:00",
        "11-30T01:30",
        "11-30T11:00",
        "12-01T01:30",
    ]


def test_schedule_runs_once_on_daylight_saving_changes() -> None:
    schedule = schedules.read("daily at 02:30 Europe/Amsterdam")
    autumn = schedule.list_times_after(datetime(2026, 10, 24, 12, tzinfo=UTC), 2)
    spring = schedule.list_times_after(datetime(2026, 3, 28, 12, tzinfo=UTC), 2)
    assert [f"{run_at:%m-%dT%H:%M}" for run_at in (*autumn, *spring)] == [
        "10-25T00:30",
        "10-26T01:30",
        "03-29T01:30",
        "03-30T00:30",
    ]


@pytest.mark.parametrize(
    ("text", "wrong"),
    [
        ("61 2 * * *", "61 2 * * * is not a cron expression"),
        ("0 0 30 2 *", "0 0 30 2 * never occurs"),
        ("*/90 * * * *", "*/90 is longer than the hour, so it runs once each hour"),
        ("0 0 12 ? * 2", "2 is a different day of the week in Quartz and AWS than in Spring"),
        ("daily at 02:30 Europe/Amsterdm", "Europe/Amsterdm is not a time zone"),
        ("R/yesterday/P1D", "yesterday is not a date and time"),
        ("PT0S", "PT0S is not a duration"),
    ],
)
def test_impossible_schedule_is_reported(text: str, wrong: str) -> None:
    assert [message for message, _ in schedules.read(text).problems] == [wrong]


@pytest.mark.parametrize(
    "text", ["when the ledger is closed", "on demand", "nightly at 25:00", "every 0 minutes", "; ;"]
)
def test_free_text_schedule_is_not_interpreted(text: str) -> None:
    assert not schedules.read(text).is_understood


WORDS = [
    "daily",
    "at",
    "on",
    "the",
    "last",
    "two",
    "days",
    "of",
    "a",
    "month",
    "every",
    "15",
    "02:30",
    "UTC",
    "Europe/Amsterdam",
    "and",
    ";",
    "R/",
    "P1D",
    "PT0S",
    "2026-01-01T00:00Z",
    "*",
    "*/5",
    "1,L",
    "0-59/0",
    "MON#9",
    "31",
    "2",
    "{date}",
    "%Y",
    "%",
    "[a",
    "]",
    "<",
    ">",
    "?",
    "{",
    "}",
    "{",
    "#",
    ".",
    "*.#",
    "..",
    "99999999999999999999",
    "P9999Y",
    "R999999/",
]


@given(st.lists(st.sampled_from(WORDS), max_size=9).map(" ".join) | st.text(max_size=60))
def test_arbitrary_input_raises_no_error(text: str) -> None:
    schedule = schedules.read(text)
    assert len(schedule.list_times_after(NOW)) <= 3
    files.list_examples(text, NOW)
    files.has_matching_extension(
        Definition(file_pattern=text.replace("\n", " ")[:300].strip() or None) if text.isprintable() else Definition()
    )
    for kind, key in product(("direct", "topic", "fanout", "headers", None), (text[:300],)):
        definition = Definition.model_construct(exchange_type=kind, routing_key=key)  # type: ignore[arg-type]
        assert all(len(problem) == 3 for problem in routing.find_problems(definition))
        routing.list_examples(key)
