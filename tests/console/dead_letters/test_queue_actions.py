"""What reaches a real stream judges the dialog, second failures and possible duplicates."""

import json
from datetime import timedelta
from importlib import import_module

import msgpack
import pytest
from django.db import connection
from django.urls import reverse
from django.utils import timezone

from registry.dead_letters import actions, destinations, edits, retention
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.collection import message_store
from registry.dead_letters.content import contents
from registry.dead_letters.redrives import jobs, results
from registry.models import Payload, PayloadEdit, RedriveJob
from registry.support.errors import Conflict, NotAllowed
from tests import letters
from tests.console.browsing import text
from tests.console.dead_letters.queues import queue as queue
from tests.console.dead_letters.queues import read_count, select
from tests.registry.dead_letters.brokers.on_call import read_preview
from tests.registry.dead_letters.redrives import redriving

ORDER = {"orderNo": "SO-1", "email": "pat@example.com"}


def open_letter(queue, letter):
    return queue.browser.get(reverse("letter", args=[letter.pk]))


def edit_body(queue, letter, body):
    headers = [(header.name, header.value) for header in edits.start(letter, by=queue.person).headers]
    edits.edit(letter, body=body, headers=headers, reason="Wrong number", by=queue.person)


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("field", ["", "payload", "*"])
def test_watermill_gets_the_previewed_edit_in_its_own_fields(queue, field):
    queue.configure(place_kind=field)
    queue.browser.post(reverse("source-destinations", args=[queue.key]), {"topic": queue.topic})
    entry = queue.build_watermill_entry(ORDER, trace="t-1")
    letter = queue.fail(entry)
    assert (letter.wire_id, letter.message) == (entry["_watermill_message_uuid"], "no warehouse")
    stored = contents.get_stored_content(letter, by=queue.person)
    assert json.loads(stored.body).keys() == (ORDER if field == "payload" else entry).keys()
    edit_body(queue, letter, entry["payload"].replace("SO-1", "SO-2"))
    dialog = queue.open_dialog()
    assert "empty messages" not in text(dialog) and "other fields" not in text(dialog)
    [sent] = queue.send(dialog)
    assert sent[b"payload"] == read_preview(dialog) == entry["payload"].replace("SO-1", "SO-2").encode()
    assert msgpack.unpackb(sent[b"metadata"]) == {"trace": "t-1"}
    assert sent[b"_watermill_message_uuid"].decode() == letter.wire_id


@pytest.mark.slow
@pytest.mark.parametrize(
    ("field", "mask", "secret"),
    [
        *(("", mask, "pat@") for mask in ("email", "payload", "payload.email")),
        *(("", mask, "u-4711") for mask in ("user", "metadata", "metadata.user")),
        ("payload", "metadata", "u-4711"),
    ],
)
def test_masks_hold_inside_an_entry_of_watermill(queue, field, mask, secret):
    queue.configure(place_kind=field, masked=[mask])
    queue.allow(field)
    letter = queue.fail(*[queue.build_watermill_entry(ORDER, "u-4711 can't mail pat@example.com", user="u-4711")] * 2)
    for page in (queue.open(), open_letter(queue, letter), queue.open_dialog()):
        assert page.status_code == 200 and secret not in page.content.decode()
    assert secret not in f"{list(queue.source.letters.values())} {contents.get_stored_content(letter, by=queue.person)}"
    assert read_count(queue.open(search=secret)) == 0


def test_a_destinations_field_is_repaired_on_its_page(queue):
    queue.configure(place_kind="payload")
    queue.allow()
    url = reverse("source-destinations", args=[queue.key])
    page = queue.browser.get(url)
    assert "may get empty messages" in text(page)
    [form] = select(page, "form:has(button[name=repair])")
    page = queue.browser.post(form["action"], {"repair": queue.topic}, follow=True)
    assert page.redirect_chain == [(url, 302)]
    assert "may get empty messages" not in text(page)


@pytest.mark.slow
def test_an_empty_delivery_is_announced_repaired_and_discarded_whole(queue, mallory):
    queue.configure(place_kind="payload")
    queue.allow()
    entry = queue.build_watermill_entry(ORDER)
    first = queue.fail(entry)
    actions.add_note(first, text="Ask finance", by=queue.person)
    actions.assign(queue.source, [first.pk], to=queue.person, by=queue.person)
    dialog = queue.open_dialog()
    assert "may get empty messages" in text(dialog) and "in a field named body" in text(dialog)
    queue.press(dialog, "retry", act="send")
    assert "still uses this destination" in text(queue.press(dialog, "retry", repair=queue.topic))
    assert "no such stream" in text(queue.press(dialog, "retry", repair="other"))
    assert b"payload" not in queue.work()[0]

    second = queue.fail(entry | {"payload": ""})
    [row] = select(queue.open(state="all"), ".queue-rows tbody tr")
    assert f"Note: Ask finance. Assigned: {queue.person.name}." in " ".join(row.get_text().split())
    assert "Failed twice." in row.get_text()
    assert retention.expire(queue.source, timezone.now() + timedelta(days=99), 10) == 0
    page = open_letter(queue, second)
    assert "Ask finance" in text(page) and "Redrive as it first failed" in text(page)
    with pytest.raises(NotAllowed):
        edits.restore_first(second, by=mallory)
    with pytest.raises(NotAllowed):
        destinations.use_source_field(queue.source, queue.topic, by=mallory)
    dialog = queue.press(queue.press(page, act="restore_first"), "retry", repair=queue.topic)
    assert "empty messages" not in text(dialog)
    assert queue.send(dialog)[0][b"payload"] == read_preview(dialog) == entry["payload"].encode()
    with pytest.raises(Conflict):
        edits.restore_first(second, by=queue.person)

    third = queue.fail(entry)
    assert read_count(queue.open(search="SO-1", state="all")) == 1
    page = queue.discard(search="SO-1", state="all", letters=third.pk)
    assert page.redirect_chain[-1][0] == f"{queue.url}?search=SO-1&state=all"
    assert (read_count(page), Payload.objects.count(), PayloadEdit.objects.count()) == (0, 0, 0)


@pytest.mark.long("dead_letters")
def test_the_button_sends_what_was_shown(queue):
    queue.allow()
    aside, shown = queue.fail({"body": "aside"}), queue.fail({"body": "shown"})
    actions.archive(queue.source, [aside.pk], reason="Later", by=queue.person)
    dialog = queue.open_dialog()
    queue.fail({"body": "new"})
    actions.reopen(queue.source, [aside.pk], reason="Now", by=queue.person)
    edit_body(queue, shown, "edited")
    dialog = queue.press(dialog, "retry", act="send")
    assert "was just edited" in text(dialog)
    assert [entry[b"body"] for entry in queue.send(dialog)] == [read_preview(dialog)] == [b"edited"]


@pytest.mark.slow
def test_a_paused_redrive_sends_the_rest(queue, monkeypatch):
    monkeypatch.setattr("registry.dead_letters.redrives.route.FEW", 0)
    queue.allow()
    queue.fail(*({"body": str(number)} for number in range(15)))
    queue.fail(*queue.send(queue.open_dialog()))
    assert queue.work() == []
    job = RedriveJob.objects.get()
    page = queue.browser.get(reverse("redrive", args=[job.pk]))
    assert "The first one failed again" in text(page) and "Send the rest, even if some fail" in text(page)
    RedriveJob.objects.update(needs_second=True)
    with pytest.raises(NotAllowed, match="second person"):
        jobs.send_rest(job, by=queue.person)
    RedriveJob.objects.update(needs_second=False)
    queue.press(page, "answer", act="send_rest")
    queue.fail(*queue.work())
    assert (RedriveJob.objects.get().state, jobs.get_progress(job).came_back) == ("finished", 15)
    assert read_count(queue.open()) == 15


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize(("own_id", "state"), [({}, "uncertain"), ({"message-id": "m-1"}, "presumed_resolved")])
def test_an_unknown_arrival_casts_doubt_on_a_message_without_an_id(queue, own_id, state):
    queue.allow()
    letter = queue.fail({"body": '{"order": 1, "stamp": 1}'} | own_id)
    queue.send(queue.open_dialog())
    queue.fail({"body": '{"order": 1, "stamp": 2}'})
    redriving.mark_read()
    queue.configure(read_through_at=redriving.get_future_time())
    results.decide_results(at=redriving.get_future_time())
    letter.refresh_from_db()
    assert letter.state == state


@pytest.mark.slow
def test_a_possible_duplicate_is_compared_and_never_sent_in_passing(queue, mallory):
    queue.allow()
    queue.configure(mode="consume", open_since=timezone.now())
    [twin] = letters.collect(queue.source, BrokerMessage("", b"order", mark="m"))
    copy, second = letters.collect(queue.source, *[BrokerMessage("", b"order", mark="m", is_redelivered=True)] * 2)
    assert f"1 waiting in {queue.source.place}. 2 possible duplicates" in text(queue.browser.get("/"))
    assert read_count(queue.open()) == 1 and "2 are possible duplicates" in text(queue.open_dialog())
    assert "has not been sent" in text(open_letter(queue, copy))

    letters.create_redrive_attempt(twin, by=queue.person)
    assert text(queue.open(state="duplicate")).count("was already sent") == 2
    assert "Discard" not in text(open_letter(queue, copy))
    assert queue.discard(state="duplicate").status_code == 409
    actions.mark_done(queue.source, [twin.pk], reason="In the log", by=queue.person)
    assert "Discard the duplicate" in text(open_letter(queue, copy))
    queue.discard(letters=copy.pk)
    assert set(Payload.objects.values_list("letter", flat=True)) == {twin.pk, second.pk}

    actions.archive(queue.source, [second.pk], reason="Later", by=queue.person)
    for act in ("reopen", "retry", "accept_duplicate"):
        assert queue.press(open_letter(queue, second), "second", act=act, why="Now").status_code == 409
    with pytest.raises(NotAllowed):
        actions.accept_duplicate(second, is_confirmed=True, by=mallory)
    dialog = queue.press(open_letter(queue, second), "second", act="accept_duplicate", is_confirmed="on")
    assert "Redrive 1 message" in text(dialog)


def test_discarding_the_copy_of_a_second_failure_spares_the_first(queue):
    first = letters.create_letter(queue.source, state="returned")
    twin = letters.create_letter(queue.source, parent=first, root=first, redrive_count=1)
    letters.create_letter(queue.source, parent=first, root=first, redrive_count=1, state="parked", twin_id=twin.pk)
    queue.discard(state="duplicate")
    assert set(Payload.objects.values_list("letter", flat=True)) == {first.pk, twin.pk}


def test_the_upgrade_links_twins_and_keeps_assignees(queue):
    migration = import_module("registry.migrations.0131_queue_page")
    first = letters.create_letter(queue.source, state="returned", mark="m", assignee=queue.person)
    letters.create_letter(queue.source, state="parked", mark="m", why=message_store.POSSIBLE_REPEAT)
    letters.create_letter(queue.source, state="parked", parent=first, root=first, redrive_count=3)
    with connection.cursor() as cursor:
        cursor.execute(migration.LINK_TWINS)
        cursor.execute(migration.KEEP_ASSIGNEES)
    held = queue.source.letters.of_state("parked").order_by("pk")
    assert list(held.values_list("twin_id", "assignee")) == [(first.pk, None), (None, queue.person.pk)]
