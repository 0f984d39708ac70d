"""The same selection goes through the dialog and the API. What reaches the stream judges both."""

import copy
import json
import random
from dataclasses import replace
from datetime import timedelta
from importlib import import_module
from typing import Any

import pytest
from bs4 import BeautifulSoup
from django.db import connection, transaction
from django.utils import timezone
from model_bakery import baker

from registry.dead_letters import edits
from registry.dead_letters.brokers import BROKERS, redis_streams
from registry.dead_letters.brokers.receipts import RouteTrace
from registry.dead_letters.redrives import deliveries
from registry.models import Broker, Environment, Instance, ProcessTotal, RedriveJob, System
from tests import letters
from tests.api.conftest import client_for as client_for
from tests.console.browsing import form, sign_in, text
from tests.console.dead_letters.dialog_steps import open_dialog, send
from tests.registry.dead_letters.redrives import redriving

CONTENTS: dict[str, dict[str, Any]] = {
    "": {},
    "invalid": {"schema_problem": "total is missing"},
    "suspected_envelopes": {"envelope": "suspected", "schema_problem": "total is missing"},
    "envelopes": {"envelope": "closed"},
    "tombstones": {"body": b"", "schema_problem": "is not JSON"},
}
ERRORS = {"": "Timed out", "do_not_retry": "HTTP 400 VALIDATION_ERROR", "already_done": "HTTP 409 CONFLICT"}
GROUPS = [name for name in (*CONTENTS, *ERRORS) if name]


@pytest.fixture
def design_document(stream):
    document = copy.deepcopy(redriving.build_document(stream.name))
    document["contracts"][0]["errors"].append({"status": "409", "code": "CONFLICT", "action": "skip_as_duplicate"})
    document["topics"][0]["consumer_groups"] = ["payment-workers", "audit", "mailer"]
    document["ordering"] = [{"topic": stream.name, "guarantee": "strict", "scope": "orderId"}]
    return document


@pytest.fixture(autouse=True)
def _with_tombstones(monkeypatch, source):
    Environment.objects.update(second_person="never")
    monkeypatch.setitem(BROKERS, source.broker.kind, replace(BROKERS[source.broker.kind], has_tombstones=True))


@pytest.fixture
def api(client_for, ops_on_call, source):
    client = client_for(ops_on_call)

    def post(url=f"/api/v1/dead-letters/{source.pk}/redrives", **body):
        if "act" not in body:
            body = {"reason": "Fixed", "idempotency_key": "one"} | body
        return client.post(url, body, content_type="application/json")

    return post


def create_letter(source, content="", error="", group="payment-workers", **columns):
    headers = (("x-registry-group", group), ("x-registry-topic", source.topic))
    defaults = {"headers": headers, "consumer": group, "origin_conflict": "", "message": ERRORS[error]}
    return letters.create_letter(source, **defaults | CONTENTS[content] | columns)


def read_outcome(stream):
    """Return the plan, the settings and the received IDs of the only redrive, and empty the stream."""
    job = redriving.drive(RedriveJob.objects.get())
    received_ids = stream.read_ids()
    stream.client.xtrim(stream.name, maxlen=0, approximate=False)
    plan = job.plan
    del plan["made_at"], plan["audience"]["asked_at"]
    return plan, job.needs_evidence, sorted(received_ids)


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("seed", range(6))
def test_the_dialog_and_the_api_send_the_same(source, stream, ops_on_call, api, monkeypatch, seed):
    monkeypatch.setattr("registry.dead_letters.redrives.route.FEW", 50)
    dice = random.Random(seed)
    kinds = {create_letter(source, content, error): {content, error} for content in CONTENTS for error in ERRORS}
    chosen = [next(iter(kinds)), *dice.sample(list(kinds)[1:], 8)]
    included = dice.sample(GROUPS, seed)
    expected_ids = sorted(letter.wire_id for letter in chosen if kinds[letter] <= {"", *included})

    with transaction.atomic():
        dialog = open_dialog(ops_on_call, source, letters=",".join(str(letter.pk) for letter in chosen))
        ticks = {f"include:{name}": "on" for name in included}
        dialog = sign_in(ops_on_call).post(dialog.wsgi_request.get_full_path(), form(dialog, "retry") | ticks)
        assert send(ops_on_call, dialog, reason="Fixed").status_code == 302
        by_dialog = read_outcome(stream)
        transaction.set_rollback(True)
    drafted = api(letters=[letter.pk for letter in chosen], **({"include": included} if included else {})).json()
    api(f"/api/v1/redrives/{drafted['id']}", act="start")

    assert read_outcome(stream) == by_dialog
    assert by_dialog[1:] == (True, expected_ids)
    counts = [int(count.get_text()) for count in BeautifulSoup(dialog.content, "lxml").select("#groups .amount")]
    assert sum(counts) == len(chosen)
    assert counts == [group["letters"] for group in drafted["plan"]["groups"]]
    assert drafted["plan"]["left_out"] == len(chosen) - len(expected_ids)
    for warning in drafted["plan"]["warnings"]:
        assert warning["title"] in text(dialog)
    (worst,) = BeautifulSoup(dialog.content, "lxml").select("#worst")
    assert drafted["plan"]["warnings"][0]["title"] in worst.get_text()


def send_by_api(api, stream, **body):
    """Return the plan, and the messages that the stream got."""
    drafted = api(**body).json()
    api(f"/api/v1/redrives/{drafted['id']}", act="start")
    redriving.drive(RedriveJob.objects.get())
    return drafted["plan"], stream.messages()


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("seed", range(5))
def test_the_plan_says_how_many_events_each_group_gets_and_skips(source, stream, api, seed):
    dice = random.Random(seed)
    groups = ["payment-workers", "audit", "renamed"][: 2 + seed % 2]
    failed_groups = {f"event-{number}": dice.sample(groups, dice.randint(1, 2)) for number in range(6)}
    for event_id, names in failed_groups.items():
        for name in names:
            create_letter(source, group=name, wire_id=event_id)
    create_letter(source, wire_id="event-0", group=failed_groups["event-0"][0], body=b'{"other": 1}')

    plan, messages = send_by_api(api, stream)

    assert plan["events"] == len(messages) == 7 < plan["sending"]
    for name in ("payment-workers", "audit", "mailer"):
        foreign = [
            message
            for message in messages
            if name not in json.loads(message.get("x-registry-for-groups", "[]")) + [message["x-registry-for-group"]]
        ]
        marks = {name in json.loads(message.get("x-registry-skip", "{}")).get("groups", ()) for message in foreign}
        skips = "none" if True not in marks else "some" if False in marks else "all"
        expected = [{"name": name, "letters": len(foreign), "skips": skips}] if foreign else []
        assert [reader for reader in plan["audience"]["others"] if reader["name"] == name] == expected


def test_the_dialog_says_that_groups_skip_and_that_events_are_sent_once(source, ops_on_call):
    for group in ("payment-workers", "audit"):
        create_letter(source, group=group, wire_id="paid")
    page_text = text(open_dialog(ops_on_call, source))
    assert "With a current SDK, mailer skips the failures of other groups" in page_text
    assert "audit gets" not in page_text
    assert "These 2 are 1 event, which is sent once." in page_text


@pytest.mark.parametrize(("group", "count"), [("payment-workers", 1), ("", 1), ("audit", 0)])
def test_a_message_is_only_overtaken_within_its_group(source, api, group, count):
    now = timezone.now()
    create_letter(source, ordering_key="order-1", died_at=now - timedelta(seconds=1))
    create_letter(source, group=group, ordering_key="order-1", died_at=now, state="resolved")
    assert api().json()["plan"]["overtaken"]["letters"] == count


@pytest.mark.long("dead_letters")
def test_the_number_of_events_is_not_guessed(source, api, monkeypatch):
    monkeypatch.setattr(deliveries, "MAX_COMPARED", 2)
    for group in ("payment-workers", "audit", "mailer"):
        create_letter(source, group=group, wire_id="paid")
    assert api().json()["plan"]["events"] is None


def test_the_plan_names_strict_order_and_a_stuck_consumer(source, api):
    create_letter(source)
    now = timezone.now()
    instance = baker.make(Instance, system=System.objects.first(), environment=source.broker.environment, seen_at=now)
    entry = {"group": "payment-workers", "grown_at": now.isoformat(), "stuck_seconds": 900, "stuck_on": ""}
    entries = [entry | {"topic": source.topic}, entry | {"topic": "another", "group": "audit"}]
    baker.make(
        ProcessTotal, instance_id=instance.pk, integration=source.integration, reported_at=now, postponements=entries
    )
    warnings = api().json()["plan"]["warnings"]
    assert [warning["code"] for warning in warnings[:3]] == ["strict_order", "stuck_consumer", "other_readers"]
    assert warnings[1]["title"].startswith("payment-workers is stuck") and "15 minutes" in warnings[1]["detail"]


@pytest.mark.long("dead_letters")
def test_a_program_has_to_accept_that_a_second_failure_is_lost(source, stream, api, ops_on_call, monkeypatch):
    create_letter(source)
    dialog = open_dialog(ops_on_call, source)
    monkeypatch.setattr(redis_streams.RedisStreams, "trace_route", lambda *_: RouteTrace(failure_places=frozenset()))
    assert "Nothing was sent yet" in text(send(ops_on_call, dialog))
    refused = api()
    assert refused.status_code == 409 and "The broker would drop a second failure" in refused.content.decode()
    assert not RedriveJob.objects.exists()
    plan, messages = send_by_api(api, stream, accepts_lost_failures=True)
    assert (plan["warnings"][0]["code"], len(messages)) == ("lost_failures", 1)


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("content", ["", "invalid"])
def test_both_refuse_in_the_same_words(source, api, ops_on_call, content):
    create_letter(source, content)
    words = "All are left out unless you include them: 1 doesn't match its schema."
    if not content:
        Broker.objects.update(url="redis://127.0.0.1:1")
        words = "is not responding"
    refused = api()
    assert refused.status_code == 409 and words in refused.json()["detail"]
    assert words in text(send(ops_on_call, open_dialog(ops_on_call, source)))
    assert not RedriveJob.objects.exists()


@pytest.mark.parametrize("name", ["unreadable_envelopes", "ready"])
def test_a_program_cannot_include_other_groups(source, api, name):
    create_letter(source)
    assert api(include=[name]).status_code == 422


@pytest.mark.long("dead_letters")
def test_an_edit_that_gives_a_tombstone_a_body_is_sent(source, stream, api, ops_on_call):
    letter = create_letter(source, "tombstones")
    headers = [(header.name, header.value) for header in edits.start(letter, by=ops_on_call).headers]
    edits.edit(letter, body='{"total": 5}', headers=headers, reason="Typed", by=ops_on_call)
    create_letter(source, "tombstones")
    plan, messages = send_by_api(api, stream)
    assert ([message["body"] for message in messages], plan["left_out"]) == (['{"total": 5}'], 1)


def test_an_override_reason_adds_to_the_included_groups(source, stream, api):
    sent = [create_letter(source, "suspected_envelopes"), *(create_letter(source, error=name) for name in ERRORS)]
    create_letter(source, "invalid")
    _, messages = send_by_api(api, stream, include=["suspected_envelopes"], override_reason="The rule is wrong")
    assert [message["message-id"] for message in messages] == [letter.wire_id for letter in sent]


@pytest.mark.parametrize("override_reason", ["", "The rule is wrong"])
def test_a_draft_from_before_included_groups_sends_what_it_planned(source, stream, api, override_reason):
    sent = [create_letter(source, content) for content in ("", "invalid", "tombstones", "suspected_envelopes")]
    ruled_out = create_letter(source, error="do_not_retry")
    drafted = api().json()
    add_column, keep_settings = import_module("registry.migrations.0178_included_groups").Migration.operations
    RedriveJob.objects.update(
        included=add_column.database_operations[0].field.db_default, override_reason=override_reason
    )
    with connection.cursor() as cursor:
        cursor.execute(keep_settings.sql)
    api(f"/api/v1/redrives/{drafted['id']}", act="start")
    redriving.drive(RedriveJob.objects.get())
    assert stream.read_ids() == [letter.wire_id for letter in [*sent, ruled_out][: 5 if override_reason else 4]]
