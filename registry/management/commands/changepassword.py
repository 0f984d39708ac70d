"""Django's command, with an audit event. The user has to replace the password, because the operator knows it."""

import getpass
from typing import Any

from django.contrib.auth.management.commands import changepassword
from django.db import transaction

from registry.accounts import passwords
from registry.models import Person


class Command(changepassword.Command):
    help = "Set a temporary password, which its user replaces at the next sign-in."

    @transaction.atomic
    def handle(self, *args: Any, **options: Any) -> str | None:
        message = super().handle(*args, **options)
        passwords.record_password_set(Person.objects.get(username=options["username"] or getpass.getuser()), by=None)
        return message
