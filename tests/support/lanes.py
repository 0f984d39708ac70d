"""Each test runs in one lane: `quick` in `make test`, `gate` in `.ci/run`, or a group of `.ci/long`.

The first rule that applies decides:

1. A test with the mark `long("GROUP")` is in that group.
2. A test that matches a pattern in `LONG_GROUPS` is in that group.
3. A test that has one of `GATE_MARKS` or matches one of `GATE_PATTERNS` is in the gate.
4. Every other test is quick.

A pattern is the beginning of a test's ID, and `*` stands for any text.
"""

import re
from collections.abc import Iterable
from functools import cache
from pathlib import Path

import pytest

QUICK = "quick"
GATE = "gate"

GATE_MARKS = {"slow", "programs", "browser", "brokers", "faults", "hypothesis"}
"""Hypothesis adds its mark to every test with generated examples."""
GATE_PATTERNS = (
    "sdk/python/tests/",
    "tests/e2e/",
    "tests/faults/",
    "tests/formats/",
    "tests/sdk/",
    "tests/server/",
    "tests/support/",
    "tests/console/authoring/test_new_integration.py",
    "tests/console/authoring/test_presence.py",
    "tests/console/authoring/test_yaml_editor.py",
)
LONG_GROUPS = {
    "accessibility": ("tests/e2e/*::*accessible_and_fit",),
    "browser": (
        "tests/e2e/test_adopting.py",
        "tests/e2e/test_api_docs.py",
        "tests/e2e/test_company_as_code.py",
        "tests/e2e/test_definitions.py",
        "tests/e2e/test_demo_story.py",
        "tests/e2e/test_descriptions.py",
        "tests/e2e/test_dialects.py",
        "tests/e2e/test_five_people.py",
        "tests/e2e/test_from_a_file.py",
        "tests/e2e/test_history.py",
        "tests/e2e/test_landscape.py",
        "tests/e2e/test_layout.py",
        "tests/e2e/test_lists.py",
        "tests/e2e/test_live.py",
        "tests/e2e/test_living_pages.py",
        "tests/e2e/test_map_labels.py",
        "tests/e2e/test_print.py",
        "tests/e2e/test_search.py",
        "tests/e2e/test_sign_in.py",
        "tests/e2e/test_vendor_records.py",
    ),
    "brokers": (
        "tests/registry/dead_letters/brokers/test_dramatiq.py",
        "tests/registry/dead_letters/brokers/test_first_look.py",
        "tests/registry/dead_letters/brokers/test_first_retry.py",
        "tests/registry/dead_letters/brokers/test_queue_collection.py",
        "tests/registry/dead_letters/brokers/test_real_applications.py",
        "tests/registry/dead_letters/brokers/test_redis_cluster.py",
        "tests/registry/dead_letters/brokers/test_secured_clusters.py",
    ),
    "editing": ("tests/e2e/test_other_browsers.py",),
    "engines": ("tests/engines/",),
    "examples": ("tests/sdk/test_example_services.py",),
    "formats": (
        "tests/registry/formats/dialects/test_gateways.py",
        "tests/registry/formats/dialects/test_proxies.py",
        "tests/registry/formats/dialects/test_resilience4j.py",
        "tests/registry/formats/dialects/test_smallrye.py",
        "tests/registry/formats/exporters/test_mermaid.py",
    ),
    "hosts": ("tests/sdk/hosts/",),
    "image": ("tests/image/",),
    "kills": (
        "tests/faults/test_live_settings.py",
        "tests/faults/test_races.py",
        "tests/faults/test_redrive_under_kills.py::test_rabbitmq",
        "tests/faults/test_release_races.py",
        "tests/planted/",
    ),
    "refusals": ("tests/refusals/",),
    "released": ("tests/sdk/released/",),
    "sdks": (
        "tests/sdk/test_counted_calls.py",
        "tests/sdk/test_error_scenarios.py",
        "tests/sdk/test_installing.py",
        "tests/sdk/test_java_clients.py",
        "tests/sdk/test_process_models.py",
        "tests/sdk/test_three_languages.py",
        "tests/sdk/test_vendor_clients.py",
    ),
    "servers": (
        "tests/console/accounts/test_keycloak.py",
        "tests/server/demo/",
        "tests/server/test_backup_versions.py",
        "tests/server/test_deploy_files.py",
        "tests/server/test_init.py::test_systemd",
        "tests/server/test_pgbouncer.py",
        "tests/server/test_tracing.py",
        "tests/server/test_web_processes.py",
    ),
    "sweeps": ("tests/bench/",),
    "telemetry": (
        "tests/api/monitoring/test_real_alerts.py",
        "tests/registry/services/monitoring/observations/test_native_histograms.py",
        "tests/registry/services/monitoring/observations/test_real_services.py",
        "tests/registry/services/monitoring/observations/test_set_ups.py",
        "tests/server/test_alerts.py",
    ),
}
LANES = (QUICK, GATE, *LONG_GROUPS)
REFUSALS = "refusals"
REFUSAL_FILES = (Path(__file__).parents[1] / "refusals" / "gate_files.txt").read_text("utf-8").split()
"""To reach every refusal, that group repeats the quick tests, and the gate's tests in these files."""


def runs_in(test: pytest.Item, lane: str) -> bool:
    own_lane = find_lane(test)
    if lane == REFUSALS and own_lane == GATE:
        return test.nodeid.partition("::")[0] in REFUSAL_FILES and not test.get_closest_marker("brokers")
    return own_lane == lane or (lane == REFUSALS and own_lane == QUICK)


def find_lane(test: pytest.Item) -> str | None:
    """Return the test's lane, or None if its mark `long` names no group."""
    if mark := test.get_closest_marker("long"):
        return next((group for group in LONG_GROUPS if mark.args == (group,)), None)
    if lane := find_lane_by_pattern(test.nodeid):
        return lane
    if any(mark.name in GATE_MARKS for mark in test.iter_markers()):
        return GATE
    return QUICK


def find_lane_by_pattern(test_id: str) -> str | None:
    for lane, patterns in [*LONG_GROUPS.items(), (GATE, GATE_PATTERNS)]:
        if compile_patterns(*patterns).match(test_id):
            return lane
    return None


@cache
def may_have_tests(project: Path, file: Path, lane: str) -> bool:
    """Return whether a file may have tests of this lane, without importing it."""
    name = file.relative_to(project).as_posix()
    if lane == QUICK:
        return find_lane_by_pattern(name) is None
    if lane in LONG_GROUPS and lane != REFUSALS:
        file_patterns = [pattern.partition("::")[0] for pattern in LONG_GROUPS[lane]]
        return bool(compile_patterns(*file_patterns).match(name)) or f'long("{lane}")' in file.read_text("utf-8")
    return True


def has_match(pattern: str, test_ids: Iterable[str]) -> bool:
    return any(map(compile_patterns(pattern).match, test_ids))


@cache
def compile_patterns(*patterns: str) -> re.Pattern[str]:
    return re.compile("|".join(re.escape(pattern).replace(r"\*", ".*") for pattern in patterns))
