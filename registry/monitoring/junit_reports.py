"""Stores the tests of JUnit XML files as results of scenarios."""

from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass, field
from hashlib import sha256

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.design.record.characters import escape_hidden
from registry.importers import junit
from registry.models import FailedTest, Integration, Person, System, Version, locks
from registry.monitoring import failed_tests, scenario_results
from registry.monitoring.branches import NO_BRANCH, Branch, explain_ignored
from registry.monitoring.scenario_results import ReportedResult
from registry.releases.effective_results import hash_tests, summarize_names
from registry.support.validation import Validator, mask_and_advise


@dataclass(slots=True)
class Receipt:
    """What became of the tests. An unmatched test belongs to no scenario."""

    stored: dict[str, scenario_results.Outcome] = field(default_factory=dict)
    unmatched_tests: list[str] = field(default_factory=list)
    unmatched_failures: list[str] = field(default_factory=list)
    crashes: list[str] = field(default_factory=list)
    skipped_tests: list[str] = field(default_factory=list)
    ignored_because: str = ""


def report(
    integration: Integration,
    version: Version,
    files: Mapping[str, str],
    *,
    url: str = "",
    branch: Branch = NO_BRANCH,
    by: Person | System,
) -> Receipt:
    """Store the results of JUnit files.

    A scenario fails if one of its tests does. If one file is broken, nothing is stored.
    """
    permissions.require_result_reporter(by, integration)
    validator = Validator()
    url = scenario_results.validate_link(validator, "url", url)
    cases = []
    for name, text in files.items():
        try:
            cases += junit.parse(text)
        except junit.UnreadableReport as error:
            validator.add_error(f"files.{name[-200:]}", str(error), "Send the JUnit report of a finished test run.")
    validator.raise_if_invalid()
    matcher = junit.TitleMatcher(hash_tests(version))
    receipt = Receipt(ignored_because=explain_ignored(branch))
    unmatched_failures = []
    cases_by_title = defaultdict(list)
    for case in cases:
        titles = matcher.match(case)
        if not titles:
            receipt.unmatched_tests.append(case.label)
            if case.outcome == "failed":
                unmatched_failures.append(case)
        elif case.outcome == "skipped":
            receipt.skipped_tests.append(case.label)
        else:
            for title in titles:
                cases_by_title[title].append(case)
    crashes = [case for case in cases if case.crashed_place is not None]
    receipt.unmatched_failures = list(dict.fromkeys(case.failure_label for case in unmatched_failures))
    receipt.crashes = list(dict.fromkeys(case.failure_label for case in crashes))
    if receipt.ignored_because:
        return receipt
    results = [_summarize(title, own_cases, url) for title, own_cases in cases_by_title.items()]
    now = timezone.now()
    reporter = {"system" if isinstance(by, System) else "person": by}
    failures = [
        FailedTest(
            revision=version.revision, scenario=title, key=key, detail=name, url=url, reported_at=now, **reporter
        )
        for (title, key), name in _index_failures(cases_by_title, crashes).items()
    ]
    passed_keys = _list_passed_keys(cases)
    with transaction.atomic():
        locks.lock_integration(integration.pk)
        has_changes = failed_tests.store_run(version, failures, passed_keys, by=by)
        if results or has_changes:
            scenario_results.report(
                integration, version, results, by=by, at=now, unmatched_failure_count=len(unmatched_failures)
            )
    receipt.stored = {summary.scenario: summary.outcome for summary in results}
    return receipt


def _index_failures(
    cases_by_title: Mapping[str, list[junit.Case]], crashes: list[junit.Case]
) -> dict[tuple[str, str], str]:
    """Return the name of each failure, by its scenario and key. A crash may belong to any scenario, so it has none."""
    failures = {}
    for title, cases in (*cases_by_title.items(), ("", crashes)):
        for case in cases:
            if case.crashed_place is not None:
                failures["", _hash_place(case.crashed_place)] = case
            elif case.outcome == "failed":
                failures[title, _hash_test(case)] = case
    return {key: _format_name(case) for key, case in failures.items()}


def _list_passed_keys(cases: list[junit.Case]) -> set[str]:
    """Return the keys of the tests that passed, and of the places whose tests ran."""
    places = set()
    for case in cases:
        if case.outcome != "skipped" and case.crashed_place is None:
            places.update(case.list_enclosing_places())
    places -= {case.crashed_place for case in cases}
    passed_keys = {_hash_test(case) for case in cases if case.outcome == "passed"}
    failed_keys = {_hash_test(case) for case in cases if case.outcome == "failed"}
    return (passed_keys - failed_keys) | set(map(_hash_place, places))


def _hash_test(case: junit.Case) -> str:
    return sha256(f"test {case.identity!a}".encode()).hexdigest()


def _hash_place(place: str) -> str:
    return sha256(f"place {place}".encode()).hexdigest()


def _format_name(case: junit.Case) -> str:
    """Name the test, but leave out its message and output, which can hold anything."""
    return mask_and_advise(escape_hidden(case.failure_label))[:300]


def _summarize(title: str, cases: list[junit.Case], url: str) -> ReportedResult:
    failures = [case for case in cases if case.outcome == "failed"]
    named_cases = failures or cases
    detail = summarize_names(_format_name(named_cases[0]), len(named_cases))
    return ReportedResult(title, "failed" if failures else "passed", detail, url)
