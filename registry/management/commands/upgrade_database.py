"""Migrates the database while an older version is using it."""

import time
from typing import Any

from django.apps import apps
from django.conf import settings
from django.core.management import call_command
from django.core.management.base import CommandError
from django.core.management.sql import emit_post_migrate_signal
from django.db import OperationalError, connection

from registry.management.base import RegistryCommand
from registry.operations import migration_locks, upgrades

TRIES = 30
PAUSE_S = 1.0


class Command(RegistryCommand):
    help = "Runs migrate, giving way to running requests, and then grant_app_role if APP_DATABASE_URL is set."

    def handle(self, *args: Any, **options: Any) -> None:
        with connection.cursor() as cursor:
            cursor.execute("SELECT set_config('lock_timeout', %s, false)", [migration_locks.TIMEOUT])
            try:
                self._migrate(options["verbosity"])
            finally:
                cursor.execute("RESET lock_timeout")
        if settings.APP_DATABASE_URL:
            call_command("grant_app_role", verbosity=options["verbosity"], stdout=self.stdout)

    def _migrate(self, verbosity: int) -> None:
        locks = migration_locks.Locks()
        for _ in range(TRIES):
            try:
                with connection.execute_wrapper(locks):
                    self._attempt(verbosity)
                return
            except OperationalError as error:
                if not migration_locks.is_busy(error):
                    raise
                locks.prepare_retry(error)
            self.stdout.write(" a table is in use; trying again.")
            time.sleep(PAUSE_S)
        raise CommandError("A long transaction, such as a backup, is using a table. Run this again when it has ended.")

    def _attempt(self, verbosity: int) -> None:
        if not upgrades.is_migrated():
            call_command("migrate", interactive=False, verbosity=verbosity)
            return
        # `migrate` would build all models from their history, only to pass them to this signal. They equal today's.
        emit_post_migrate_signal(
            verbosity, interactive=False, db=connection.alias, apps=apps, plan=[], stdout=self.stdout
        )
        upgrades.finish()
        if verbosity:
            self.stdout.write("No migrations to apply.")
