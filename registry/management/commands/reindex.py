"""Rebuilds the search index from the design records and the catalog."""

import time
from argparse import ArgumentParser
from typing import Any

from registry.design.phrases import format_count
from registry.management.base import RegistryCommand
from registry.models import Environment, Integration, SearchEntry, SearchWord, System, Team
from registry.search import search_entries


class Command(RegistryCommand):
    help = "Rebuild the search index, one integration at a time, while the registry is in use."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("slugs", nargs="*", help="only these integrations")

    def handle(self, *args: Any, **options: Any) -> None:
        started_at = time.monotonic()
        integrations = Integration.objects.filter(current__isnull=False).order_by("pk")
        if options["slugs"]:
            integrations = integrations.filter(slug__in=options["slugs"])
        else:
            self.reindex_catalog()
        keys = list(integrations.values_list("pk", flat=True))
        for count, key in enumerate(keys, start=1):
            search_entries.renew(key)
            if count % 500 == 0:
                self.stdout.write(f"{count:,} of {len(keys):,} integrations, {time.monotonic() - started_at:.0f} s")
        index_size = f"{SearchEntry.objects.count():,} entries, {SearchWord.objects.count():,} words"
        self.stdout.write(
            f"{format_count(len(keys), 'integration')}: {index_size}. {time.monotonic() - started_at:.0f} s"
        )

    def reindex_catalog(self) -> None:
        """Update the entries of the catalog, and delete those of deleted rows."""
        rows = [
            *map(search_entries.build_system_row, System.objects.select_related("team")),
            *map(search_entries.build_team_row, Team.objects.all()),
            *map(search_entries.build_environment_row, Environment.objects.all()),
        ]
        for row in rows:
            search_entries.save_catalog_row(row)
        pointers = [row.pointer for row in rows]
        SearchEntry.objects.filter(integration__isnull=True).exclude(pointer__in=pointers).delete()
