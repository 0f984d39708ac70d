"""Databases of every released storage format can be migrated, and all their signatures and events are still valid.

`N.sql.xz` is the output of `pg_dump --no-owner --no-privileges` for a small registry, written by the first version with
format N. It contains an approved design record with a void, a carried-over and a delegated signature, a thread, an
override, and a dead letter.
"""

import lzma
import os
import re
import subprocess
import sys
from pathlib import Path

import psycopg
import pytest
from django.conf import settings
from psycopg import sql

from server import template_database
from server.embedded import postgres_bin
from server.places import PROJECT
from tests.wording import wording

SIGNED_BY = "8a88e3dd7409f195fd52db2d3cba5d72ca6709bf1d94121bf3748801b40f6f5c"
"""The public key that signed these databases. It is used for nothing else."""
FORMATS = sorted(Path(__file__).parent.glob("*.sql.xz"))
PROVE_AND_OPEN = """
from django.core.management import call_command
from django.test import Client
from registry.models import Integration, Person, Release, SignOff
from registry.services.accounts import access
assert not access.is_strict()
call_command("verify", "--all")
call_command("verify_trail")
assert SignOff.objects.count() == 7
assert Release.objects.count() == 4
integration = Integration.objects.get()
client = Client()
client.force_login(Person.objects.get(username="ann"))
for page in ("", "review/", "history/", "live/", "dead-letters/", "edit/overview/", "evidence/"):
    answer = client.get(f"/integrations/{integration.slug}/{page}")
    assert answer.status_code == 200, (page, answer.status_code)
print("all pages open")
"""


@pytest.fixture(scope="module")
def restored(request):
    """The URL of a database, restored from the dump and migrated to the current version."""
    where = psycopg.conninfo.conninfo_to_dict(os.environ["DATABASE_URL"])
    name = f"format_{os.getpid()}"
    with psycopg.connect(os.environ["DATABASE_URL"], autocommit=True) as server:
        server.execute(sql.SQL("CREATE DATABASE {}").format(sql.Identifier(name)))
        try:
            command = [
                str(postgres_bin() / "psql"),
                "-q",
                "-v",
                "ON_ERROR_STOP=1",
                template_database.database_url(where | {"dbname": name}),
            ]
            subprocess.run(
                command, input=lzma.decompress(request.param.read_bytes()), stdout=subprocess.DEVNULL, check=True
            )
            template_database.migrate(where, name)
            yield template_database.database_url(where | {"dbname": name})
        finally:
            server.execute(sql.SQL("DROP DATABASE {} WITH (FORCE)").format(sql.Identifier(name)))


def manage(database_url, *arguments):
    environment = os.environ | {
        "DATABASE_URL": database_url,
        "REDIS_URL": settings.REDIS_URL,
        "MODE": "test",
        "RETIRED_PUBLIC_KEYS": SIGNED_BY,
    }
    done = subprocess.run(
        [sys.executable, "manage.py", *arguments],
        cwd=PROJECT,
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.mark.parametrize("restored", FORMATS, ids=lambda path: f"format {path.name.split('.')[0]}", indirect=True)
def test_a_database_of_an_older_version_opens_with_all_its_proofs(restored):
    told = manage(restored, "shell", "--no-imports", "-c", PROVE_AND_OPEN)
    assert wording("unchanged-since-they-were-signed") in told
    assert "26 events in 2 chains" in told
    assert "all pages open" in told


def schema(database_url):
    """Return the schema of a database by line, without type casts, which PostgreSQL writes in several ways."""
    command = [str(postgres_bin() / "pg_dump"), "--schema-only", "--no-owner", "--no-privileges", database_url]
    dump = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    lines = (re.sub(r"::[a-z]+( varying)?(\[\])?|[()]", "", line) for line in dump.splitlines())
    return sorted(line.rstrip(",") for line in lines if not line.startswith(("--", "\\")))


@pytest.mark.parametrize("restored", FORMATS[:1], ids=["format 1"], indirect=True)
def test_an_older_database_comes_to_have_the_tables_of_a_new_one(restored):
    where = psycopg.conninfo.conninfo_to_dict(os.environ["DATABASE_URL"])
    new = template_database.database_url(where | {"dbname": template_database.template_name()})
    assert schema(restored) == schema(new)


def test_every_storage_format_has_a_dump():
    assert [path.name for path in FORMATS] == ["1.sql.xz"]
