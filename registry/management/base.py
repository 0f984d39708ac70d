"""The base class of all commands."""

from django.core.checks import Tags
from django.core.management.base import BaseCommand


class RegistryCommand(BaseCommand):
    # The other checks load every view and template tag. `migrate` and `check` run them.
    requires_system_checks = (Tags.models,)
