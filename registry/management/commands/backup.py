"""Writes a backup."""

from pathlib import Path
from typing import Any

from django.conf import settings
from django.core.management.base import CommandParser
from django.db import DatabaseError

from registry.management.base import RegistryCommand
from registry.management.refusals import explain_errors
from registry.operations import backups, postgres_clients


class Command(RegistryCommand):
    help = "Writes the database and a signed manifest to a new folder, while the registry is in use."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("folder", type=Path, help="a folder that doesn't exist yet")

    def handle(self, *args: Any, **options: Any) -> None:
        with explain_errors():
            manifest = backups.write(options["folder"])
        rows = sum(manifest["rows"].values())
        self.stdout.write(f"{rows:,} rows are in {options['folder']}. Keep SECRET_KEY and SIGNING_KEY separately.")
        if (key_file := Path(settings.STATE_DIR, "secret_key")).exists():
            self.stdout.write(
                f"Unless you set them, they are the files secret_key and signing_key in {key_file.parent}."
            )
        versions = (manifest["client_version"], manifest["server_version"])
        if mismatch := postgres_clients.describe_version_mismatch(*versions):
            self.stderr.write(f"Warning: {mismatch}")
        try:
            backups.record(backups.WRITTEN, options["folder"], manifest)
        except DatabaseError as error:
            # A replica, or a role that may only read, can write a backup too.
            cause = str(error).splitlines()[0]
            self.stderr.write(f"Warning: The backup is complete, but the registry could not record it: {cause}.")
