"""The steps after the last migration. Each finds its own work, so the next start completes an interrupted one."""

from django.db import connection
from django.db.migrations.loader import MigrationLoader

from registry.operations import upgrade_notices, upgrade_schedules
from registry.search import search_entries, system_index


def is_migrated() -> bool:
    """Whether all migrations are applied. This reads their names, and builds no models."""
    loader = MigrationLoader(connection)
    return set(loader.graph.nodes) <= set(loader.applied_migrations)


def finish() -> None:
    """Compute what only today's code can. Migrations import none of that code."""
    upgrade_schedules.begin_watching()
    system_index.add_missing()
    search_entries.renew_outdated()
    upgrade_notices.announce_removed_switches()
