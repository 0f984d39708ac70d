"""Durations of test functions, in `tests/support/durations.json`. `make test ARGS=--record-durations` updates the file.

The slowest files start first, so that no worker is still busy with one at the end. `make check` adds them up for each
lane that has a budget.
"""

import json
from collections import defaultdict
from functools import cache
from pathlib import Path

import pytest

from server.places import PROJECT

FILE = Path(__file__).with_suffix(".json")
LONG_S = 0.1
"""Tests that take at least this long are listed in the file."""
USUAL_S = 0.025
"""The mean of the others."""
recorded: dict[str, list[float]] = defaultdict(list)


def pytest_addoption(parser):
    parser.addoption("--record-durations", action="store_true", help="write how long each test takes to its file")


def function(nodeid):
    """Return the ID of a test without its parameters, which share one entry."""
    return nodeid.partition("[")[0]


@cache
def load_durations():
    return json.loads(FILE.read_text())


def estimate_seconds(test):
    return load_durations().get(function(test.nodeid), USUAL_S)


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    by_file: dict[Path, float] = defaultdict(float)
    for item in items:
        by_file[item.path] += estimate_seconds(item)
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
    durations = merge_durations(load_durations(), means)
    FILE.write_text(json.dumps(durations, indent=1) + "\n", encoding="utf-8")


def merge_durations(known, measured):
    """Keep the durations of tests that didn't run, such as those of the same file in another lane."""
    durations = {}
    for name, seconds in sorted((known | measured).items()):
        if seconds >= LONG_S and exists(name):
            durations[name] = seconds
    return durations


def exists(name):
    file = PROJECT / name.partition("::")[0]
    return file.exists() and f"def {name.rpartition('::')[2]}(" in file.read_text(encoding="utf-8")
