"""A team's source: picked from a broker's list, redriven to destinations, and moved to a design later."""

import pytest
from django.urls import reverse
from django.utils import timezone

from api.monitoring.gauges import ContentCollector
from registry.configuration.dead_letters import DeadLetterSources, SourceSettingsEntry
from registry.configuration.validation import parse_entry
from registry.dead_letters import actions, destinations, sources
from registry.dead_letters.collection import collecting, first_look
from registry.dead_letters.redrives import consumption, jobs, sending
from registry.dead_letters.redrives.destination_plans import OtherDestination, plan_destination
from registry.dead_letters.redrives.selector import Selector
from registry.models import AccessPolicy, DeadLetterSource, Environment, Event, Revision
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import background
from tests.console.browsing import form, sign_in, text
from tests.console.dead_letters.team_source import (
    DEAD,
    RETRY,
    TOPIC,
)
from tests.console.dead_letters.team_source import (
    broker as broker,
)
from tests.console.dead_letters.team_source import (
    source as source,
)
from tests.console.dead_letters.team_source import (
    valkey as valkey,
)
from tests.on_call import ops_on_call as ops_on_call
from tests.registry.dead_letters.redrives import redriving

pytestmark = pytest.mark.slow


@pytest.fixture
def design_document():
    return redriving.build_document(TOPIC)


def plan_all(source, by, **options):
    return plan_destination(DeadLetterSource.objects.get(pk=source.pk), Selector(), by=by, **options)


def test_a_lead_picks_a_queue_and_sees_its_messages(broker, paul, cora, mallory, django_assert_max_num_queries):
    client, url = sign_in(paul), reverse("broker-queues", args=[broker.pk])
    with django_assert_max_num_queries(20):
        assert f"{DEAD} Likely dead letters {TOPIC} {RETRY}" in text(client.get(url, {"q": TOPIC}))
    for wrong, problem in (
        ({"place": "missing"}, "There is no stream missing"),
        ({"place": ""}, "Is missing"),
        ({"place": DEAD, "team": "checkout"}, "Select a valid choice"),
    ):
        assert problem in text(client.post(url, {"team": "payments"} | wrong))
    assert not DeadLetterSource.objects.exists() and not Event.objects.filter(kind="source.defined").exists()
    assert "4 messages" in text(
        client.post(url, {"listed": f":{DEAD}", "team": "payments", "masked": "phone, email"}, follow=True)
    )
    letter = DeadLetterSource.objects.get().letters.earliest("pk")
    page = text(client.get(reverse("letter", args=[letter.pk])))
    assert '"order" : 0' in page and "pat@" not in page
    assert "already" in text(sign_in(cora).post(url, {"place": DEAD, "team": "checkout"}))
    assert sign_in(mallory).get(url).status_code == 403


@pytest.mark.long("dead_letters")
def test_pages_metrics_and_events_work_without_an_integration(source, paul, ops_on_call):
    background.count_depths()
    letter, client = source.letters.earliest("pk"), sign_in(ops_on_call)
    actions.archive(source, [source.letters.latest("pk").pk], reason="Later", by=ops_on_call)
    urls = [reverse(name, args=[source.pk]) for name in ("source", "redrive-new")]
    urls += ["/", reverse("dead-letters"), reverse("connections"), reverse("cause", args=[source.pk, letter.group_id])]
    assert [url for url in urls if source.team.name not in text(client.get(url))] == []
    url = reverse("source-settings", args=[source.pk])
    assert (
        sign_in(paul)
        .post(url, form(sign_in(paul).get(url), "settings") | {"masked": "email", "is_active": "on"})
        .status_code
        == 302
    )
    assert Event.objects.get(kind="letter.archived").subject == f"team/payments/production/source/{source.pk}"
    [gauge] = [family for family in ContentCollector().collect() if family.name == "registry_dead_letters_waiting"]
    assert [sample.labels["integration"] for sample in gauge.samples] == ["team/payments"]
    assert collecting.prune(at=redriving.get_future_time(40)) == 1, "only the one that a person has parked"


def test_only_its_team_reads_it_in_strict_mode_or_from_outside(source, paul, cora):
    AccessPolicy.objects.update(is_strict=True)
    url = reverse("source", args=[source.pk])
    assert ["table" in sign_in(person).get(url).context for person in (paul, cora)] == [True, False]
    for person in (paul, cora):
        person.is_external = True
        person.save()
    url = reverse("source", args=[source.pk])
    assert [sign_in(person).get(url).status_code for person in (paul, cora)] == [200, 404]


def test_a_lead_sets_a_destination(source, paul, cora, ops_on_call, django_assert_max_num_queries):
    url, fields = reverse("source-destinations", args=[source.pk]), {"topic": TOPIC}
    client = sign_in(paul)
    with django_assert_max_num_queries(15):
        assert "None yet" in text(client.get(url))
    assert "no destination yet" in plan_all(source, ops_on_call).refusals[0]
    assert "not an allowed destination" in plan_all(source, ops_on_call, destination=TOPIC).refusals[0]
    assert sign_in(cora).post(url, fields).status_code == 403
    assert "dead-letter queue itself" in text(sign_in(paul).post(url, {"topic": DEAD}))
    assert "Its first redrive needs a second person" in text(sign_in(paul).post(url, fields, follow=True))
    assert "has a destination already" in text(sign_in(paul).post(url, fields)).lower()
    plan = plan_all(source, ops_on_call)
    assert (plan.refusals, plan.sending, plan.from_elsewhere, plan.audience.asked_at) == ((), 3, 1, None)
    audience = plan_all(source, ops_on_call, asks_broker=True).audience
    assert {reader.name: reader.letters for reader in audience.others} == {"billing": 1, "payment-workers": 3}


def allow_both(source, lead):
    for fields in ({"topic": TOPIC}, {"topic": RETRY, "origin": TOPIC, "consumer": "billing"}):
        destinations.add(source, **fields, by=lead)
    return DeadLetterSource.objects.get(pk=source.pk)


@pytest.mark.long("dead_letters")
def test_a_redrive_sends_only_the_messages_of_its_destination(source, valkey, paul, ops_on_call, zoe):
    source = allow_both(source, paul)
    assert plan_all(source, ops_on_call).other_destinations == (OtherDestination(TOPIC, 1),)
    job = redriving.drive(redriving.start_redrive(source, by=ops_on_call))
    assert "Redrive 2 messages of" in text(sign_in(zoe).get("/"))
    assert f"{RETRY} 0 sent" in text(sign_in(zoe).get(reverse("redrive", args=[job.pk])))
    jobs.approve(job, by=zoe)
    for _ in range(3):
        redriving.drive(job)
        valkey.xreadgroup("billing", "one", {RETRY: ">"}, noack=True)
    assert (valkey.xlen(RETRY), valkey.xlen(TOPIC)) == (2, 0)
    assert redriving.list_states(source)[2:] == ["open", "open"]


def test_a_redrive_pauses_when_its_destination_is_removed(source, valkey, paul, ops_on_call, zoe):
    job = redriving.drive(redriving.start_redrive(allow_both(source, paul), by=ops_on_call))
    destinations.remove(source.destinations.get(topic=RETRY), by=paul)
    job = redriving.drive(jobs.approve(job, by=zoe))
    assert (job.state, job.paused_because) == ("paused", f"{RETRY} is not an allowed destination of this source.")
    assert (valkey.xlen(RETRY), valkey.xlen(TOPIC)) == (0, 0)


def test_an_architect_starts_a_design_from_what_was_seen(source, ann, paul):
    url = reverse("source-design", args=[source.pk])
    assert sign_in(paul).post(url).status_code == 403
    assert "The draft has the topics" in text(sign_in(ann).post(url, {"origin": ["a\x00", "x" * 999]}, follow=True))
    record = Revision.objects.get(integration__name=TOPIC).record
    assert [(topic.name, topic.consumer_groups, topic.dead_letter) for topic in record.topics] == [
        (TOPIC, ("billing", "mail"), DEAD),
        ("refunds", (), DEAD),
        (DEAD, (), None),
    ]
    assert [event.type for event in record.events] == ["placed"]


@pytest.mark.long("dead_letters")
def test_the_source_moves_to_the_approved_design_with_its_messages(approved, source, broker, paul, cora, ops_on_call):
    with pytest.raises(Invalid, match="already"):
        sources.define(approved, broker, topic=TOPIC, place=DEAD, by=cora)
    moved = sources.define(approved, broker, topic=TOPIC, place=DEAD, masked=["email"], by=paul)
    assert (moved.pk, moved.team, moved.mode, moved.masked) == (source.pk, None, "cursor", ["email"])
    plan = plan_all(source, ops_on_call)
    assert (plan.topic, plan.sending, plan.refusals) == (TOPIC, 3, ())
    assert [reader.name for reader in plan.audience.others] == ["payment-workers"]
    assert destinations.add(moved, topic=TOPIC, origin="refunds", by=paul).is_designed
    assert plan_all(source, ops_on_call).sending == 4


def test_the_configuration_sets_team_and_destinations(broker, paul, cora, ops_on_call):
    resource, destination = DeadLetterSources(), {"origin": TOPIC, "consumer": "billing", "topic": RETRY}
    entry = {"team": "payments", "environment": "production", "broker": "valkey", "place": DEAD}
    fields = parse_entry(SourceSettingsEntry, entry | {"destinations": [destination]})
    with pytest.raises(NotAllowed):
        resource.write(fields, None, by=cora)
    with pytest.raises(Invalid, match="or team is needed"):
        resource.write(fields | {"team": None}, None, by=paul)
    row = resource.write(fields, None, by=paul).row
    assert resource.read(row) == fields
    assert resource.read(row, resource.facts)["unconfirmed_destinations"] == [RETRY]
    row.destinations.update(confirmed_by=ops_on_call, confirmed_at=timezone.now())
    row = resource.write(fields | {"retention_days": 5}, row, by=paul).row
    assert resource.read(row, resource.facts)["unconfirmed_destinations"] == []


def test_a_log_is_not_looked_into(source, paul):
    with pytest.raises(Conflict, match="only look into a queue"):
        first_look.look(source, by=paul)


@pytest.mark.long("dead_letters")
def test_a_redrive_to_a_retry_topic_waits_for_its_readers_and_not_for_those_of_the_origin(
    approved, source, broker, valkey, paul, ops_on_call
):
    source = sources.define(approved, broker, topic=TOPIC, place=DEAD, by=paul)
    failure = {"kafka_dlt-original-topic": TOPIC, "kafka_dlt-original-consumer-group": "payment-workers"}
    valkey.xadd(DEAD, {"body": "{}"} | failure)
    collecting.collect(source.pk)
    destinations.add(source, topic=RETRY, origin=TOPIC, consumer="payment-workers", by=paul)
    Environment.objects.update(second_person="never")
    job = redriving.start_redrive(DeadLetterSource.objects.get(), by=ops_on_call, destination=RETRY)
    sending.advance(job.pk)
    job.refresh_from_db()
    assert valkey.xlen(RETRY) == 1 and consumption.record_reading(job) is not None
    valkey.xreadgroup("billing", "one", {RETRY: ">"}, noack=True)
    assert consumption.record_reading(job) is None
