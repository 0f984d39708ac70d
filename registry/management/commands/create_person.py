"""Creates an account for someone who can't be invited by e-mail."""

from registry.accounts import people
from registry.management.commands import create_administrator


class Command(create_administrator.Command):
    help = "Create an account without roles, and print the link with which its person sets it up."
    create = staticmethod(people.create_without_mail)
    outcome = "has an account"
