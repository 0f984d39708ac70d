"""Creates the first administrator of a new installation."""

from typing import Any

from django.conf import settings
from django.core.management.base import CommandError, CommandParser

from registry.accounts import links, people
from registry.management.base import RegistryCommand
from registry.support.errors import Invalid


class Command(RegistryCommand):
    help = "Create an administrator, and print the link with which they choose a password or use single sign-on."
    create = staticmethod(people.create_administrator)
    outcome = "is an administrator"

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("username")
        parser.add_argument("--email", default="", help="for notifications and for resetting the password")
        parser.add_argument("--name", default="", help="the full name, as shown on signatures")

    def handle(self, *args: Any, **options: Any) -> None:
        username = options["username"]
        try:
            url = self.create(username=username, name=options["name"], email=options["email"])
        except Invalid as error:
            raise CommandError(f"{error.message}. {error.fix}".strip()) from None
        link_label = "this link" if settings.PUBLIC_URL else "this path of the registry"
        self.stdout.write(f"{username} {self.outcome}. Open {link_label} within {links.INVITATION.lifetime.days} days:")
        self.stdout.write(url)
