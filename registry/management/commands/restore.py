"""Restores a backup, and makes it ready for use."""

from datetime import datetime
from pathlib import Path
from typing import Any

from django.core.management import call_command
from django.core.management.base import CommandError, CommandParser

from registry.management.base import RegistryCommand
from registry.management.refusals import explain_errors
from registry.operations import backups, restored_access


class Command(RegistryCommand):
    help = "Restores a backup into an empty database, migrates it, and verifies all signatures and the audit log."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("folder", type=Path, help="the folder that backup wrote")
        purpose = parser.add_mutually_exclusive_group(required=True)
        purpose.add_argument("--by", help="the username of the approver who releases all settings again")
        purpose.add_argument("--drill", action="store_true", help="only test the backup")

    def handle(self, *args: Any, **options: Any) -> None:
        with explain_errors():
            manifest = backups.restore(options["folder"])
        self.stdout.write(f"{sum(manifest['rows'].values()):,} rows of {manifest['made_at'][:19]} UTC are restored.")
        for command in (("upgrade_database", "--verbosity=0"), ("verify_trail",), ("verify", "--all")):
            call_command(*command, stdout=self.stdout, stderr=self.stderr)
        backups.record(backups.RESTORED, options["folder"], manifest)
        if options["drill"]:
            return
        try:
            call_command("raise_epoch", by=options["by"], stdout=self.stdout)
        except CommandError as error:
            next_step = "Before you start, run `raise_epoch --by USERNAME` with an approver's username."
            raise CommandError(f"{error} The data is restored. {next_step}") from None
        finally:
            self.stdout.write(f"\n{restored_access.describe_access(datetime.fromisoformat(manifest['made_at']))}")
