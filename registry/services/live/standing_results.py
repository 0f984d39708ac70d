"""Chooses the test result that counts for each scenario and pact. Results carry over only to later versions."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from django.db.models import Q
from django.utils import timezone

from registry.design.record import DesignRecord, documents
from registry.formats.exporters import pact
from registry.models import Revision, ScenarioResult, Version, to_version
from registry.models.monitoring.scenarios import RETENTION

TESTED_SECTIONS = ("contracts", "events")

MAX_RESULT_AGE = timedelta(days=30)


@dataclass(frozen=True, slots=True)
class Standing:
    result: ScenarioResult
    is_current: bool
    """False for a pass from before its scenario, the contracts or the events changed."""

    @property
    def tested_at(self) -> datetime:
        return self.result.verified_at or self.result.reported_at

    def is_old(self, now: datetime | None = None) -> bool:
        """An old pass no longer shows that a promise holds, although `can-release` still accepts it."""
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


def load_standing(revisions: Iterable[Revision]) -> dict[int, dict[str, Standing]]:
    """Return the results by the version's key and by title. Titles without a result are missing."""
    return _load([to_version(revision) for revision in revisions])


def load_version_standing(version: Version) -> dict[str, Standing]:
    return _load([version])[version.revision.pk]


def end_removed(revision: Revision) -> None:
    """End the results of what a newly approved version lacks, so that they don't return with the title."""
    rows = ScenarioResult.objects.filter(revision__integration=revision.integration_id, removed_in=None)
    rows.exclude(scenario__in=hash_tests(to_version(revision))).update(removed_in=revision.number)


def _load(versions: Sequence[Version]) -> dict[int, dict[str, Standing]]:
    revisions = [version.revision for version in versions]
    rows = list(
        ScenarioResult.objects.filter(revision__integration__in={revision.integration_id for revision in revisions})
        .filter(Q(revision__approved_at__isnull=False) | Q(revision__in=revisions))
        .select_related("system", "person", "revision")
        .defer("revision__document", "revision__section_hashes", "revision__stored_identities", "revision__defaults")
        .order_by("revision__number", "reported_at", "pk")
    )
    _add_missing_hashes(rows)
    rows_by_integration = defaultdict(list)
    for row in rows:
        rows_by_integration[row.revision.integration_id].append(row)
    standing = {}
    for version in versions:
        revision = version.revision
        histories: dict[str, list[ScenarioResult]] = defaultdict(list)
        for row in rows_by_integration[revision.integration_id]:
            is_inherited = row.revision.number < revision.number and row.revision.approved_at is not None
            is_removed = row.removed_in is not None and row.removed_in <= revision.number
            is_of_draft = row.revision_id == revision.pk and version.review is None
            if row.is_of(version) or ((is_inherited or is_of_draft) and not is_removed):
                histories[row.scenario].append(row)
        standing[revision.pk] = _choose_all(version, histories) if histories else {}
    return standing


def _add_missing_hashes(rows: Sequence[ScenarioResult]) -> None:
    """Releases up to 0.8.0 stored only the hash of the whole text."""
    older_rows = [row for row in rows if not row.tested_hash]
    revisions = Revision.objects.filter(pk__in={row.revision_id for row in older_rows})
    hashes_by_text = {revision.content_hash: hash_tests(to_version(revision)) for revision in revisions}
    for row in older_rows:
        row.tested_hash = hashes_by_text.get(row.content_hash, {}).get(row.scenario, "")


def _choose_all(version: Version, histories: dict[str, list[ScenarioResult]]) -> dict[str, Standing]:
    standing = {}
    expired_before = timezone.now() - RETENTION
    for title, tested_hash in hash_tests(version).items():
        if title not in histories:
            continue
        row = _choose(histories[title])
        if not row.has_failed and row.tested_hash != tested_hash:
            # An edit that was undone brings back the result of that text.
            row = next((candidate for candidate in histories[title] if candidate.is_of(version)), row)
        if row.has_failed:
            standing[title] = Standing(row, is_current=True)
        elif not row.is_withdrawn and row.reported_at >= expired_before:
            is_current = row.tested_hash == tested_hash if row.tested_hash else row.is_of(version)
            standing[title] = Standing(row, is_current)
    return standing


def _choose(history: list[ScenarioResult]) -> ScenarioResult:
    """Prefer the latest version's result. If it passed, a newer run of the same test on an earlier version wins."""
    chosen = history[0]
    for row in history[1:]:
        is_overtaken = chosen.reported_at > row.reported_at and chosen.tested_hash == row.tested_hash
        if row.has_failed or not is_overtaken:
            chosen = row
    return chosen
