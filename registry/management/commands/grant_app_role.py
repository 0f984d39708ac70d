"""Grants the database role of web and worker processes what they need, without the right to change the history."""

from typing import Any
from urllib.parse import parse_qsl, unquote, urlsplit

from django.conf import settings
from django.core.management.base import CommandError, CommandParser
from django.db import ProgrammingError, connection, transaction
from psycopg import errors, sql

from registry.management.base import RegistryCommand
from registry.management.refusals import explain_errors

DEFAULT_RIGHTS = ("SELECT", "INSERT", "UPDATE", "DELETE")
RESTRICTED_RIGHTS: dict[str, tuple[str, ...]] = {
    "registry_event": ("SELECT", "INSERT"),
    "registry_chaincheckpoint": ("SELECT",),
    "registry_chainhead": ("SELECT",),
    "registry_attachedfile": ("SELECT", "INSERT"),
    "registry_release": ("SELECT", "INSERT"),
    "registry_liveperiod": ("SELECT",),
    "registry_releasedversion": ("SELECT",),
    "registry_override": ("SELECT", "INSERT", "UPDATE"),
    "registry_rollout": ("SELECT", "INSERT", "UPDATE"),
    "registry_scheduledrelease": ("SELECT", "INSERT", "UPDATE"),
    "registry_review": ("SELECT", "INSERT", "UPDATE"),
    "registry_signoff": ("SELECT", "INSERT", "UPDATE"),
    "registry_description": ("SELECT", "INSERT", "DELETE"),
    "registry_referenceentry": ("SELECT", "INSERT", "DELETE"),
    "registry_thread": ("SELECT", "INSERT", "UPDATE"),
    "registry_comment": ("SELECT", "INSERT", "UPDATE"),
    "registry_commentversion": ("SELECT", "INSERT"),
    "registry_withholding": ("SELECT", "INSERT", "UPDATE (reversed_at, reversed_by_id)"),
    "registry_deadletter": ("SELECT", "INSERT", "UPDATE"),
    "registry_ledger": ("SELECT",),
    "registry_lettermove": ("SELECT", "INSERT"),
    "registry_letterreason": ("SELECT", "INSERT", "UPDATE (state, compared_up_to, masked_spans)"),
    "registry_letterwords": ("SELECT", "INSERT", "UPDATE"),
    "registry_payload": ("SELECT", "INSERT", "DELETE"),
    "registry_payloadedit": ("SELECT", "INSERT", "UPDATE (schema_problem)", "DELETE"),
    "registry_redriveattempt": ("SELECT", "INSERT", "UPDATE"),
    "django_migrations": ("SELECT",),
}
"""Tables on which the role has fewer rights. Triggers restrict which values an UPDATE may change."""
SET_SEQUENCES = ("registry_deadletter_id_seq",)
"""Sequences that `raise_epoch` moves past the numbers that were assigned after the backup."""


class Command(RegistryCommand):
    help = "After migrate: makes the role that APP_DATABASE_URL names and grants it what the registry does, no more."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("--role", default="", help="the role's name, instead of the one APP_DATABASE_URL names")

    def handle(self, *args: Any, **options: Any) -> None:
        role, password = _get_credentials(options["role"])
        with connection.cursor() as cursor:
            cursor.execute("SELECT current_user")
            if cursor.fetchone() == (role,):
                raise CommandError(f"{role} owns the tables. Run this as their owner, for another role.")
        fix = f"The owner of the tables needs CREATEROLE, or create {role} yourself and run this as the owner."
        with explain_errors(fix), transaction.atomic():
            self._create_role(role, password)
            self._grant(role)
        if options["verbosity"]:
            self.stdout.write(f"{role} may do what the registry does, and nothing more.")

    def _create_role(self, role: str, password: str) -> None:
        with connection.cursor() as cursor:
            cursor.execute("SELECT rolsuper OR rolbypassrls FROM pg_roles WHERE rolname = %s", [role])
            row = cursor.fetchone()
            if row and row[0]:
                raise CommandError(f"{role} is a superuser: nothing could be kept from it. Name another role.")
            if not row:
                cursor.execute(sql.SQL("CREATE ROLE {} LOGIN").format(sql.Identifier(role)))
            if password:
                self._set_password(role, password)

    def _set_password(self, role: str, password: str) -> None:
        try:
            with transaction.atomic(), connection.cursor() as cursor:
                cursor.execute(sql.SQL("ALTER ROLE {} PASSWORD {}").format(sql.Identifier(role), sql.Literal(password)))
        except ProgrammingError as error:
            if not isinstance(error.__cause__, errors.InsufficientPrivilege):
                raise
            self.stdout.write(f"{role} keeps its password, because another role manages it.")

    def _grant(self, role: str) -> None:
        name = sql.Identifier(role)
        with connection.cursor() as cursor:
            cursor.execute(sql.SQL("GRANT USAGE ON SCHEMA public TO {}").format(name))
            cursor.execute(sql.SQL("GRANT USAGE, SELECT ON ALL SEQUENCES IN SCHEMA public TO {}").format(name))
            for sequence in SET_SEQUENCES:
                cursor.execute(sql.SQL("GRANT UPDATE ON SEQUENCE {} TO {}").format(sql.Identifier(sequence), name))
            cursor.execute(
                "SELECT tablename FROM pg_tables WHERE schemaname = 'public'"
                " UNION SELECT viewname FROM pg_views WHERE schemaname = 'public' ORDER BY 1"
            )
            for (table,) in cursor.fetchall():
                rights = sql.SQL(", ").join(map(sql.SQL, RESTRICTED_RIGHTS.get(table, DEFAULT_RIGHTS)))
                table_name = sql.Identifier("public", table)
                cursor.execute(sql.SQL("REVOKE ALL ON {} FROM {}").format(table_name, name))
                cursor.execute(sql.SQL("GRANT {} ON {} TO {}").format(rights, table_name, name))


def _get_credentials(role: str) -> tuple[str, str]:
    """Return the role's name and password, from the command line or from APP_DATABASE_URL."""
    if role:
        return role, ""
    parts = urlsplit(settings.APP_DATABASE_URL)
    name = dict(parse_qsl(parts.query)).get("user") or unquote(parts.username or "")
    if not name:
        raise CommandError("Set APP_DATABASE_URL to what web and workers connect with, or give --role.")
    return name, unquote(parts.password or "")
