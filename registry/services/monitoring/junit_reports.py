"""Stores the tests of JUnit XML files as results of scenarios."""

from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass, field

from registry.access import permissions
from registry.design.record.characters import escape_hidden
from registry.formats import junit
from registry.models import Integration, Person, System, Version
from registry.services.live.standing_results import hash_tests
from registry.services.monitoring import scenario_results
from registry.services.monitoring.scenario_results import Reported
from registry.services.validation import Validator


@dataclass(slots=True)
class Receipt:
    stored: dict[str, scenario_results.Outcome] = field(default_factory=dict)
    unmatched_tests: list[str] = field(default_factory=list)
    skipped_tests: list[str] = field(default_factory=list)


def report(
    integration: Integration, version: Version, files: Mapping[str, str], *, url: str = "", by: Person | System
) -> Receipt:
    """A scenario fails if one of its tests does. If one file is broken, nothing is stored."""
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
    receipt = Receipt()
    cases_by_title = defaultdict(list)
    for case in cases:
        titles = matcher.match(case)
        if not titles:
            receipt.unmatched_tests.append(case.label)
        elif case.outcome == "skipped":
            receipt.skipped_tests.append(case.label)
        else:
            for title in titles:
                cases_by_title[title].append(case)
    results = [_summarize(title, own_cases, url) for title, own_cases in cases_by_title.items()]
    if results:
        scenario_results.report(integration, version, results, by=by)
    receipt.stored = {summary.scenario: summary.outcome for summary in results}
    return receipt


def _summarize(title: str, cases: list[junit.Case], url: str) -> Reported:
    """Name the test, but leave out its message and output, which can hold anything."""
    failures = [case for case in cases if case.outcome == "failed"]
    first, *others = failures or cases
    detail = escape_hidden(first.label)[:300]
    if others:
        detail += f" and {len(others):,} more"
    return Reported(title, "failed" if failures else "passed", detail, url)
