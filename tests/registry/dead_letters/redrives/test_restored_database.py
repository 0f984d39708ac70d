"""A database that was restored from a backup may not know all sent messages, so its redrives wait for a user."""

import subprocess
from collections.abc import Callable, Iterator

import pytest
from django.db import connection

from registry.dead_letters import restore_detection
from registry.dead_letters.redrives import jobs
from registry.models import DatabaseMark, DeadLetterSource, Event, Person, RedriveJob
from server.launching.embedded import build_server_environment, find_postgres_bin
from tests import background, database
from tests import letters as factories
from tests.database import owner_url
from tests.registry.dead_letters.redrives.redriving import StartRedrive, Stream, drive, list_states

pytestmark = pytest.mark.long("dead_letters")


@pytest.fixture
def copied() -> Iterator[Callable[[], None]]:
    """`copied()` restores a dump of the database, as from a backup. The test continues with the copy."""
    first = connection.settings_dict["NAME"]
    copy = f"{first}_copy"

    def restore() -> None:
        dump = [str(find_postgres_bin() / "pg_dump"), "--no-owner", "-d", owner_url()]
        dumped = subprocess.run(dump, check=True, capture_output=True, env=build_server_environment())
        with database.connect_as_owner() as server:
            server.execute(f'CREATE DATABASE "{copy}" TEMPLATE template0')
        move(copy)
        fill = [str(find_postgres_bin() / "psql"), "-qX", "-v", "ON_ERROR_STOP=1", "-d", owner_url()]
        subprocess.run(fill, check=True, capture_output=True, input=dumped.stdout, env=build_server_environment())

    def move(name: str) -> None:
        database.disconnect()
        connection.settings_dict["NAME"] = name

    yield restore
    move(first)
    with database.connect_as_owner() as server:
        server.execute(f'DROP DATABASE IF EXISTS "{copy}" WITH (FORCE)')


@pytest.mark.long("dead_letters")
@pytest.mark.django_db(transaction=True)
def test_restored_database_pauses_redrives_until_resumed(
    source: DeadLetterSource,
    stream: Stream,
    start_redrive: StartRedrive,
    ops_on_call: Person,
    copied: Callable[[], None],
) -> None:
    for _ in range(3):
        factories.create_letter(source)
    restore_detection.pause_if_restored()
    job = start_redrive()
    copied()
    assert background.drive_redrives() == 0
    job = RedriveJob.objects.get(pk=job.pk)
    assert (job.state, job.paused_because) == ("paused", restore_detection.RESTORED_REASON)
    assert Event.objects.filter(kind="redrive.paused", actor=None).count() == 1
    assert (stream.read_ids(), background.drive_redrives()) == ([], 0)
    jobs.resume(job, by=ops_on_call)
    assert drive(job).state == "finished"
    assert {"open", "queued", "uncertain"}.isdisjoint(list_states(source))


def test_only_a_changed_database_mark_pauses_redrives(source: DeadLetterSource, start_redrive: StartRedrive) -> None:
    factories.create_letter(source)
    assert not restore_detection.pause_if_restored(), "at first there is nothing to compare with"
    job = start_redrive()
    assert not restore_detection.pause_if_restored()
    DatabaseMark.objects.update(mark="another server")
    assert restore_detection.pause_if_restored()
    job.refresh_from_db()
    assert job.state == "paused"
    assert not restore_detection.pause_if_restored()


def test_redrives_continue_when_the_server_identity_is_unavailable(
    source: DeadLetterSource, stream: Stream, start_redrive: StartRedrive, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Amazon Aurora, for example, refuses these queries."""
    monkeypatch.setattr(
        restore_detection, "MARK_QUERIES", ("SELECT no_such_function()", *restore_detection.MARK_QUERIES[2:])
    )
    factories.create_letter(source)
    assert drive(start_redrive()).state == "finished"
    assert len(stream.read_ids()) == 1
    assert not restore_detection.pause_if_restored()
    assert DatabaseMark.objects.get().mark.count("/") == 1
