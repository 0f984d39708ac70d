"""Durations are shown exactly, in words that the editor reads back."""

import random

import pytest

from registry.design.quantities import Quantity
from registry.design.record.base import to_seconds
from registry.design.record.durations import format_ms, format_seconds, format_waits


@pytest.mark.parametrize(
    ("length_ms", "text"),
    [
        (0, "0 s"),
        (250, "250 ms"),
        (1_500, "1.5 s"),
        (1_234, "1234 ms"),
        (60_000, "1 min"),
        (90_000, "90 s"),
        (120_001, "2 min 1 ms"),
        (7_200_000, "2 h"),
        (259_200_000, "3 days"),
    ],
)
def test_duration_has_the_unit_that_people_say(length_ms: int, text: str) -> None:
    assert format_ms(length_ms) == text


@pytest.mark.slow
def test_shown_duration_is_read_back_as_the_same_value() -> None:
    generator = random.Random(1)
    for _ in range(400):
        number = generator.randrange(10 ** generator.randint(1, 4)) * generator.choice((1, 10, 1_000, 1_001, 60_000))
        assert Quantity("whole", "ms").read(format_ms(number)) == number
        assert Quantity("whole", "s").read(format_seconds(number)) == number
        assert to_seconds(str(Quantity("duration").read(format_seconds(number)))) == number
        for waits in ([number], [250, number, 2 * number]):
            assert Quantity("whole", "ms").read_list(format_waits(waits)) == waits
