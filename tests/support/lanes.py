"""Each test runs in one lane: `quick` in `make test`, `gate` in `.ci/run`, or a group of `.ci/long`.

The first rule that applies decides:

1. A test with the mark `long("GROUP")` is in that group.
2. A test that matches a pattern in `LONG_GROUPS` is in that group.
3. A test that has one of `GATE_MARKS` or matches one of `GATE_PATTERNS` is in the gate.
   In `CORE`, the mark `slow` doesn't count.
4. Every other test is quick.

The two short lanes then keep a sample of some files. What `make test` leaves out runs in the gate, and what the gate
leaves out of its own tests runs in the group `remainder`.

A pattern is the beginning of a test's ID, and `*` stands for any text.
"""

import re
from collections import defaultdict
from collections.abc import Iterable
from functools import cache
from pathlib import Path

import pytest

from tests.support.samples import WHOLE, Sample

QUICK = "quick"
GATE = "gate"
REMAINDER = "remainder"

CORE = (
    "tests/api/live/test_releases.py",
    "tests/api/live/test_signed_settings.py",
    "tests/registry/dead_letters/redrives/",
    "tests/registry/services/live/",
    "tests/registry/services/review/",
)
"""Signing, releasing, serving and redriving, where a fault does the most harm."""
RARE_CASES = (
    "tests/registry/dead_letters/redrives/test_concurrency.py",
    "tests/registry/dead_letters/redrives/test_crash_points.py",
    "tests/registry/dead_letters/redrives/test_parallel_redrives.py",
    "tests/registry/dead_letters/redrives/test_restored_database.py",
    "tests/registry/dead_letters/redrives/test_retention.py",
    "tests/registry/dead_letters/redrives/test_watching.py",
    "tests/registry/services/live/test_neighbours.py",
)
"""The files of `CORE` whose slow tests stay in the gate."""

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

WHOLE_IN_QUICK = (*CORE, "tests/access/", "tests/api/live/", "tests/registry/delivery/", "tests/releasing/")
QUICK_SAMPLE = Sample(max_cases=4)
QUICK_DATABASE_SAMPLE = Sample(one_function_in=5, max_cases=1)

GATE_SAMPLES = {
    WHOLE: (
        *CORE,
        "tests/api/live/",
        "tests/api/authoring/test_earlier_defaults.py",
        "tests/api/guide/",
        "tests/api/test_audit.py",
        "tests/api/test_matrix.py",
        "tests/console/live/",
        "tests/console/test_pages.py",
        "tests/e2e/test_journey.py",
        "tests/registry/design/rules/test_coherence.py",
        "tests/registry/design/rules/test_completeness.py",
        "tests/registry/formats/dialects/",
    ),
    Sample(max_cases=1): (
        "tests/formats/test_older_databases.py::*finish_its_review",
        "tests/formats/test_older_databases.py::*keeps_its_rules",
        "tests/sdk/consumers/test_brokers.py",
    ),
    Sample(max_cases=2): ("tests/registry/dead_letters/brokers/test_contract.py",),
    Sample(one_function_in=2): ("tests/server/front/",),
    Sample(one_function_in=8, max_cases=1): ("tests/e2e/",),
    Sample(one_function_in=4, max_cases=1): (
        "tests/api/",
        "tests/awkward/test_examples.py",
        "tests/change_sets/",
        "tests/console/",
        "tests/overviews/",
        "tests/registry/",
        "tests/server/test_cli.py",
        "tests/server/test_supervise.py",
        "tests/traffic/",
        "tests/withholding/",
    ),
}
"""The first match decides. The gate runs all of its tests that match none."""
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
    "released": ("tests/sdk/released/", "tests/released/imports/test_imports.py::*creates_nothing_again"),
    REMAINDER: (
        "tests/console/document/test_every_field.py::test_each_field_can_be_changed",
        "tests/e2e/test_accessibility_check.py",
        "tests/e2e/test_everyday_changes.py::test_a_timeout_is_changed",
        "tests/e2e/test_first_minutes.py::test_three_people",
        "tests/e2e/test_whole_record.py",
        "tests/registry/design/rules/test_repairs.py::test_repairs_work_in_any_record",
        "tests/registry/test_demo.py::test_running_services_continue",
    ),
    "sdks": (
        "tests/sdk/consumers/*::*rabbitmq",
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


def select_tests(tests: list[pytest.Item], lane: str) -> list[pytest.Item]:
    if lane == REFUSALS:
        return list(filter(runs_with_refusals, tests))
    lane_by_id = assign_lanes(tests)
    return [test for test in tests if lane_by_id[test.nodeid] == lane]


def runs_with_refusals(test: pytest.Item) -> bool:
    lane = find_lane(test)
    if lane == GATE:
        return test.nodeid.partition("::")[0] in REFUSAL_FILES and not test.get_closest_marker("brokers")
    return lane in (QUICK, REFUSALS)


def assign_lanes(tests: Iterable[pytest.Item]) -> dict[str, str | None]:
    """Return the lane of each test by its ID, after the samples are drawn."""
    candidates = defaultdict(list)
    for test in tests:
        lane = find_lane(test)
        candidates[test.path, lane, find_sample(test, lane)].append(test.nodeid)
    lane_by_id = {}
    for (_, lane, sample), test_ids in candidates.items():
        drawn_ids = sample.draw(test_ids)
        next_lane = GATE if lane == QUICK else REMAINDER
        for test_id in test_ids:
            lane_by_id[test_id] = lane if test_id in drawn_ids else next_lane
    return lane_by_id


def find_sample(test: pytest.Item, lane: str | None) -> Sample:
    if lane == QUICK and not compile_patterns(*WHOLE_IN_QUICK).match(test.nodeid):
        uses_database = not {"db", "transactional_db"}.isdisjoint(getattr(test, "fixturenames", ()))
        return QUICK_DATABASE_SAMPLE if uses_database else QUICK_SAMPLE
    if lane == GATE:
        for sample, patterns in GATE_SAMPLES.items():
            if compile_patterns(*patterns).match(test.nodeid):
                return sample
    return WHOLE


def find_lane(test: pytest.Item) -> str | None:
    """Return the test's lane before sampling, or None if its mark `long` names no group."""
    if mark := test.get_closest_marker("long"):
        return next((group for group in LONG_GROUPS if mark.args == (group,)), None)
    if lane := find_lane_by_pattern(test.nodeid):
        return lane
    marks = {mark.name for mark in test.iter_markers()}
    if compile_patterns(*CORE).match(test.nodeid) and not compile_patterns(*RARE_CASES).match(test.nodeid):
        marks.discard("slow")
    if marks & GATE_MARKS:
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
    if lane in LONG_GROUPS and lane not in (REFUSALS, REMAINDER):
        file_patterns = [pattern.partition("::")[0] for pattern in LONG_GROUPS[lane]]
        return bool(compile_patterns(*file_patterns).match(name)) or f'long("{lane}")' in file.read_text("utf-8")
    return True


def has_match(pattern: str, test_ids: Iterable[str]) -> bool:
    return any(map(compile_patterns(pattern).match, test_ids))


@cache
def compile_patterns(*patterns: str) -> re.Pattern[str]:
    return re.compile("|".join(re.escape(pattern).replace(r"\*", ".*") for pattern in patterns))
