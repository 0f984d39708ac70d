"""A collector that follows `next` gets every event of the audit log once."""

import random
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta, timezone

import psycopg
import pytest

from registry.audit import events
from registry.models import Event
from registry.operations import backups
from tests.database import database_url
from tests.queries import QueryLimit

pytestmark = pytest.mark.quick

LOG = "/api/v1/audit-events"
INSERT = """INSERT INTO registry_event (chain, actor_name, origin_ip, request_id, kind, subject, data)
VALUES (%s, 'a writer', '', '', 'team.saved', 'team/a', '{}')"""


class Collector:
    def __init__(self, client, url):
        self.client, self.url, self.hashes = client, url, []

    def catch_up(self):
        while True:
            page = self.client.get(self.url).json()
            self.hashes += [event["hash"] for event in page["items"]]
            self.url = page["next"]
            if not page["has_more"]:
                return self.hashes


def list_hashes(**filters):
    return list(Event.objects.filter(**filters).order_by("pk").values_list("hash", flat=True))


def record(by):
    return events.record("team.saved", by=by, subject="team/a")


@pytest.mark.long("authoring")
def test_no_event_is_skipped_in_whatever_order_transactions_end(transactional_db, ann, client_for):
    collector, chance = Collector(client_for(ann), f"{LOG}?size=3"), random.Random(1)
    with ExitStack() as stack:
        writers = {chain: stack.enter_context(psycopg.connect(database_url())) for chain in "abcd"}
        for _ in range(120):
            chain, writer = chance.choice(list(writers.items()))
            step = chance.choice(("write", "write", "commit", "commit", "rollback", "undo a savepoint"))
            if step == "write":
                writer.execute(INSERT, [chain])
            elif step == "undo a savepoint":
                writer.execute("SAVEPOINT attempt")
                writer.execute(INSERT, [chain])
                writer.execute("ROLLBACK TO attempt")
            else:
                getattr(writer, step)()
            collector.catch_up()
        assert len(collector.hashes) > 10
    assert collector.catch_up() == list_hashes()


@pytest.mark.slow
def test_an_open_transaction_only_holds_back_later_events(transactional_db, ann, client_for):
    collector, earlier = Collector(client_for(ann), LOG), list_hashes()
    with psycopg.connect(database_url()) as writer:
        writer.execute(INSERT, ["slow"])
        record(ann)
        assert collector.catch_up() == earlier
    assert len(collector.catch_up()) == len(earlier) + 2


def test_events_are_found_whose_ids_a_restore_has_freed(ann, client_for, without_triggers):
    collector = Collector(client_for(ann), LOG)
    lost = [record(ann).pk for _ in range(3)]
    collected = list(collector.catch_up())
    without_triggers(f"DELETE FROM registry_event WHERE id >= {lost[0]}")
    for key in lost:
        Event.objects.create(pk=key, chain="restored", kind="team.saved")
    assert collector.catch_up() == collected + list_hashes(chain="restored")


@pytest.mark.parametrize("earlier_restores", [0, 2])
@pytest.mark.parametrize("new_events", ["restore write write", "write restore write", "restore write restore write"])
@pytest.mark.parametrize("lost_count", [1, 3, 6])
def test_each_event_comes_once_if_the_old_database_ran_beyond_the_restore(
    ann, client_for, without_triggers, tmp_path, earlier_restores, new_events, lost_count
):
    def record_restore(made_at):
        backups.record(backups.RESTORED, tmp_path, {"made_at": made_at.isoformat(), "sha256": ""})

    collector = Collector(client_for(ann), f"{LOG}?size=2")
    for _ in range(earlier_restores):
        record_restore(datetime.now(UTC))
    last_saved_id, made_at = record(ann).pk, datetime.now(UTC)
    for _ in range(lost_count):
        record(ann)
    without_triggers(f"UPDATE registry_event SET at = at + interval '1 hour' WHERE id > {last_saved_id}")
    collected = list(collector.catch_up())
    without_triggers(f"DELETE FROM registry_event WHERE id > {last_saved_id}")
    without_triggers(f"SELECT setval(pg_get_serial_sequence('registry_event', 'id'), {last_saved_id})")
    for step in new_events.split():
        if step == "restore":
            record_restore(made_at)
            made_at = datetime.now(UTC)
        else:
            record(ann)
    assert collector.catch_up() == collected + list_hashes(pk__gt=last_saved_id)


def test_the_log_begins_at_a_time(ann, client_for):
    client = client_for(ann)
    first = Event.objects.get(pk=record(ann).pk)
    record(ann)
    for since in (first.at.astimezone(timezone(timedelta(hours=2))), first.at.replace(tzinfo=None)):
        assert Collector(client, f"{LOG}?size=1&since={since.isoformat()}").catch_up() == list_hashes(pk__gte=first.pk)
    assert client.get(f"{LOG}?since=2099-01-01").json()["next"] == f"{LOG}?since=2099-01-01"


@pytest.mark.parametrize("query", ["cursor=7", "since=yesterday", "since=0001-01-01T00:00%2B02:00", "size=1001"])
def test_a_wrong_parameter_is_named(ann, client_for, query):
    assert client_for(ann).get(f"{LOG}?{query}").json()["errors"][0]["pointer"] == query.partition("=")[0]


def test_queries_do_not_grow_with_the_events(ann, cora, paul, client_for):
    limit = QueryLimit(8)
    for person in (ann, cora, paul):
        client = client_for(person)
        with limit:
            assert client.get(LOG).json()["items"][-1]["actor"] == person.username
