"""Rebuilds the search index from the design records and the catalog."""

import time
from argparse import ArgumentParser
from typing import Any

from django.core.management.base import BaseCommand

from registry.models import Environment, Integration, SearchEntry, SearchWord, System, Team
from registry.quantities.plurals import format_count
from registry.services import search_entries


class Command(BaseCommand):
    help = "Rebuild the search index, one integration at a time, while the registry is in use."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("slugs", nargs="*", help="only these integrations")

    def handle(self, *args: Any, **options: Any) -> None:
        begun = time.monotonic()
        found = Integration.objects.filter(current__isnull=False).order_by("pk")
        if options["slugs"]:
            found = found.filter(slug__in=options["slugs"])
        else:
            self.catalog()
        keys = list(found.values_list("pk", flat=True))
        for done, key in enumerate(keys, start=1):
            search_entries.renew(key)
            if done % 500 == 0:
                self.stdout.write(f"{done:,} of {len(keys):,} integrations, {time.monotonic() - begun:.0f} s")
        found_in = f"{SearchEntry.objects.count():,} entries, {SearchWord.objects.count():,} words"
        self.stdout.write(f"{format_count(len(keys), 'integration')}: {found_in}. {time.monotonic() - begun:.0f} s")

    def catalog(self) -> None:
        """Update the entries of the catalog, and delete those of deleted rows."""
        found = [
            *map(search_entries.build_system_row, System.objects.select_related("team")),
            *map(search_entries.build_team_row, Team.objects.all()),
            *map(search_entries.build_environment_row, Environment.objects.all()),
        ]
        for row in found:
            search_entries.save_catalog_row(row)
        kept = [each.pointer for each in found]
        SearchEntry.objects.filter(integration__isnull=True).exclude(pointer__in=kept).delete()
