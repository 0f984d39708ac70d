"""Select, Retry, done: the dialog, the rule for a second person, and the five states."""

from datetime import timedelta

import pytest
from django.db.models import F
from django.urls import reverse
from django.utils import timezone

from registry.catalog import entries
from registry.dead_letters import actions, destinations, second_person
from registry.dead_letters.brokers.rabbitmq_management import is_match
from registry.dead_letters.redrives import consumption, jobs, sending
from registry.dead_letters.redrives.route import load_route
from registry.models import Broker, DeadLetterSource, Environment, Event, Organisation, RedriveJob
from tests import background
from tests.console.browsing import form, sign_in, text
from tests.console.dead_letters.dialog_steps import add_letters, open_dialog, send
from tests.console.dead_letters.dialog_steps import lead as lead
from tests.console.dead_letters.team_source import RETRY, TOPIC
from tests.console.dead_letters.team_source import broker as broker
from tests.console.dead_letters.team_source import source as source
from tests.console.dead_letters.team_source import valkey as valkey
from tests.letters import park
from tests.on_call import ops_on_call as ops_on_call
from tests.registry.dead_letters.redrives import redriving

pytestmark = pytest.mark.quick


@pytest.mark.long("dead_letters")
def test_the_retry_topic_of_the_consumer_that_failed_is_proposed(source, valkey, lead):
    valkey.delete(RETRY)
    valkey.xgroup_create(RETRY, "billing", mkstream=True)
    dialog = open_dialog(lead, source)
    assert "Only billing reads it" in text(dialog)
    assert f"{source.place} → 2 to {RETRY}, 1 to {TOPIC}" in text(dialog)
    assert "Only the consumer that failed gets them" in text(dialog)
    send(lead, dialog)
    background.drive_redrives()
    assert (valkey.xlen(RETRY), valkey.xlen(TOPIC)) == (2, 1)


@pytest.mark.long("dead_letters")
def test_a_lead_accepts_the_proposal_and_the_messages_go_at_once(source, valkey, lead):
    dialog = open_dialog(lead, source)
    billing = "billing gets 1 message again;"
    assert f"3 to {TOPIC}" in text(dialog) and f"{billing} payment-workers gets 3 messages again" in text(dialog)
    assert "1 message may not reach" in text(dialog)
    assert "There is no stream refunds" in text(dialog) and "Sent at once" in text(dialog)
    assert b'value="send"' in dialog.content and "can't be redriven yet" not in text(dialog)
    assert not source.destinations.exists()
    assert send(lead, dialog).status_code == send(lead, dialog).status_code == 302
    assert background.drive_redrives() == valkey.xlen(TOPIC) == 3
    assert RedriveJob.objects.get().state == "finished"
    assert redriving.list_states(source) == ["published"] * 3 + ["open"]
    assert [rule.topic for rule in source.destinations.all()] == [TOPIC], "The missing stream isn't accepted."


def test_someone_who_may_not_set_destinations_cannot_accept_one(source, valkey, ops_on_call):
    dialog = open_dialog(ops_on_call, source)
    assert "Only a lead or an administrator can allow it" in text(dialog)
    assert f"Ask an administrator or a lead of {source.owner.name} to set a destination" in text(dialog)
    assert b'value="send"' not in dialog.content
    assert "Choose where" in text(send(ops_on_call, dialog, **{f"to:origin:{TOPIC}": TOPIC}))
    assert not source.destinations.exists() and not RedriveJob.objects.exists()


@pytest.mark.long("dead_letters")
def test_a_form_cannot_name_a_place_that_was_not_offered(source, lead):
    send(lead, open_dialog(lead, source), **{f"to:origin:{TOPIC}": RETRY})
    assert not source.destinations.exists() and not RedriveJob.objects.exists()


@pytest.mark.long("dead_letters")
def test_several_destinations_are_one_redrive_that_waits_for_each_failed_consumer(source, valkey, lead):
    destinations.add(source, topic=TOPIC, by=lead)
    destinations.add(source, topic=RETRY, origin=TOPIC, consumer="billing", by=lead)
    valkey.xgroup_create(TOPIC, "connect-mail")
    send(lead, open_dialog(lead, source, origin=TOPIC))
    assert (background.drive_redrives(), valkey.xlen(RETRY), valkey.xlen(TOPIC)) == (3, 2, 1)
    job = RedriveJob.objects.get()
    assert f"{RETRY}, {TOPIC} 3 sent" in text(sign_in(lead).get(reverse("redrive", args=[job.pk])))
    valkey.xreadgroup("billing", "one", {RETRY: ">"}, noack=True)
    assert consumption.record_reading(job) and consumption.select_unread().count() == 1
    valkey.xreadgroup("connect-mail", "one", {TOPIC: ">"}, noack=True)
    assert consumption.record_reading(job) is None, "The topic's other groups never read."


@pytest.mark.long("dead_letters")
def test_messages_of_unknown_origin_go_only_where_a_person_sends_them(source, valkey, lead):
    destinations.add(source, topic=RETRY, by=lead)
    add_letters(valkey, source, 2)
    keys = ",".join(str(letter.pk) for letter in source.letters.filter(origin=""))
    dialog = open_dialog(lead, source, letters=keys)
    assert "2 messages don't say where they failed" in text(dialog)
    assert form(dialog, "retry")["to:none"] == RETRY, "It is the only destination."
    dialog = send(lead, dialog, **{"to:none": ""})
    assert "Choose where the messages go" in text(dialog)
    chosen = send(lead, dialog, **{"to:none": RETRY})
    assert "audit and billing get 2 messages again" in text(chosen) and not RedriveJob.objects.exists()
    assert send(lead, chosen).status_code == 302
    assert background.drive_redrives() == valkey.xlen(RETRY) == 2


def test_a_broker_that_does_not_answer_changes_nothing(source, lead):
    dialog = open_dialog(lead, source)
    Broker.objects.update(url="redis://127.0.0.1:1")
    assert "is not responding" in text(send(lead, dialog))
    assert redriving.list_states(source) == ["open"] * 4
    assert not source.destinations.exists() and not RedriveJob.objects.exists()


@pytest.mark.long("dead_letters")
def test_a_rate_that_is_no_number_sends_nothing(source, lead):
    assert "Write 1 to 60,000" in text(send(lead, open_dialog(lead, source), rate_per_minute="fast"))
    assert not RedriveJob.objects.exists()


@pytest.mark.long("dead_letters")
def test_many_messages_go_in_waves_that_wait_only_briefly(source, valkey, lead):
    add_letters(valkey, source, 60, **{"kafka_dlt-original-topic": TOPIC})
    send(lead, open_dialog(lead, source, origin=TOPIC), rate_per_minute="60000")
    job = RedriveJob.objects.get()
    assert (sending.advance(job.pk), sending.advance(job.pk)) == (1, 0)
    job.items.update(read_at=F("settled_at") - timedelta(seconds=11))
    DeadLetterSource.objects.update(read_through_at=timezone.now())
    assert (sending.advance(job.pk), sending.advance(job.pk)) == (0, 10)


@pytest.mark.long("dead_letters")
def test_under_the_earlier_rule_one_approval_covers_destination_and_redrive(source, valkey, lead, zoe):
    Environment.objects.update(second_person="by_design")
    dialog = open_dialog(lead, source, origin=TOPIC)
    assert "Ask for approval" in text(dialog) and send(lead, dialog).status_code == 400
    send(lead, open_dialog(lead, source, origin=TOPIC), reason="Rates are back")
    assert background.drive_redrives() == 0
    jobs.approve(RedriveJob.objects.get(), by=zoe)
    assert background.drive_redrives() == 3
    assert source.destinations.get().confirmed_by == zoe
    assert Event.objects.filter(kind="source.destination_confirmed").count() == 1


@pytest.mark.parametrize(
    ("rule", "mode", "count", "edited", "asks"),
    [
        ("never", "one_approver", 5_000, 1, False),
        ("many", "one_approver", 20, 0, False),
        ("many", "one_approver", 21, 0, True),
        ("many", "one_approver", 1, 1, True),
        ("many", "alone", 5_000, 1, False),
        ("always", "alone", 1, 0, True),
        ("by_design", "alone", 21, 0, True),
    ],
)
def test_the_environment_says_when_a_second_person_is_asked(source, paul, rule, mode, count, edited, asks):
    Organisation.objects.create(pk=1, review_mode=mode)
    Environment.objects.update(second_person=rule, second_person_above=20)
    source = DeadLetterSource.objects.get()
    assert bool(second_person.explain_for_redrive([load_route(source)], count, edited, by=paul)) == asks
    assert bool(second_person.explain_for_discard(source, count, by=paul)) == (asks and not edited)


def test_new_environments_get_the_rule_of_their_installation(catalog, ada):
    Organisation.objects.create(pk=1)

    def save(slug, **fields):
        return entries.save_environment(slug=slug, name=slug, **fields, by=ada).second_person

    assert save("upgraded") == "by_design"
    Environment.objects.update(second_person="always")
    assert [save("qa"), save("live", is_production=True), save("upgraded")] == ["never", "many", "always"]


@pytest.mark.long("dead_letters")
def test_people_see_seven_states(source, valkey, lead):
    first, second, third, _ = source.letters.order_by("pk")
    park(first, by=lead)
    actions.archive(source, [second.pk], reason="Later", by=lead)
    send(lead, open_dialog(lead, source, letters=third.pk))
    background.drive_redrives()
    browser, url = sign_in(lead), reverse("source", args=[source.pk])
    assert "Open Result unknown Possible duplicate Redriving Set aside Done Discarded" in text(browser.get(url))
    states = ("open", "retrying", "set_aside", "done", "archived")
    assert [len(browser.get(url, {"state": state}).context["page"].rows) for state in states] == [1, 1, 2, 0, 1]


@pytest.mark.parametrize(
    ("kind", "pattern", "key", "matches"),
    [
        ("topic", "order.*", "order.created", True),
        ("topic", "order.*", "order.eu.created", False),
        ("topic", "refund.*", "order.created", False),
        ("topic", "order.#", "order", True),
        ("topic", "#.created.#", "order.eu.created", True),
        ("topic", "a.#", "b.c", False),
        ("topic", "#", "", True),
        ("topic", "*", "", False),
        ("direct", "order.*", "order.created", False),
        ("fanout", "other", "order.created", True),
    ],
)
def test_bindings_match_as_in_rabbitmq(kind, pattern, key, matches):
    assert is_match(kind, pattern, key) == matches


@pytest.mark.long("dead_letters")
def test_going_back_after_a_retry_only_says_that_nothing_is_open(source, valkey, lead):
    send(lead, open_dialog(lead, source))
    background.drive_redrives()
    page_text = text(open_dialog(lead, source, group=RedriveJob.objects.get().items.all()[0].letter.group_id))
    assert "None of these messages is open." in page_text and "no destination" not in page_text
