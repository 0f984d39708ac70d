"""The benchmark of live settings still works."""

from argparse import Namespace
from pathlib import Path

from bench.live import __main__ as bench
from bench.live import followers
from bench.live.followers import FanOut
from bench.live.reads import KINDS, Target, compute_ratio
from tests.programs import find_program


def test_ratio_compares_values_of_the_same_round() -> None:
    front = Target("front", 1, "", {"200": [10, 40, 90]})
    other = Target("nginx", 2, "", {"200": [10, 20, 30]})
    assert compute_ratio(front, other, "200") == 2


def test_the_report_has_a_row_for_each_measurement() -> None:
    same = {kind: [300.0] for kind in KINDS}
    places = [Target(name, 1, "", same, same) for name in ("front", "nginx")]
    measurements = [FanOut(1_000, [2.0], 5.0)]
    rows = [
        line
        for line in bench.report(places, measurements, Namespace(rounds=1, seconds=1), (0, 0))
        if line.startswith("| ")
    ]
    assert len(rows) == 2 + 3 + 1  # two header rows, and the results
    assert rows[-1] == "| 1,000 | 2.0 | 5.0 |"


def test_followers_are_counted_to_the_last(tmp_path: Path) -> None:
    find_program("gcc")
    find_program("taskset")
    followers.build(tmp_path)
    measurement = followers.measure(tmp_path, 20, 5)
    assert (measurement.count, len(measurement.front_ms)) == (20, 5)
    assert min(measurement.front_ms) > 0
