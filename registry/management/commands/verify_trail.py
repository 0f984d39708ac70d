"""Checks that the audit log is unchanged."""

from pathlib import Path
from typing import Any

from django.core.management.base import BaseCommand, CommandError, CommandParser

from registry.management.refusals import explained
from registry.quantities.plurals import format_count
from registry.services.audit import events
from registry.services.operations import audit_archives


class Command(BaseCommand):
    help = "Recomputes the hash of every event in the audit log. Fails if one was changed, moved or removed."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("--chain", default="", help="only this chain: an integration's slug, or registry")
        parser.add_argument("--archives", nargs="+", type=Path, metavar="FOLDER", help="all folders of archive_events")

    def handle(self, *args: Any, **options: Any) -> None:
        verdict = events.verify(chain=options["chain"])
        for fault in verdict.faults:
            self.stderr.write(f"{fault.chain} {fault.sequence}: {fault.message}")
        read = f"{format_count(verdict.events, 'event')} in {format_count(verdict.chains, 'chain')}"
        if not verdict.is_whole:
            raise CommandError(
                f"{read} read; {format_count(len(verdict.faults), 'fault')} found. The audit log was changed."
            )
        self.stdout.write(f"{read} read; every hash is right.")
        if options["archives"]:
            with explained():
                count = audit_archives.verify(options["archives"])
            self.stdout.write(
                f"{format_count(count, 'archived event')} read; every chain is complete from its first event."
            )
        elif verdict.archived:
            self.stdout.write(f"{format_count(verdict.archived, 'older event')} archived. Check them with --archives.")
