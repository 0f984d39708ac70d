"""Django's command, followed by what only today's code can compute."""

from typing import Any

from django.core.management.commands import migrate

from registry.operations import upgrades


class Command(migrate.Command):
    def handle(self, *args: Any, **options: Any) -> None:
        super().handle(*args, **options)
        if any(options[name] for name in ("plan", "check_unapplied", "prune", "fake")):
            return
        if upgrades.is_migrated():
            upgrades.finish()
