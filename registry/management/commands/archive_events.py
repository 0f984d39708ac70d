"""Moves old events of the audit log into an archive."""

from pathlib import Path
from typing import Any

from django.core.management.base import CommandParser

from registry.design.phrases import format_count
from registry.management.age_option import add_age
from registry.management.base import RegistryCommand
from registry.management.refusals import explain_errors
from registry.operations import audit_archives


class Command(RegistryCommand):
    help = "Moves old audit events to a new folder with a signed manifest. Run it as the owner of the tables."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("folder", type=Path, help="a folder that doesn't exist yet")
        add_age(parser, min_days=0)

    def handle(self, *args: Any, **options: Any) -> None:
        folder = options["folder"]
        with explain_errors():
            count = audit_archives.archive(folder, before=options["before"])
        archived = format_count(count, "event is", "events are")
        self.stdout.write(f"{archived} now only in {folder}." if count else "No event is that old.")
