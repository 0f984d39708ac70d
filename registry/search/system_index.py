"""Writes which systems a version involves. That depends on its record, and on the names in the catalog."""

from collections.abc import Mapping
from operator import attrgetter

from django.db.models import Exists, OuterRef

from registry.design.needs import Involvement, list_involvements
from registry.design.record import DesignRecord
from registry.design.record.system_names import SystemNames, collect_spellings
from registry.models import IndexedSystem, Integration, Revision, System
from registry.search import search_entries
from registry.support import streaming

BATCH_SIZE = 200


def load_names(*records: DesignRecord) -> dict[str, str]:
    """Return the names of the systems that these records may mean, by their slugs."""
    spellings = set().union(*map(collect_spellings, records))
    return dict(System.objects.with_spellings(spellings).values_list("slug", "name"))


def build_rows(revision: Revision, record: DesignRecord, catalog: Mapping[str, str]) -> list[IndexedSystem]:
    return [
        IndexedSystem(revision=revision, **involvement._asdict())
        for involvement in list_involvements(record, SystemNames(record, catalog))
    ]


def are_stored(revision: Revision, rows: list[IndexedSystem]) -> bool:
    """Whether the version has these rows already. Most edits change no system, and reading is cheaper than writing."""
    stored = revision.indexed_systems.order_by("pk").values_list(*Involvement._fields)
    involvements = [Involvement._make([*columns, tuple(spellings)]) for *columns, spellings in stored]
    return involvements == list(map(attrgetter(*Involvement._fields), rows))


def adopt_names(system: System) -> None:
    """Index the versions again that name a new or renamed system in free text."""
    rows = IndexedSystem.objects.spelled_like(system)
    for revision in streaming.iterate(Revision.objects.filter(pk__in=rows.values("revision")), BATCH_SIZE):
        revision.indexed_systems.all().delete()
        IndexedSystem.objects.bulk_create(build_rows(revision, revision.record, load_names(revision.record)))


def add_missing() -> None:
    """Index the versions that an earlier release has written. A rollback can make any of them live again."""
    missing = Revision.objects.filter(~Exists(IndexedSystem.objects.filter(revision=OuterRef("pk")))).order_by("pk")
    last_key = 0
    while versions := list(missing.filter(pk__gt=last_key)[:BATCH_SIZE]):
        last_key = versions[-1].pk
        catalog = load_names(*(version.record for version in versions))
        rows, beyond_parties = [], []
        for version in versions:
            own_rows = build_rows(version, version.record, catalog)
            rows += own_rows
            if {row.system for row in own_rows} - {"", *(party.system for party in version.record.parties)}:
                beyond_parties.append(version.pk)
        IndexedSystem.objects.bulk_create(rows, batch_size=2_000)
        for integration in Integration.objects.filter(current__in=beyond_parties).values_list("pk", flat=True):
            search_entries.renew(integration)
