"""Checks that the audit log is unchanged."""

from pathlib import Path
from typing import Any

from django.core.management.base import CommandError, CommandParser

from registry.audit import integrity
from registry.design.phrases import format_count
from registry.management.base import RegistryCommand
from registry.management.refusals import explain_errors
from registry.operations import audit_archives


class Command(RegistryCommand):
    help = "Recomputes the hash of every event in the audit log. Fails if one was changed, moved or removed."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("--chain", default="", help="only this chain: an integration's slug, or registry")
        parser.add_argument("--archives", nargs="+", type=Path, metavar="FOLDER", help="all folders of archive_events")

    def handle(self, *args: Any, **options: Any) -> None:
        verification = integrity.verify(chain=options["chain"])
        for problem in verification.faults:
            self.stderr.write(f"{problem.chain} {problem.sequence}: {problem.message}")
        summary = f"{format_count(verification.events, 'event')} in {format_count(verification.chains, 'chain')}"
        if not verification.is_intact:
            raise CommandError(
                f"{summary} read; {format_count(len(verification.faults), 'fault')} found. The audit log was changed."
            )
        self.stdout.write(f"{summary} read; every hash is right.")
        if options["archives"]:
            with explain_errors():
                count = audit_archives.verify(options["archives"])
            self.stdout.write(
                f"{format_count(count, 'archived event')} read; every chain is complete from its first event."
            )
        elif verification.archived:
            self.stdout.write(
                f"{format_count(verification.archived, 'older event')} archived. Check them with --archives."
            )
