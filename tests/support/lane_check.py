"""Part of `make check`: every test is in a lane that a script runs, and the two short lanes cover what they promise
within their budgets.
"""

import io
import re
import sys
from collections import defaultdict
from collections.abc import Iterator
from contextlib import redirect_stdout
from pathlib import Path

import pytest

from server.places import PROJECT
from tests.support import lanes
lazy from tests.support import durations  # pytest has to be the first to import its plugins

TestsByLane = dict[str | None, list[str]]

SOURCE_FOLDERS = ("api", "bench", "console", "deploy", "registry", "sdk/contract", "sdk/python", "server", "tests")
FEATURE_FOLDER = re.compile(r"tests/(api|console|registry)/\w+/")
MAIN_JOB = (
    "tests/console/document/test_typed_values.py",
    "tests/console/review/test_quick_change.py",
    "tests/api/releases/test_signed_settings.py",
    "tests/console/dead_letters/test_retry_dialog.py",
    "tests/registry/dead_letters/redrives/test_sending.py",
)
"""From a draft to a served setting and a retried message. Each pattern needs a quick test."""
BROKERS = ("redis-streams", "nats", "kafka", "sqs", "rabbitmq-quorum", "rabbitmq-classic", "rabbitmq-stream")
FORMATS = [int(dump.name.partition(".")[0]) for dump in (PROJECT / "tests" / "formats").glob("*.sql.xz")]
GUARANTEES = (
    "tests/access/test_matrix.py",
    "tests/api/test_matrix.py",
    "tests/released/test_strict_clients.py",
    "tests/sdk/released/",
    "tests/e2e/test_journey.py",
    *(f"tests/registry/dead_letters/brokers/test_contract.py::*[{broker}" for broker in BROKERS),
    "tests/registry/dead_letters/brokers/test_kafka.py",
    "sdk/python/tests/test_sdk_contract.py",
    "tests/sdk/test_java.py",
    "tests/sdk/test_node.py",
    "tests/faults/test_redrive_under_kills.py",
    *(f"tests/formats/test_older_databases.py::*valid_signatures*[format {number}]" for number in (1, max(FORMATS))),
)
"""Rights, released programs, a browser, each broker, each SDK, a killed worker, and the oldest and newest database.
Each needs a test in the gate.
"""
BUDGETS_S = {lanes.QUICK: 290, lanes.GATE: 2_400}
"""For the recorded seconds of all workers together. They keep `make test` and `.ci/run` within their times."""


class LaneCollector:
    """A pytest plugin that sorts the IDs of the collected tests by lane."""

    def __init__(self) -> None:
        self.tests: TestsByLane = defaultdict(list)
        self.seconds: dict[str | None, float] = defaultdict(float)

    def pytest_collection_finish(self, session: pytest.Session) -> None:
        for test in session.items:
            lane = lanes.find_lane(test)
            if lane and not lanes.may_have_tests(session.config.rootpath, test.path, lane):
                lane = None
            self.tests[lane].append(test.nodeid)
            self.seconds[lane] += durations.estimate_seconds(test)


def list_test_ids(tests: TestsByLane) -> list[str]:
    return [test_id for test_ids in tests.values() for test_id in test_ids]


def list_files_with_tests(project: Path) -> Iterator[str]:
    for folder in SOURCE_FOLDERS:
        for path in (project / folder).rglob("*.py"):
            name = path.relative_to(project).as_posix()
            is_installed = "/node_modules/" in name or "/." in name
            is_test_code = "tests/" in name or path.name.startswith("test")
            if is_test_code and not is_installed and re.search(rb"(?m)^ *(async )?def test_", path.read_bytes()):
                yield name


def find_tests_without_lane(tests: TestsByLane, project: Path) -> Iterator[str]:
    for test_id in tests[None]:
        yield f"{test_id} is in no lane: its mark `long` has to spell out one of {', '.join(lanes.LONG_GROUPS)}."
    collected_files = {test_id.partition("::")[0] for test_id in list_test_ids(tests)}
    for name in sorted(set(list_files_with_tests(project)) - collected_files):
        yield f"{name} is in no lane: pytest doesn't collect its tests."


def compare_groups(long_script: str) -> Iterator[str]:
    [groups] = re.findall(r'(?m)^groups="(.*)"', long_script)
    for group in sorted(set(groups.split()) ^ set(lanes.LONG_GROUPS)):
        yield f"The group {group} has to be in both .ci/long and tests/support/lanes.py."


def has_match(pattern: str, test_ids: list[str]) -> bool:
    """A pattern is the beginning of a test's ID, and `*` stands for any text."""
    expression = re.compile(re.escape(pattern).replace(r"\*", ".*"))
    return any(map(expression.match, test_ids))


def find_unmatched_patterns(tests: TestsByLane) -> Iterator[str]:
    features = {match[0] for match in map(FEATURE_FOLDER.match, list_test_ids(tests)) if match}
    expected_patterns = {lanes.QUICK: (*MAIN_JOB, *sorted(features)), lanes.GATE: GUARANTEES}
    for group in lanes.LONG_GROUPS:
        expected_patterns[group] = ("*",)
    for lane, patterns in expected_patterns.items():
        for pattern in patterns:
            if not has_match(pattern, tests[lane]):
                yield f"The lane {lane} has no test that matches {pattern}"


def find_exceeded_budgets(seconds: dict[str | None, float]) -> Iterator[str]:
    for lane, budget_s in BUDGETS_S.items():
        if seconds[lane] > budget_s:
            yield (
                f"The lane {lane} has {seconds[lane]:,.0f} recorded seconds, and a budget of {budget_s:,}. "
                "Shorten its slowest tests, or move them to a slower lane."
            )


def main() -> int:
    collector = LaneCollector()
    with redirect_stdout(io.StringIO()) as output:
        status = pytest.main(["--collect-only", "--all", "-qq"], plugins=[collector])
    if status != pytest.ExitCode.OK:
        print(output.getvalue())
        return status
    for lane in lanes.LANES:
        print(f"{len(collector.tests[lane]):6} tests {collector.seconds[lane]:6.0f} s  {lane}")
    problems = [
        *find_tests_without_lane(collector.tests, PROJECT),
        *compare_groups((PROJECT / ".ci" / "long").read_text(encoding="utf-8")),
        *find_unmatched_patterns(collector.tests),
        *find_exceeded_budgets(collector.seconds),
    ]
    for problem in problems:
        print(problem)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
