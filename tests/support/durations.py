"""Durations of test functions, in `tests/support/durations.json`. `make test ARGS=--record-durations` updates the file.

The slowest files start first, so that no worker is still busy with one at the end.
"""

import json
from collections import defaultdict
from pathlib import Path

import pytest

FILE = Path(__file__).with_suffix(".json")
LONG_S = 0.1
"""Tests that take at least this long are listed in the file."""
USUAL_S = 0.04
USUAL_S_BY_MARK = {"slow": 1.0, "programs": 8.0, "browser": 8.0, "faults": 8.0}
recorded: dict[str, list[float]] = defaultdict(list)


def pytest_addoption(parser):
    parser.addoption("--record-durations", action="store_true", help="write how long each test takes to its file")


def function(nodeid):
    """Return the ID of a test without its parameters, which share one entry."""
    return nodeid.partition("[")[0]


def file_of(name):
    return name.partition("::")[0]


def estimate_seconds(test):
    return max((USUAL_S_BY_MARK.get(mark.name, USUAL_S) for mark in test.iter_markers()), default=USUAL_S)


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    took = json.loads(FILE.read_text(encoding="utf-8"))
    by_file: dict[Path, float] = defaultdict(float)
    for item in items:
        by_file[item.path] += took.get(function(item.nodeid)) or estimate_seconds(item)
    items.sort(key=lambda item: -by_file[item.path])


def pytest_runtest_logreport(report):
    recorded[report.nodeid].append(report.duration)


def pytest_sessionfinish(session):
    if not session.config.getoption("record_durations") or hasattr(session.config, "workerinput"):
        return
    cases = defaultdict(list)
    for nodeid, phases in recorded.items():
        cases[function(nodeid)].append(sum(phases))
    means = {name: round(sum(each) / len(each), 2) for name, each in cases.items()}
    # Keep the known durations of files that were not run.
    files = {file_of(name) for name in means}
    known = json.loads(FILE.read_text(encoding="utf-8"))
    kept = {name: each for name, each in known.items() if file_of(name) not in files and Path(file_of(name)).exists()}
    long = kept | {name: seconds for name, seconds in means.items() if seconds >= LONG_S}
    FILE.write_text(json.dumps(dict(sorted(long.items())), indent=1) + "\n", encoding="utf-8")
