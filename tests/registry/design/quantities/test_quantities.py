"""A number with a unit is read as intended, or refused. Ambiguous values always lead to a question."""

import contextlib
from fractions import Fraction
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from registry.design.quantities import Quantity, UnclearQuantity, get_quantity
from registry.design.quantities.times import SECONDS
from registry.design.record.monitoring import Metric
from registry.design.record.policy import CircuitBreaker, RateLimit, Retry, Timeouts
from registry.design.record.sla import ServiceLevels
from registry.design.record.topics import Topic

PARTS = (CircuitBreaker, RateLimit, Retry, Timeouts, ServiceLevels, Topic, Metric)


def measure(field: str) -> Quantity:
    info = next(part.model_fields[field] for part in PARTS if field in part.model_fields)
    quantity = get_quantity(field, info)
    assert quantity is not None
    return quantity


READ: list[tuple[str, str, Any]] = [
    ("open_seconds", "2 minutes", 120),
    ("open_seconds", "> 1h", 3_600),
    ("open_seconds", "1h 30m", 5_400),
    ("open_seconds", "1,5 min", 90),
    ("open_seconds", "PT2M", 120),
    ("open_seconds", "two minutes", 120),
    ("open_seconds", "5 minutes at most", 300),
    ("open_seconds", "1.500 h", 5_400),
    ("open_seconds", "30", 30),
    ("total_ms", "1.5 s", 1_500),
    ("total_ms", "2 sec", 2_000),
    ("total_ms", "1,500 ms", 1_500),
    ("total_ms", "soon", None),
    ("total_ms", "10 s per attempt", None),
    ("total_ms", "5 M", None),
    ("requests_per_minute", "1.200", 1_200),
    ("requests_per_minute", "1 200", 1_200),
    ("requests_per_minute", "1\u202f200", 1_200),
    ("requests_per_minute", "1'200", 1_200),
    ("requests_per_minute", "1.2k", 1_200),
    ("requests_per_minute", "20/s", 1_200),
    ("requests_per_minute", "20 requests per second", 1_200),
    ("requests_per_minute", "100 per 10 s", 600),
    ("requests_per_minute", "600 rpm", 600),
    ("requests_per_minute", "20 per kilo", None),
    ("daily_quota", "1M", 1_000_000),
    ("daily_quota", "2.500.000", 2_500_000),
    ("daily_quota", "1 million", 1_000_000),
    ("half_open_calls", "1 request", 1),
    ("partitions", "1.000", 1_000),
    ("max_retries", "none", 0),
    ("max_retries", "up to 3", 3),
    ("failure_percent", "50%", 50),
    ("rto", "2 hours", "PT2H"),
    ("rto", "7 days (P7D)", "P7D"),
    ("rto", "PT90M", "PT90M"),
    ("rpo", "none", "PT0S"),
    ("rpo", "0", "PT0S"),
    ("retention", "2 Wochen", "P14D"),
    ("retention", "none", None),
    ("availability_percent", "99,9", "99.9"),
    ("availability_percent", "99,950 %", "99.95"),
    ("error_rate_percent", "0,5 %", "0.5"),
    ("threshold", "1,5", "1.5"),
    ("multiplier", "1.125", "1.125"),
]


@pytest.mark.parametrize(("field", "text", "value"), READ)
def test_number_is_read_with_its_unit(field: str, text: str, value: Any) -> None:
    assert measure(field).read(text) == value


@pytest.mark.parametrize(
    ("field", "text", "readings"),
    [
        ("total_ms", "1.500 ms", ("1.5 ms", "1500 ms")),
        ("total_ms", "1,250 s", ("1250 s", "1.25 s")),
        ("open_seconds", "2-3 minutes", ("2 minutes", "3 minutes")),
        ("open_seconds", "500ms", ("0 s", "1 s")),
        ("max_retries", "2-3", ("2", "3")),
        ("requests_per_minute", "1.200k", ("1200 per minute", "1200000 per minute")),
        ("failure_percent", "12,5%", ("12 %", "13 %")),
        ("rto", "20 minutes (PT15M)", ("20 minutes", "PT15M")),
        ("rto", "1.500 s", ("1.5 s", "1500 s")),
        ("rto", "15", ("15 minutes", "15 hours")),
    ],
)
def test_ambiguous_value_is_refused_with_both_readings(field: str, text: str, readings: tuple[str, str]) -> None:
    with pytest.raises(UnclearQuantity) as raised:
        measure(field).read(text)
    assert all(reading in f"{raised.value.message} {raised.value.fix}" for reading in readings)


@pytest.mark.parametrize(
    ("field", "text", "values"),
    [
        ("delays_ms", "[0,2s, 0,4s]", [200, 400]),
        ("delays_ms", "0,2s,0,4s", [200, 400]),
        ("delays_ms", "1, 2, 4 s", [1_000, 2_000, 4_000]),
        ("delays_ms", "200/400/800 ms", [200, 400, 800]),
        ("delays_ms", "200,400,800", [200, 400, 800]),
        ("delays_ms", "200 ms\n1 s", [200, 1_000]),
        ("retry_on_statuses", "500, 502 and 503", [500, 502, 503]),
        ("retry_on_statuses", "500,502", [500, 502]),
        ("retry_on_statuses", "500 502", [500, 502]),
        ("retry_on_statuses", "500, many", None),
    ],
)
def test_list_is_split_between_numbers(field: str, text: str, values: list[int] | None) -> None:
    assert measure(field).read_list(text) == values


def test_list_that_could_be_a_single_number_is_ambiguous() -> None:
    with pytest.raises(UnclearQuantity, match="200400 ms or 200, 400 ms"):
        measure("delays_ms").read_list("200,400")


UNITS = {
    "ms": ("ms", "msec", "milliseconds"),
    "s": ("s", "sec", "secs", "seconds", "Sekunden"),
    "min": ("m", "min", "minutes", "Minuten"),
    "h": ("h", "hrs", "hours", "Stunden"),
}


def format_number(value: Fraction, sign: str, group: str) -> str:
    """Format a number with `sign` as the decimal separator and `group` as the thousands separator."""
    integer, _, decimals = f"{float(value):.9f}".rstrip("0").partition(".")
    return f"{int(integer):,}".replace(",", group) + (sign + decimals if decimals else "")


@pytest.mark.long("authoring")
@given(
    total=st.integers(1, 86_400_000),
    unit=st.sampled_from(list(UNITS)),
    marks=st.sampled_from([(".", ","), (",", "."), (".", " "), (",", " "), (",", "'"), (".", ""), (",", "")]),
    gap=st.sampled_from(("", " ", "\u00a0")),
    data=st.data(),
)
def test_duration_in_any_spelling_is_read_or_reported_as_ambiguous(
    total: int, unit: str, marks: tuple[str, str], gap: str, data: st.DataObject
) -> None:
    """The values are rounded so that two decimal places are exact in each unit."""
    step = max(int(SECONDS[unit] * 1_000) // 100, 1)
    total = max(total // step, 1) * step
    number = format_number(total / (SECONDS[unit] * 1_000), *marks)
    text = f"{number}{gap}{data.draw(st.sampled_from(UNITS[unit]))}"
    try:
        assert measure("total_ms").read(text) == total
    except UnclearQuantity:
        # Only a single separator before three digits is ambiguous.
        assert sum(not character.isdecimal() for character in number) == 1
        assert number[-4] in ".,"


@given(
    count=st.integers(1, 100_000),
    per=st.sampled_from(
        [("/s", 60), (" per second", 60), (" rps", 60), ("/min", 1), (" requests per minute", 1), ("", 1)]
    ),
    group=st.sampled_from(("", ",", ".", " ", "'")),
)
def test_rate_in_any_spelling_is_read(count: int, per: tuple[str, int], group: str) -> None:
    text = f"{count:,}".replace(",", group) + per[0]
    assert measure("requests_per_minute").read(text) == count * per[1]


@given(st.text(st.sampled_from("0123456789.,-–'’ \u00a0kMms%/hminPTS()<>~ad"), max_size=40))
def test_any_text_gives_a_value_none_or_unclear(text: str) -> None:
    for field, kind in (("total_ms", int), ("requests_per_minute", int), ("partitions", int), ("threshold", str)):
        with contextlib.suppress(UnclearQuantity):
            assert isinstance(measure(field).read(text), kind | None)
    with contextlib.suppress(UnclearQuantity):
        assert isinstance(measure("delays_ms").read_list(text), list | None)
    with contextlib.suppress(UnclearQuantity):
        assert ServiceLevels(rto=measure("rto").read(text))


def test_very_long_text_is_not_a_quantity() -> None:
    for text in (" " * 200_000 + "5 s x", "1," * 50_000, "5 " * 50_000, "1 s " * 50_000, "(" * 100_000):
        assert measure("total_ms").read(text) is None
