"""Changes what a role or another group permits."""

from typing import Any

from django.core.management.base import CommandError, CommandParser

from registry.accounts import grants
from registry.management.base import RegistryCommand
from registry.support.errors import Invalid


class Command(RegistryCommand):
    help = "Create or change a group. Administrators give it to people like a role."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("name")
        parser.add_argument("--add", nargs="+", action="extend", default=[], metavar="PERMISSION")
        parser.add_argument("--remove", nargs="+", action="extend", default=[], metavar="PERMISSION")
        parser.add_argument("--rename", default="", metavar="NAME")

    def handle(self, *args: Any, **options: Any) -> None:
        try:
            group = grants.change_group(
                options["name"], added=options["add"], removed=options["remove"], new_name=options["rename"]
            )
        except Invalid as error:
            raise CommandError(f"{error.message}. {error.fix}".strip()) from None
        self.stdout.write(f"{group['name']} permits: {', '.join(group['permissions']) or 'nothing'}")
