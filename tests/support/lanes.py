"""Each test runs in one lane: `quick` in `make test`, `gate` in `.ci/run`, or a group of `.ci/long`.

Only a test's marks and its folder decide. The first rule that applies wins:

1. A test with the mark `long("GROUP")`, or in one of `LONG_FOLDERS`, is in that group.
2. A test with the mark `slow`, with generated examples or with other programs is in the gate.
3. A test with the mark `quick`, or in one of `QUICK_FOLDERS`, is quick.
4. Every other test is in the gate.
"""

from functools import cache
from pathlib import Path

import pytest

QUICK = "quick"
GATE = "gate"
REFUSALS = "refusals"
FEATURE_GROUPS = ("authoring", "dead_letters", "document", "importing", "monitoring", "releases", "review")
"""The slower tests of each feature. Like those of the gate, most of them run in pytest's own process."""
LONG_GROUPS = (
    *FEATURE_GROUPS,
    "accessibility",
    "brokers",
    "browser",
    "consumers",
    "editing",
    "engines",
    "examples",
    "formats",
    "hosts",
    "image",
    "kills",
    REFUSALS,
    "released",
    "sdks",
    "servers",
    "sweeps",
    "telemetry",
)
LANES = (QUICK, GATE, *LONG_GROUPS)

LONG_FOLDERS = {
    "tests/bench/": "sweeps",
    "tests/engines/": "engines",
    "tests/image/": "image",
    "tests/planted/": "kills",
    "tests/refusals/": REFUSALS,
    "tests/sdk/hosts/": "hosts",
    "tests/server/demo/": "servers",
}
SLOW_MARKS = {"slow", "hypothesis"}
"""Hypothesis adds its mark to every test with generated examples."""
PROGRAM_MARKS = {"programs", "browser", "brokers", "faults"}
PROGRAM_FOLDERS = (
    "sdk/python/tests/",
    "tests/e2e/",
    "tests/faults/",
    "tests/formats/",
    "tests/sdk/",
    "tests/server/",
    "tests/support/",
)
"""Their tests start other processes."""
QUICK_FOLDERS = (
    # Rights, signing, releasing, serving and redriving, where a fault does the most harm.
    "tests/access/",
    "tests/api/releases/",
    "tests/registry/dead_letters/redrives/",
    "tests/registry/delivery/",
    "tests/registry/releases/",
    "tests/registry/review/",
    # Calculations, which cost little because they need no database.
    "tests/registry/design/",
    "tests/registry/document/pasted/",
    "tests/registry/exporting/",
    "tests/registry/importers/",
    "tests/registry/monitoring/rendering/",
    "tests/registry/support/",
    "tests/registry/telemetry/",
)
REFUSAL_FILES = (Path(__file__).parents[1] / "refusals" / "files_with_programs.txt").read_text("utf-8").split()


def find_lane(test: pytest.Item) -> str | None:
    """Return None if the test's mark `long` names no group."""
    if mark := test.get_closest_marker("long"):
        return next((group for group in LONG_GROUPS if mark.args == (group,)), None)
    if group := find_group_of_folder(test.nodeid):
        return group
    if has_mark(test, SLOW_MARKS) or starts_programs(test):
        return GATE
    if test.get_closest_marker(QUICK) or test.nodeid.startswith(QUICK_FOLDERS):
        return QUICK
    return GATE


def find_group_of_folder(path: str) -> str | None:
    for folder, group in LONG_FOLDERS.items():
        if path.startswith(folder):
            return group
    return None


def has_mark(test: pytest.Item, names: set[str]) -> bool:
    return any(mark.name in names for mark in test.iter_markers())


def starts_programs(test: pytest.Item) -> bool:
    return test.nodeid.startswith(PROGRAM_FOLDERS) or has_mark(test, PROGRAM_MARKS)


def select_tests(tests: list[pytest.Item], lane: str) -> list[pytest.Item]:
    if lane == REFUSALS:
        return list(filter(runs_with_refusals, tests))
    return [test for test in tests if find_lane(test) == lane]


def runs_with_refusals(test: pytest.Item) -> bool:
    """Whether the group `refusals` runs this test.

    To reach every refusal, the group repeats the ordinary tests, but those that start other programs only if
    they are in `REFUSAL_FILES`.
    """
    lane = find_lane(test)
    if lane not in (QUICK, GATE, *FEATURE_GROUPS):
        return lane == REFUSALS
    if starts_programs(test):
        return test.nodeid.partition("::")[0] in REFUSAL_FILES and not test.get_closest_marker("brokers")
    return True


@cache
def may_have_tests(project: Path, file: Path, lane: str) -> bool:
    """Return whether a file may have tests of this lane, without importing it."""
    if lane not in LANES or lane in (GATE, REFUSALS):
        return True
    name = file.relative_to(project).as_posix()
    source = file.read_text("utf-8")
    if lane == QUICK:
        return name.startswith(QUICK_FOLDERS) or "mark.quick" in source
    return find_group_of_folder(name) == lane or f'long("{lane}")' in source
