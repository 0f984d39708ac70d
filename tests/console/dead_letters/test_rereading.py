"""A new destination or mapping only leaves a mark. The worker rereads the messages, and a redrive waits for that."""

from contextlib import suppress

import pytest
from django.db import connection
from django.test.utils import CaptureQueriesContext
from django.urls import reverse

from registry.dead_letters import destinations, sources
from registry.dead_letters.collection import refreshing, rereading
from registry.dead_letters.redrives import destination_plans, gathering, jobs
from registry.dead_letters.redrives.selector import Selector
from registry.models import DeadLetterSource, RedriveJob
from registry.support.errors import Conflict
from tests import background
from tests.console.browsing import sign_in
from tests.console.dead_letters.dialog_steps import add_letters, open_dialog, send
from tests.console.dead_letters.dialog_steps import lead as lead
from tests.console.dead_letters.team_source import RETRY, TOPIC
from tests.console.dead_letters.team_source import broker as broker
from tests.console.dead_letters.team_source import source as source
from tests.console.dead_letters.team_source import valkey as valkey
from tests.on_call import ops_on_call as ops_on_call

HEADERS = {"kafka_dlt-original-topic": TOPIC, "acme-trouble": "Mailbox full"}
IN_TOPIC = 15
"""Three of them come with the source."""


@pytest.fixture(autouse=True)
def many_letters(source, valkey, monkeypatch):
    monkeypatch.setattr(refreshing, "FEW", 2)
    monkeypatch.setattr(refreshing, "BATCH", 4)
    monkeypatch.setattr(rereading, "CHUNK", 5)
    add_letters(valkey, source, 12, **HEADERS)


def set_destination(source, lead, topic=TOPIC):
    return destinations.add(source, topic=topic, topic_kind="body", origin=TOPIC, by=lead)


def is_being_reread():
    return DeadLetterSource.objects.get().is_being_reread


def draft(lead, **options):
    source = DeadLetterSource.objects.get()
    return jobs.create_draft(source, Selector(), reason="Fixed", idempotency_key="one", by=lead, **options)


def is_waiting_page(page):
    return 'id="rereading"' in page.text


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize(
    "change",
    [set_destination, lambda source, lead: sources.change_conventions(source, stack_header="acme-trouble", by=lead)],
)
def test_a_change_writes_no_message(source, lead, change):
    with CaptureQueriesContext(connection) as queries:
        change(source, lead)
    assert not [query for query in queries if query["sql"].startswith('UPDATE "registry_deadletter" ')]
    assert is_being_reread()
    assert refreshing.refresh_all() == source.letters.count()
    assert not is_being_reread()


@pytest.mark.long("dead_letters")
def test_the_worker_goes_on_after_it_was_killed(source, lead, monkeypatch):
    sources.change_conventions(source, error_message_header="acme-trouble", by=lead)
    update_groups = refreshing._update_groups
    calls: list[tuple[object, ...]] = []

    def die_in_every_second_batch(*arguments):
        update_groups(*arguments)
        calls.append(arguments)
        if len(calls) % 2 == 0:
            raise SystemExit

    monkeypatch.setattr(refreshing, "_update_groups", die_in_every_second_batch)
    while is_being_reread():
        assert len(calls) < 30
        with suppress(SystemExit):
            refreshing.refresh_all()
    assert len(calls) > 4
    assert source.groups.get(message="Mailbox full").letters == 12
    assert source.letters.filter(message="Mailbox full", group__message="Mailbox full").count() == 12


@pytest.mark.long("dead_letters")
def test_a_second_change_reaches_what_was_reread_already(source, valkey, lead):
    first = set_destination(source, lead)
    rereading.mark_next(source.pk)
    assert refreshing.refresh_batch(source.pk, source.letters.all())
    destinations.remove(first, by=lead)
    set_destination(source, lead, RETRY)
    add_letters(valkey, source, 1, **HEADERS)
    assert refreshing.refresh_all() == source.letters.count() - 1
    assert source.letters.filter(destination=RETRY, origin_conflict="").count() == IN_TOPIC + 1


@pytest.mark.long("dead_letters")
def test_the_dialog_waits_and_then_opens(source, lead):
    set_destination(source, lead)
    page = open_dialog(lead, source)
    assert is_waiting_page(page) and page.context["stale_count"] == source.letters.count() - 2
    url, polling = page.wsgi_request.get_full_path(), {"HX-Request": "true", "HX-Trigger": "rereading"}
    assert is_waiting_page(sign_in(lead).get(url, headers=polling))
    refreshing.refresh_all()
    assert sign_in(lead).get(url, headers=polling)["HX-Redirect"] == url
    assert open_dialog(lead, source).context["sending"] == IN_TOPIC


@pytest.mark.long("dead_letters")
def test_the_dialog_of_a_cause_waits_until_all_are_regrouped(source, lead):
    group_id = source.letters.get(origin="refunds").group_id
    sources.change_conventions(source, error_message_header="acme-trouble", by=lead)
    assert is_waiting_page(open_dialog(lead, source, group=group_id))
    refreshing.refresh_all()
    assert open_dialog(lead, source, group=group_id).context["plan"].total == 1


@pytest.mark.long("dead_letters")
def test_a_dialog_that_was_open_before_the_change_sends_nothing(source, lead):
    first = set_destination(source, lead)
    refreshing.refresh_all()
    dialog = open_dialog(lead, source)
    destinations.remove(first, by=lead)
    answer = send(lead, dialog)
    assert (answer.status_code, is_waiting_page(answer)) == (409, True)
    assert not RedriveJob.objects.exists()


@pytest.mark.long("dead_letters")
def test_accepting_a_proposal_starts_at_once(source, valkey, lead):
    before = valkey.xlen(TOPIC)
    assert send(lead, open_dialog(lead, source)).status_code == 302
    assert source.letters.exclude(origin_conflict="").count() > 10, "The request left them to the worker."
    assert background.drive_redrives() == valkey.xlen(TOPIC) - before == IN_TOPIC


def test_a_program_redrives_right_after_it_has_set_a_destination(source, valkey, lead):
    before = valkey.xlen(RETRY)
    set_destination(source, lead, RETRY)
    assert draft(lead, starts=True).plan["sending"] == IN_TOPIC
    assert background.drive_redrives() == valkey.xlen(RETRY) - before == IN_TOPIC


def test_a_program_is_refused_while_too_many_are_stale(source, lead, monkeypatch):
    monkeypatch.setattr(destination_plans, "MAX_REFRESHED_BATCHES", 1)
    set_destination(source, lead)
    with pytest.raises(Conflict, match="still being checked"):
        draft(lead)


@pytest.mark.long("dead_letters")
def test_a_change_between_the_steps_of_a_redrive_is_respected(source, lead, monkeypatch):
    set_destination(source, lead)
    job = draft(lead, starts=True)
    gather_chunk = gathering._gather_chunk

    def change_first(*arguments):
        if not source.destinations.filter(origin="refunds").exists():
            destinations.add(source, topic=TOPIC, topic_kind="body", origin="refunds", by=lead)
        return gather_chunk(*arguments)

    monkeypatch.setattr(gathering, "_gather_chunk", change_first)
    assert background.drive_redrives() + background.drive_redrives() == IN_TOPIC + 1
    assert not job.items.filter(state="skipped").exists()


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("name", ["source-destinations", "source-conventions"])
def test_the_settings_say_that_messages_are_being_reread(source, lead, name):
    url = reverse(name, args=[source.pk])
    browser = sign_in(lead)
    set_destination(source, lead)
    assert "being reread" in browser.get(url).text
    refreshing.refresh_all()
    assert "being reread" not in browser.get(url).text
