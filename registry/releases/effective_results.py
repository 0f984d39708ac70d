"""Chooses the test result that counts for each scenario and pact. Results carry over only to later versions."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Any

from django.db.models import Exists, OuterRef, Q, QuerySet
from django.utils import timezone

from registry.design.phrases import join_first
from registry.design.record import DesignRecord, documents
from registry.exporting import pact
from registry.importers import junit
from registry.models import FailedTest, Revision, ScenarioResult, Version, to_version
from registry.models.monitoring.scenarios import RETENTION

TESTED_SECTIONS = ("contracts", "events")

MAX_RESULT_AGE = timedelta(days=30)
_LARGE_COLUMNS = ("document", "section_hashes", "stored_identities")


@dataclass(frozen=True, slots=True)
class EffectiveResult:
    """The test result that counts for one scenario or pact of a version."""

    result: ScenarioResult
    is_current: bool
    """False for a pass from before its scenario, the contracts or the events changed."""
    has_failed_tests: bool = False
    """Whether only a pass of the same tests ends the failure."""
    doubt: str = ""
    """Why a pass proves nothing."""

    @property
    def tested_at(self) -> datetime:
        return self.result.verified_at or self.result.reported_at

    def is_old(self, now: datetime | None = None) -> bool:
        """Whether a pass is too old to show that a promise holds. That stops no release."""
        return self.tested_at < (now or timezone.now()) - MAX_RESULT_AGE

    @property
    def outcome(self) -> str:
        return self.result.outcome if self.is_current else "not_checked"


def list_titles(record: DesignRecord, reported_titles: Iterable[str] = ()) -> list[str]:
    """Return the titles of the scenarios, and then those of the pacts that are promised or have a result."""
    scenario_titles = [scenario.title for scenario in record.testing.scenarios if scenario.title]
    return list(dict.fromkeys([*scenario_titles, *pact.list_titles(record), *reported_titles]))


def hash_tests(version: Version) -> dict[str, str]:
    """Return a hash of what each scenario and pact tests, by every title that can have a result."""
    section_hashes = (version.review or version.revision).section_hashes
    sections = [section_hashes.get(name, version.content_hash) for name in TESTED_SECTIONS]
    scenarios_by_title = defaultdict(list)
    for scenario in version.record.testing.scenarios:
        if scenario.title:
            scenarios_by_title[scenario.title].append(documents.dump(scenario))
    titles = [*scenarios_by_title, *(pact_file.title for pact_file in pact.build_pacts(version.record))]
    return {title: documents.hash_plain([sections, scenarios_by_title[title]]) for title in titles}


def load_results(revisions: Iterable[Revision]) -> dict[int, dict[str, EffectiveResult]]:
    """Return the results by the version's key and by title. Titles without a result are missing."""
    return _load([to_version(revision) for revision in revisions])


def load_version_results(version: Version) -> dict[str, EffectiveResult]:
    return _load([version])[version.revision.pk]


def end_removed(revision: Revision) -> None:
    """End the results of what a newly approved version lacks, so that they don't return with the title."""
    titles = hash_tests(to_version(revision))
    is_kept = Q(revision__integration=revision.integration_id, removed_in=None)
    ScenarioResult.objects.filter(is_kept).exclude(scenario__in=titles).update(removed_in=revision.number)
    removed_ids = [test.pk for test in FailedTest.objects.filter(is_kept) if not find_titles(test, titles)]
    FailedTest.objects.filter(pk__in=removed_ids).update(removed_in=revision.number)


def find_titles(test: FailedTest, titles: Collection[str]) -> list[str]:
    """Return the test's scenarios. A reworded one keeps the failure if its title is still in the test's name."""
    if not test.scenario or test.scenario in titles:
        return [test.scenario]
    return junit.TitleMatcher(titles).match(junit.Case(test.detail, "", "failed"))


def select_failed_tests(integration_ids: Iterable[int]) -> QuerySet[FailedTest]:
    """Select those of all versions, newest first."""
    tests = FailedTest.objects.filter(revision__integration__in=integration_ids).order_by("-reported_at", "pk")
    for relation in ("revision", "passed_in"):
        tests = tests.select_related(relation).defer(*(f"{relation}__{name}" for name in _LARGE_COLUMNS))
    return tests.select_related("system", "person")


def _load(versions: Sequence[Version]) -> dict[int, dict[str, EffectiveResult]]:
    revisions = [version.revision for version in versions]
    rows: list[Any] = list(
        ScenarioResult.objects.filter(revision__integration__in={revision.integration_id for revision in revisions})
        .filter(Q(revision__approved_at__isnull=False) | Q(revision__in=revisions))
        .select_related("system", "person", "revision")
        .defer(*(f"revision__{name}" for name in _LARGE_COLUMNS))
        .annotate(has_tests=Exists(FailedTest.objects.filter(revision__integration=OuterRef("revision__integration"))))
        .order_by("revision__number", "reported_at", "pk")
    )
    _add_missing_hashes(rows)
    rows_by_integration = defaultdict(list)
    for row in rows:
        rows_by_integration[row.revision.integration_id].append(row)
    failed_tests = defaultdict(list)
    for test in select_failed_tests({row.revision.integration_id for row in rows if row.has_tests}):
        failed_tests[test.revision.integration_id].append(test)
    results = {}
    for version in versions:
        revision = version.revision
        histories: dict[str, list[ScenarioResult]] = defaultdict(list)
        for row in rows_by_integration[revision.integration_id]:
            is_inherited = row.revision.number < revision.number and row.revision.approved_at is not None
            is_removed = row.removed_in is not None and row.removed_in <= revision.number
            is_of_draft = row.revision_id == revision.pk and version.review is None
            if row.is_of(version) or ((is_inherited or is_of_draft) and not is_removed):
                histories[row.scenario].append(row)
        results[revision.pk] = _choose_all(version, histories) if histories else {}
        if own_tests := [test for test in failed_tests[revision.integration_id] if test.counts_for(revision)]:
            _apply_failed_tests(results[revision.pk], version, own_tests)
    return results


def _apply_failed_tests(results: dict[str, EffectiveResult], version: Version, tests: list[FailedTest]) -> None:
    """Let failed tests overrule the last run. One without a scenario may belong to any of them."""
    tests_by_title = defaultdict(list)
    titles = hash_tests(version)
    for test in tests:
        for title in find_titles(test, titles):
            tests_by_title[title].append(test)
    unmatched = tests_by_title[""]
    for title in titles:
        if own_tests := tests_by_title[title]:
            newest = own_tests[0]
            failure = ScenarioResult(
                scenario=title,
                outcome=ScenarioResult.Outcome.FAILED,
                detail=summarize_names(newest.detail, len(own_tests)),
                url=newest.url,
                system=newest.system,
                person=newest.person,
                reported_at=newest.reported_at,
            )
            results[title] = EffectiveResult(failure, is_current=True, has_failed_tests=True)
        elif unmatched and title in results and results[title].result.verified_at is None:
            doubt = f"A failure matches no scenario: {summarize_names(unmatched[0].detail, len(unmatched))}"
            results[title] = replace(results[title], doubt=doubt)


def summarize_names(first_name: str, count: int) -> str:
    return join_first([first_name], 1, total=count)


def _add_missing_hashes(rows: Sequence[ScenarioResult]) -> None:
    """Work out what older results tested. Releases up to 0.8.0 stored only the hash of the whole text."""
    older_rows = [row for row in rows if not row.tested_hash]
    revisions = Revision.objects.filter(pk__in={row.revision_id for row in older_rows})
    hashes_by_text = {revision.content_hash: hash_tests(to_version(revision)) for revision in revisions}
    for row in older_rows:
        row.tested_hash = hashes_by_text.get(row.content_hash, {}).get(row.scenario, "")


def _choose_all(version: Version, histories: dict[str, list[ScenarioResult]]) -> dict[str, EffectiveResult]:
    """Return the result that counts for each title. `histories` has the results by title, the oldest version first."""
    results = {}
    expired_before = timezone.now() - RETENTION
    for title, tested_hash in hash_tests(version).items():
        if title not in histories:
            continue
        row = _choose(histories[title])
        if not row.has_failed and row.tested_hash != tested_hash:
            # An edit that was undone brings back the result of that text.
            row = next((candidate for candidate in histories[title] if candidate.is_of(version)), row)
        if row.has_failed:
            results[title] = EffectiveResult(row, is_current=True)
        elif not row.is_withdrawn and row.reported_at >= expired_before:
            is_current = row.tested_hash == tested_hash if row.tested_hash else row.is_of(version)
            results[title] = EffectiveResult(row, is_current)
    return results


def _choose(history: list[ScenarioResult]) -> ScenarioResult:
    """Prefer the latest version's result. If it passed, a newer run of the same test on an earlier version wins."""
    chosen = history[0]
    for row in history[1:]:
        is_overtaken = chosen.reported_at > row.reported_at and chosen.tested_hash == row.tested_hash
        if row.has_failed or not is_overtaken:
            chosen = row
    return chosen
