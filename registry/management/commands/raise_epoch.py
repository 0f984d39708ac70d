"""Makes services accept the releases of a restored database, although they have higher numbers, and prevents that
messages are sent twice.
"""

from typing import Any

from django.core.management.base import CommandError, CommandParser
from django.db import transaction
from django.utils import timezone

from registry.dead_letters.redrives import recovery
from registry.design.phrases import format_count
from registry.management.base import RegistryCommand
from registry.models import Person
from registry.releases import releases
from registry.support.errors import DomainError


class Command(RegistryCommand):
    help = "After a restore from backup: releases all that is live again, in a higher epoch, and pauses redrives."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("--by", required=True, help="the username of the approver who releases")

    def handle(self, *args: Any, **options: Any) -> None:
        by = Person.objects.filter(username=options["by"], is_active=True).first()
        if by is None:
            raise CommandError(f"No active user is called {options['by']}.")
        try:
            with transaction.atomic():
                new_releases = releases.raise_epoch(by=by, at=timezone.now())
                letters, redrives = recovery.recover_after_restore(by=by)
        except DomainError as error:
            raise CommandError(str(error)) from None
        self.stdout.write(
            f"{format_count(len(new_releases), 'release')} made again; services and the front take them from here."
        )
        if redrives:
            self.stdout.write(
                f"{format_count(redrives, 'redrive is', 'redrives are')} paused, and no one knows whether"
                f" {format_count(letters, 'message was', 'messages were')} sent since the backup; people on "
                "call decide."
            )
