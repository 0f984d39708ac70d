"""Updates the search index when records or catalog entries change. Only changed rows are written."""

from collections.abc import Iterable
from functools import partial

from django.db import connection, transaction

from registry.access import withholding
from registry.design import secret_text
from registry.design.record import DesignRecord
from registry.design.record.base import is_slug
from registry.models import Environment, IndexedSystem, Integration, SearchEntry, System, Team, locks
from registry.search import pieces, words
from registry.search.pieces import Row

COLUMNS = ("kind", "title", "anchor", "lines", "vector", "word_order", "digest")

# There is no unique constraint on words, so that transactions that add the same new word don't block each other.
INSERT_WORDS = """
INSERT INTO registry_searchword (text)
SELECT DISTINCT word FROM unnest(%s::text[]) AS word
WHERE NOT EXISTS (SELECT FROM registry_searchword WHERE text = word)
"""


def rewrite(integration: Integration, record: DesignRecord, involvements: Iterable[IndexedSystem]) -> None:
    """Update the search entries of an integration from its newest record."""
    if integration.state == Integration.State.RETIRED:
        for withheld in withholding.list_texts():
            record = secret_text.change_texts(record, partial(withheld.replace, marker=withheld.short_marker))
    handovers = integration.handovers.filter(system_slug__in=[party.system or "" for party in record.parties])
    new_teams = sorted(handovers.values_list("team_slug", flat=True))
    systems = _collect_slugs(involvements)
    _replace(integration, pieces.build_rows(integration.name, integration.slug, record, new_teams, systems))


def add(new_integrations: Iterable[tuple[Integration, DesignRecord, Iterable[IndexedSystem]]]) -> None:
    """Write the search entries of integrations that have none yet."""
    all_rows, new_entries = [], []
    for integration, record, involvements in new_integrations:
        rows = pieces.build_rows(integration.name, integration.slug, record, (), _collect_slugs(involvements))
        all_rows += rows
        new_entries += [build_entry(row, integration) for row in rows]
    SearchEntry.objects.bulk_create(new_entries, batch_size=500)
    _store_words(all_rows)


def _collect_slugs(involvements: Iterable[IndexedSystem]) -> set[str]:
    return {row.system for row in involvements if is_slug(row.system)}


@transaction.atomic
def renew(key: int) -> None:
    """Write all search entries and words of the integration with this key. Not logged: the record doesn't change."""
    integration = locks.lock_integration(key)
    assert integration.current is not None
    # Forget the digests, which are also right for a damaged entry and for one whose words are missing.
    SearchEntry.objects.filter(integration=integration).update(digest="")
    rewrite(integration, integration.current.record, integration.current.indexed_systems.all())


def renew_outdated() -> None:
    """Write the entries again whose digest a migration has removed."""
    outdated = SearchEntry.objects.filter(digest="", integration__current__isnull=False)
    for key in sorted(set(outdated.values_list("integration", flat=True))):
        renew(key)


def build_system_row(system: System) -> Row:
    team = system.team.slug if system.team else ""
    texts = {"Description": system.description, "Team": team}
    return pieces.build_catalog_row("system", slug=system.slug, name=system.name, texts=texts, team=team)


def build_team_row(team: Team) -> Row:
    return pieces.build_catalog_row(
        "team", slug=team.slug, name=team.name, texts={"Contact": team.contact}, team=team.slug
    )


def build_environment_row(environment: Environment) -> Row:
    return pieces.build_catalog_row(
        "environment", slug=environment.slug, name=environment.name, texts={"Purpose": environment.purpose}
    )


def save_catalog_row(row: Row) -> None:
    """Write the search entry of a catalog entry."""
    columns = {name: getattr(row, name) for name in COLUMNS}
    SearchEntry.objects.update_or_create(integration=None, pointer=row.pointer, defaults=columns)
    _store_words([row])


def _replace(integration: Integration, rows: list[Row]) -> None:
    stored_digests = dict(SearchEntry.objects.filter(integration=integration).values_list("pointer", "digest"))
    if removed_pointers := stored_digests.keys() - {row.pointer for row in rows}:
        SearchEntry.objects.filter(integration=integration, pointer__in=removed_pointers).delete()
    changed_rows = [row for row in rows if stored_digests.get(row.pointer) != row.digest]
    if changed_rows:
        SearchEntry.objects.bulk_create(
            (build_entry(row, integration) for row in changed_rows),
            batch_size=500,
            update_conflicts=True,
            unique_fields=("integration", "pointer"),
            update_fields=COLUMNS,
        )
        _store_words(changed_rows)


def build_entry(row: Row, integration: Integration | None = None) -> SearchEntry:
    """Convert a row to an unsaved model instance."""
    columns = {name: getattr(row, name) for name in COLUMNS}
    return SearchEntry(integration=integration, pointer=row.pointer, **columns)


def _store_words(rows: Iterable[Row]) -> None:
    if new_words := sorted({word for row in rows for word in words.extract_dictionary_words(row.vector)}):
        with connection.cursor() as cursor:
            cursor.execute(INSERT_WORDS, [new_words])
