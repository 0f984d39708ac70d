"""A migrated database without user data, created once for each state of the migrations, as a template for tests."""

import hashlib
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlencode

import psycopg
from psycopg import sql

from server.launching.embedded import Postgres
from server.places import PROJECT
from server.progress import step

APP_ROLE = "registry_app"
"""The role that the application connects as."""
SOURCES = ("registry/migrations", "registry/management/commands/grant_app_role.py", "requirements/dev.txt")
"""The files that define the tables and the permissions on them."""
KEPT_CLUSTERS = PROJECT / "var" / "test-postgres"


def fingerprint() -> str:
    digest = hashlib.sha256()
    for source in SOURCES:
        place = PROJECT / source
        for path in sorted([*place.glob("*.py"), *place.glob("*.sql")]) if place.is_dir() else [place]:
            digest.update(path.name.encode() + b"\0" + path.read_bytes())
    return digest.hexdigest()[:16]


def template_name() -> str:
    return f"registry_template_{fingerprint()}"


def restore_cluster(postgres: Postgres) -> bool:
    """Copy the stored cluster, which contains the template, to this server's data folder. Returns False if there is
    none.
    """
    kept = KEPT_CLUSTERS / fingerprint()
    if not kept.exists():
        return False
    copy_files(kept, postgres.data)
    return True


def keep_cluster(postgres: Postgres) -> None:
    """Store the data of this stopped server for later runs, replacing clusters for other migrations."""
    KEPT_CLUSTERS.mkdir(parents=True, exist_ok=True)
    draft, kept = KEPT_CLUSTERS / f"draft-{os.getpid()}", KEPT_CLUSTERS / fingerprint()
    copy_files(postgres.data, draft)
    for old in KEPT_CLUSTERS.iterdir():
        if old != draft:
            shutil.rmtree(old, ignore_errors=True)
    draft.rename(kept)


def copy_files(source: Path, target: Path) -> None:
    """Copy a cluster with its owners and modes, which PostgreSQL checks."""
    target.parent.mkdir(parents=True, exist_ok=True)
    subprocess.run(["cp", "-a", str(source), str(target)], check=True)


def ensure_template(url: str) -> str:
    """Return the name of the template database, after creating and migrating it if necessary."""
    name = template_name()
    with psycopg.connect(url, autocommit=True) as server:
        server.execute("SELECT pg_advisory_lock(hashtext(%s))", [name])
        if not is_there(server, name):
            draft = f"{name}_draft"
            server.execute(sql.SQL("DROP DATABASE IF EXISTS {}").format(sql.Identifier(draft)))
            server.execute(sql.SQL("CREATE DATABASE {}").format(sql.Identifier(draft)))
            with step("Migrating a database for the tests", out=sys.stderr):
                migrate(psycopg.conninfo.conninfo_to_dict(url), draft)
            server.execute(sql.SQL("ALTER DATABASE {} RENAME TO {}").format(*map(sql.Identifier, (draft, name))))
    return name


def is_there(server: psycopg.Connection[Any], name: str) -> bool:
    return server.execute("SELECT 1 FROM pg_database WHERE datname = %s", [name]).fetchone() is not None


def migrate(where: dict[str, Any], database: str) -> None:
    """Create the tables, and grant the application's role its permissions, in a separate process."""
    environment = os.environ | {"DATABASE_URL": database_url(where | {"dbname": database}), "MODE": "test"}
    for command in (["migrate", "-v0"], ["grant_app_role", "--role", APP_ROLE]):
        done = subprocess.run(
            [sys.executable, "manage.py", *command, "--skip-checks"],
            cwd=PROJECT,
            env=environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        if done.returncode:
            raise SystemExit(f"manage.py {command[0]} failed:\n{done.stdout}")


def database_url(parameters: dict[str, Any]) -> str:
    """Convert connection parameters of libpq to a URL."""
    rest = {name: value for name, value in parameters.items() if name != "dbname" and value not in (None, "")}
    return f"postgresql:///{quote(str(parameters['dbname']), safe='')}?{urlencode(rest, quote_via=quote)}"


@contextmanager
def clone(url: str, name: str) -> Iterator[None]:
    """Create a copy of the template with this name, and drop it at the end."""
    new, template = sql.Identifier(name), sql.Identifier(template_name())
    with psycopg.connect(url, autocommit=True) as server:
        server.execute(sql.SQL("CREATE DATABASE {} TEMPLATE {}").format(new, template))
    yield
    with psycopg.connect(url, autocommit=True) as server:
        server.execute(sql.SQL("DROP DATABASE IF EXISTS {} WITH (FORCE)").format(new))
