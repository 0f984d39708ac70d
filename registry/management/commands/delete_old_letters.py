"""Deletes dead letters that were closed long ago."""

from typing import Any

from django.core.management.base import CommandParser

from registry.dead_letters import deleting
from registry.management.age_option import add_age
from registry.management.base import RegistryCommand
from registry.management.refusals import explain_errors


class Command(RegistryCommand):
    help = "Deletes closed dead letters without payloads, and their redrives. Run it as the owner of the tables."

    def add_arguments(self, parser: CommandParser) -> None:
        add_age(parser, min_days=30)

    def handle(self, *args: Any, **options: Any) -> None:
        with explain_errors():
            self.stdout.write(f"{deleting.delete_closed(before=options['before']):,} messages deleted.")
