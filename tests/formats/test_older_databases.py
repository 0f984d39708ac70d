"""Databases of every released storage format can be migrated, and all their signatures and events are still valid.

`N.sql.xz` is the output of `pg_dump --no-owner --no-privileges` for a small registry, written by the first release with
format N. Each has an approved record with signatures, a thread, an override and a dead letter. The next dump is the
newest one after its upgrade, with what its release stores for the first time.
"""

import lzma
import os
import re
import subprocess
from contextlib import ExitStack
from dataclasses import dataclass
from functools import cache

import psycopg
import pytest

from server.launching.embedded import find_postgres_bin
from tests.formats.restoring import FORMATS, create_database, manage
from tests.support import template_database

IN_THE_GATE = (FORMATS[0], FORMATS[-1])
ADD_TOKEN = """
INSERT INTO registry_token (kind, name, prefix, digest, person_id, created_by_id, created_at)
SELECT 'personal', 'old', 'old', repeat('0', 64), id, id, now() FROM registry_person WHERE username = 'ann'
"""
"""The dumps before format 6 have no token."""
PROVE_AND_OPEN = """
from django.test import Client
from registry.models import Integration, Person, Release, SignOff
from registry.accounts import access
call_command("verify", "--all")
call_command("verify_trail")
from registry.access import token_pauses
print(f"strict: {access.is_strict()}, token days: {token_pauses.get_token_days()}, ", end="")
print(f"{SignOff.objects.count()} signatures, {Release.objects.count()} releases")
integration = Integration.objects.get(slug="orders-to-payments")
client = Client()
client.force_login(Person.objects.get(username="ann"))
for page in ("", "review/", "changes/", "live/", "dead-letters/", "design/", "evidence/"):
    answer = client.get(f"/integrations/{integration.slug}/{page}")
    assert answer.status_code == 200, (page, answer.status_code)
print("all pages open")
rounds = client.get(f"/api/v1/integrations/{integration.slug}/reviews").json()["items"]
print("stored findings have a fix:", {bool(finding["fix"]) for review in rounds for finding in review["findings"]})
from django.db import connection
from django.db.migrations.loader import MigrationLoader
from registry.operations.backups import REMOVED_MIGRATIONS
loader = MigrationLoader(connection)
assert {*loader.applied_migrations} <= {*loader.disk_migrations, *REMOVED_MIGRATIONS}, "its backup would be refused"
"""
FINISH_REVIEW = """
from io import StringIO
from registry.dead_letters.content import payloads
from registry.models import DeadLetter, Integration, Person, Review
from registry.review import reviews
review = Review.objects.open().get()
for role, username in (("provider_lead", "paul"), ("approver", "zoe")):
    signer = Person.objects.get(username=username)
    assert Review.objects.waiting_for(signer).get().role == role
    reviews.sign(review, role=role, by=signer, password=username, seen_hash=review.content_hash)
call_command("verify", "--all", stdout=StringIO())
assert not integration.revisions.filter(indexed_systems=None).exists()
integration = Integration.objects.get(pk=integration.pk)
print("in force:", integration.in_force.version)
print(payloads.decrypt(DeadLetter.objects.get()).body.decode())
"""

JUDGE_CHANGES = """
from registry.design.record.documents import replace_value
from registry.models import Person
from registry.authoring import revisions
from registry.signing import requirements
from registry.set_up import organisation
base = integration.in_force
reworded = replace_value(base.record, "overview.purpose", "Other words.")
requirement = requirements.decide_requirement(base, base, Person.objects.get(username="ann"), reworded)
renamed = replace_value(base.record, "overview.project", "Another project")
project_requirement = requirements.decide_requirement(base, base, Person.objects.get(username="ann"), renamed)
print(f"descriptive: {'is_wording' in project_requirement}, ", end="")
print(f"set-up: {organisation.needs_set_up()}, wording: {'is_wording' in requirement}, ", end="")
incomplete = replace_value(replace_value(base.record, "overview.criticality", "high"), "sla.rto", None)
for finding in revisions.check_record(base, incomplete):
    if finding.code == "rto-missing":
        print(f"{finding.code}: {finding.severity}")
"""
LIST_NOTICES = """
from registry.models import Notice
for notice in Notice.objects.filter(kind="upgrade.switches_removed"):
    print(f"notice to {notice.person}:", [release for release in ("0.4.0", "0.6.0") if release in notice.text])
"""
MIGRATE = f"""
from django.core.management import call_command
call_command("upgrade_database", verbosity=0)
call_command("grant_app_role", "--role", "{template_database.APP_ROLE}")
"""
UNDO_EDIT = """
from registry.models import Revision
from registry.authoring import undoing
reversal = undoing.undo(Revision.objects.get(state="draft"), by=Person.objects.get(username="ann"))
print("undone to:", reversal.draft.record.overview.purpose)
"""


def list_cases(dumps, *columns):
    """Return a case for each dump, with its value from each column."""
    cases = []
    for dump, *expected in zip(dumps, *columns, strict=True):
        marks = () if dump in IN_THE_GATE else pytest.mark.long("released")
        cases.append(pytest.param(dump, *expected, id=f"format {dump.name.partition('.')[0]}", marks=marks))
    return cases


@dataclass(frozen=True)
class Restored:
    url: str
    output: str
    """What the scripts printed. They share a process, because its start takes longer than most of them."""


@pytest.fixture(scope="module")
def restore_dump():
    """`restore_dump(path)` restores and migrates a dump once, and runs the scripts on it."""
    with ExitStack() as databases:

        @cache
        def restore(dump):
            url = databases.enter_context(create_database(f"format_{dump.name.partition('.')[0]}_{os.getpid()}"))
            command = [str(find_postgres_bin() / "psql"), "-q", "-v", "ON_ERROR_STOP=1", url]
            subprocess.run(command, input=lzma.decompress(dump.read_bytes()), stdout=subprocess.DEVNULL, check=True)
            subprocess.run([*command, "-c", ADD_TOKEN], check=True)
            scripts = [MIGRATE, PROVE_AND_OPEN, JUDGE_CHANGES, LIST_NOTICES]
            if dump != FORMATS[0]:
                scripts.append(FINISH_REVIEW)
            if dump in FORMATS[11:]:
                scripts.append(UNDO_EDIT)
            return Restored(url, manage(url, "shell", "--no-imports", "-c", "".join(scripts)))

        yield restore


@pytest.fixture
def restored(request, restore_dump):
    return restore_dump(request.param)


@pytest.mark.parametrize(
    ("restored", "contents"),
    list_cases(
        FORMATS,
        [
            ("26 events in 2 chains", "strict: False, token days: 0, 7 signatures, 4 releases"),
            ("31 events in 2 chains", "strict: True, token days: 0, 9 signatures, 4 releases"),
            ("33 events in 2 chains", "strict: True, token days: 30, 13 signatures, 8 releases"),
            ("40 events in 2 chains", "strict: True, token days: 45, 13 signatures, 8 releases"),
            ("45 events in 2 chains", "strict: True, token days: 45, 14 signatures, 8 releases"),
            ("60 events in 2 chains", "strict: True, token days: 45, 17 signatures, 8 releases"),
            ("63 events in 2 chains", "strict: True, token days: 45, 17 signatures, 8 releases"),
            ("64 events in 2 chains", "strict: True, token days: 45, 17 signatures, 8 releases"),
            ("64 events in 2 chains", "strict: True, token days: 45, 17 signatures, 8 releases"),
            ("65 events in 2 chains", "strict: True, token days: 45, 17 signatures, 8 releases"),
            ("66 events in 2 chains", "strict: True, token days: 45, 17 signatures, 8 releases"),
            ("71 events in 3 chains", "strict: True, token days: 45, 17 signatures, 8 releases"),
        ],
    ),
    indirect=["restored"],
)
def test_older_database_migrates_with_valid_signatures_and_events(restored, contents):
    events, counts = contents
    assert "unchanged since they were signed" in restored.output
    assert events in restored.output
    assert counts in restored.output
    assert "all pages open" in restored.output
    assert "stored findings have a fix: {True}" in restored.output


@pytest.mark.parametrize(
    ("restored", "version"),
    list_cases(FORMATS[1:], ["2.0", *["1.2"] * 3, *["1.4"] * 7]),
    indirect=["restored"],
)
def test_older_database_can_finish_its_review_and_read_its_letter(restored, version):
    assert f"in force: {version}" in restored.output
    assert '{"order": 1, "price": 19.90}' in restored.output


@pytest.mark.parametrize(
    ("restored", "has_wording_rule"),
    list_cases(FORMATS, [dump in FORMATS[3:] for dump in FORMATS]),
    indirect=["restored"],
)
def test_older_database_keeps_its_rules(restored, has_wording_rule):
    assert f"descriptive: False, set-up: False, wording: {has_wording_rule}, rto-missing: error" in restored.output


@pytest.mark.parametrize(
    ("restored", "release"),
    list_cases(FORMATS, [*["0.4.0"] * 4, None, "0.6.0", *[None] * 4, "0.4.0", "0.4.0"]),
    indirect=["restored"],
)
def test_the_administrator_hears_of_a_switch_that_was_on(restored, release):
    notices = re.findall("notice to .*", restored.output)
    assert notices == ([f"notice to ada: ['{release}']"] if release else [])


@pytest.mark.parametrize(
    ("restored", "release"),
    list_cases(FORMATS[:6], [*["0.5.0"] * 5, "0.6.0"]),
    indirect=["restored"],
)
def test_tokens_are_pinned_to_the_release_that_the_database_ran(restored, release):
    with psycopg.connect(restored.url) as database:
        assert database.execute("SELECT DISTINCT pinned_release FROM registry_token").fetchall() == [(release,)]


@pytest.mark.parametrize("restored", list_cases(FORMATS[6:]), indirect=True)
def test_a_database_that_has_pins_keeps_them(restored):
    with psycopg.connect(restored.url) as database:
        pins = database.execute(
            "SELECT pinned_release FROM registry_token WHERE name <> 'generated' ORDER BY id"
        ).fetchall()
    assert pins == [("0.6.0",), ("0.6.0",), ("",), ("0.7.0",), ("",)]


@pytest.mark.parametrize("restored", list_cases(FORMATS[8:]), indirect=True)
def test_counts_of_messages_and_delivered_files_are_kept(restored):
    with psycopg.connect(restored.url) as database:
        counts = database.execute("SELECT processed, duplicates, retried, dead FROM registry_messagehour").fetchall()
        assert counts == [(40, 3, 2, 1)]
        assert database.execute("SELECT name FROM registry_filedelivery").fetchall() == [("orders.csv",)]


@pytest.mark.parametrize("restored", list_cases(FORMATS[11:]), indirect=True)
def test_an_imported_draft_keeps_its_marks_and_its_history(restored):
    assert "undone to: Refunds an order." in restored.output
    with psycopg.connect(restored.url) as database:
        marked = database.execute("SELECT sheet_id FROM registry_integration WHERE is_marked_running").fetchall()
        assert marked == [("INT-7",)]
        assert database.execute("SELECT count(*) FROM registry_importrun, registry_sheetchoices").fetchone() == (1,)


@pytest.mark.parametrize("restored", list_cases(FORMATS[11:]), indirect=True)
def test_a_planned_redrive_and_a_newer_pin_are_kept(restored):
    with psycopg.connect(restored.url) as database:
        assert database.execute("SELECT state, included FROM registry_redrivejob").fetchall() == [
            ("draft", ["invalid"])
        ]
        pins = database.execute("SELECT pinned_release FROM registry_token WHERE name = 'generated'").fetchall()
        assert pins == [("0.11.0",)]


def dump_schema(database_url):
    """Return the schema of a database by line, without type casts, which PostgreSQL writes in several ways."""
    command = [str(find_postgres_bin() / "pg_dump"), "--schema-only", "--no-owner", "--no-privileges", database_url]
    dump = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    lines = (re.sub(r"::[a-z]+( varying)?(\[\])?|[()]", "", line) for line in dump.splitlines())
    return sorted(line.rstrip(",") for line in lines if not line.startswith(("--", "\\")))


@pytest.mark.parametrize("restored", list_cases(FORMATS), indirect=True)
def test_migrated_older_database_has_the_current_schema(restored):
    params = psycopg.conninfo.conninfo_to_dict(os.environ["DATABASE_URL"])
    new = template_database.database_url(params | {"dbname": template_database.template_name()})
    assert dump_schema(restored.url) == dump_schema(new)


def test_every_storage_format_has_a_dump():
    assert [path.name for path in FORMATS] == [f"{number}.sql.xz" for number in range(1, 13)]
