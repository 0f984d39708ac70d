"""A separate PostgreSQL for a test, copied from the migrated cluster so that it has the registry's tables from the
start.
"""

import psycopg
from psycopg import sql

from server.launching.embedded import Postgres
from tests.support import servers, template_database


def start(postgres: Postgres) -> None:
    """Start the server with a copy of the tests' cluster. Its template database becomes the registry's database."""
    servers.start_migrated(postgres)
    template, registry = map(sql.Identifier, (template_database.template_name(), "registry"))
    with psycopg.connect(postgres.url, dbname="postgres", autocommit=True) as server:
        server.execute(sql.SQL("DROP DATABASE {}").format(registry))
        server.execute(sql.SQL("ALTER DATABASE {} RENAME TO {}").format(template, registry))
