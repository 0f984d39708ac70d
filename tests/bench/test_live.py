"""The benchmark of live settings still works."""

from argparse import Namespace
from pathlib import Path

import pytest

from bench.live import __main__ as bench
from bench.live import followers
from bench.live.followers import FanOut
from bench.live.reads import KINDS, Target, compute_ratio
from tests.programs import find_program


def test_ratio_compares_values_of_the_same_round() -> None:
    front = Target("front", 1, "", {"200": [10, 40, 90]})
    other = Target("nginx", 2, "", {"200": [10, 20, 30]})
    assert compute_ratio(front, other, "200") == 2


@pytest.mark.parametrize(
    ("measured", "target", "sense", "expected"),
    [
        (1.2, 1.0, "at least", "at least 1: met"),
        (0.9, 1.0, "at least", "at least 1: missed by 10%"),
        (1.3, 1.3, "at most", "at most 1.3: met"),
        (2.6, 1.3, "at most", "at most 1.3: missed by 100%"),
    ],
)
def test_verdict_reports_met_and_missed_targets(measured: float, target: float, sense: str, expected: str) -> None:
    assert bench.format_verdict(measured, target, sense) == expected


def test_the_report_has_a_row_for_each_measurement() -> None:
    same = {kind: [300.0] for kind in KINDS}
    places = [Target(name, 1, "", same, same) for name in ("front", "nginx", "DRF")]
    measurements = [FanOut(1_000, [2.0], [1.0], 5.0)]
    rows = [
        line
        for line in bench.report(places, measurements, Namespace(rounds=1, seconds=1), (0, 0))
        if line.startswith("| ")
    ]
    assert len(rows) == 2 + 4 + 1  # two header rows, and the results
    assert rows[-1] == "| 1,000 | 2.0 | 1.0 | 2.00 | at most 1.3: missed by 54% | 5.0 | at most 8: met |"


def test_followers_are_counted_to_the_last(tmp_path: Path) -> None:
    find_program("gcc")
    find_program("taskset")
    followers.build(tmp_path)
    measurement = followers.measure(tmp_path, 20, 5)
    assert (measurement.count, len(measurement.front_ms), len(measurement.loop_ms)) == (20, 5, 5)
    assert 0 < measurement.ratio < 1_000
