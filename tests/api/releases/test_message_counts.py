"""Consumers report their messages. The overview and the promises show what they really did."""

from collections import Counter
from datetime import timedelta
from random import Random

import pytest
from django.urls import reverse
from django.utils import timezone

from registry.authoring import integrations
from registry.models import (
    Alert,
    Disruption,
    Environment,
    Event,
    Instance,
    Integration,
    MessageHour,
    Notice,
    ProcessTotal,
    Release,
)
from registry.monitoring.disruptions import announcing
from registry.monitoring.promises import storing
from registry.monitoring.promises.evidence import load_evidence
from registry.monitoring.promises.listing import check_promises
from registry.releases import board, instances
from tests.api.conftest import make_token_client
from tests.api.releases.promises import find_promise
from tests.console.browsing import sign_in, text
from tests.console.document.blocks import parse
from tests.console.marks import read_rows
from tests.console.monitoring.problems.firing import create_alert
from tests.consumed_topic import GROUP, TOPIC, build_consumer_document
from tests.monitoring.alerting.versions import SLUG, approve

OUTCOMES = ("processed", "duplicates", "retried", "dead")
STARTED_AT = timezone.now()
CALLS = {"payments-api": {"calls": 1}}
NAMES = {"topic": TOPIC, "group": GROUP}


@pytest.fixture
def groups():
    return [GROUP]


@pytest.fixture
def release(approved, ann, sign, groups):
    document = build_consumer_document()
    document["topics"][0]["consumer_groups"] = groups
    approve(document, ann, sign)
    return Release.objects.filter(environment__slug="production").in_force().get()


@pytest.fixture
def send(release, issue_service_token):
    clients = {
        system: make_token_client(issue_service_token(system, "production")[1])
        for system in ("order-service", "payment-service")
    }

    def send_report(*messages, system="order-service", features="message-retries", age_s=0):
        body = {
            "instance": "one",
            "sdk": "x",
            "started_at": (STARTED_AT - timedelta(seconds=age_s)).isoformat(),
            "integrations": {SLUG: {"release": release.number, "messages": messages, "counters": CALLS}},
        }
        response = clients[system].post(
            "/api/v1/instances", body, "application/json", headers={"X-Settings-Features": features}
        )
        assert response.status_code == 200
        return response.json()

    return send_report


@pytest.mark.long("releases")
def test_each_message_counts_once_despite_restarts_and_late_repeated_or_empty_reports(send, ann):
    random, reports = Random(1), []
    handled: Counter[str] = Counter()
    for process in range(3):
        totals: Counter[str] = Counter()
        for _ in range(3):
            totals.update(random.choices(OUTCOMES, k=30))
            reports += [(process, [{**NAMES, **totals}])] * 2 + [(process, [])]
        handled += totals
    random.shuffle(reports)
    for process, messages in reports:
        send(*messages, age_s=process)
    cells = parse(sign_in(ann).get(f"/integrations/{SLUG}/").content).select("#messages td")
    assert [cell.text for cell in cells] == [GROUP, *(str(handled[outcome]) for outcome in OUTCOMES)]


@pytest.mark.long("releases")
def test_an_old_unknown_process_counts_from_its_first_report(send):
    for processed in (1_000, 1_002):
        send({**NAMES, "processed": processed}, age_s=200_000)
    assert MessageHour.objects.get().processed == 2


@pytest.mark.long("releases")
def test_an_hour_keeps_the_time_of_its_last_dead_letter(send):
    send({**NAMES, "processed": 1})
    assert MessageHour.objects.get().dead_at is None
    send({**NAMES, "processed": 1, "dead": 1})
    dead_at = MessageHour.objects.latest("hour").reported_at
    send({**NAMES, "processed": 2, "dead": 1})
    assert MessageHour.objects.get(dead=1).dead_at == dead_at


@pytest.mark.long("releases")
def test_names_outside_the_record_get_no_rows_of_their_own(send):
    pairs = [(TOPIC, "a"), (TOPIC, "b"), (TOPIC, "b"), ("other", GROUP), (TOPIC, "x" * 301)]
    answer = send(*({"topic": topic, "group": group, "dead": 1} for topic, group in pairs))
    assert answer["warnings"][0].startswith(f"Some messages of {SLUG} were left out.")
    assert list(MessageHour.objects.values_list("topic", "consumer_group", "dead")) == [(TOPIC, "", 2)]


@pytest.mark.long("releases")
def test_deduplication_only_holds_while_the_signed_group_processes_messages(send, release):
    assert find_promise(release, "deduplication")[0] == "not_set_up"
    send()
    assert find_promise(release, "deduplication") == ("not_known", "No messages are reported")
    assert find_promise(release, "settings") == ("not_known", f"No consumer reports messages of {TOPIC}")
    send({**NAMES, "group": "mistyped", "processed": 5})
    assert find_promise(release, "deduplication") == ("not_known", "Reported under another group's name")
    send({**NAMES, "dead": 1})
    assert find_promise(release, "deduplication")[0] == "not_known"
    send({**NAMES, "processed": 5, "duplicates": 2})
    assert find_promise(release, "deduplication") == ("holds", "2 skipped in 7 messages")
    assert find_promise(release, "settings")[0] == "holds"
    for row in MessageHour.objects.all():
        row.hour -= timedelta(days=1)
        row.save()
    instances.prune()
    assert find_promise(release, "deduplication") == ("not_known", "Nothing processed in the last day")
    instances.prune(at=timezone.now() + timedelta(days=7))
    assert not MessageHour.objects.exists()


@pytest.mark.long("releases")
def test_only_an_older_sdk_of_the_reader_is_said_to_ignore_the_retries(send, release, ann):
    assert send()["accepts_messages"]
    assert "accepts_messages" not in send(system="payment-service", features="")
    assert board.count_ignoring_instances(release.integration, release) == []
    send(features="")
    assert board.count_ignoring_instances(release.integration, release) == [(["the retries of messages"], 1)]
    assert "the retries of messages" in text(sign_in(ann).get(f"/integrations/{SLUG}/live/?environment=production"))
    assert find_promise(release, "settings") == ("fails", "An instance ignores the retries of messages")


@pytest.mark.long("releases")
def test_the_retries_of_an_amqp_contract_do_not_pass_for_those_of_its_messages(send, ann, sign):
    def serve(retry):
        document = build_consumer_document(retry)
        document["contracts"][0]["protocol"] = "amqp"
        approve(document, ann, sign)
        return text(sign_in(ann).get(reverse("connect", args=[SLUG]), {"kind": "rabbitmq"}))

    send(NAMES | {"processed": 1})
    assert f"states no retries for {TOPIC}" in serve({})
    release = Release.objects.filter(environment__slug="production").in_force().get()
    assert find_promise(release, "settings") == ("fails", "Consumers don't apply a contract's retries to messages")
    assert "gets 14 retries" in serve({"max_retries": 14})
    assert "14 retries" in sign_in(ann).get(f"/integrations/{SLUG}/").context["topology"]


@pytest.mark.slow
def test_only_a_client_that_asks_is_told_to_report_its_state(send):
    assert "accepts_consumer_state" not in send()
    assert send(features="consumer-state")["accepts_consumer_state"]


@pytest.mark.long("releases")
def test_one_stuck_process_shows_beside_a_healthy_one_until_it_is_silent(send, ann):
    def read_overview(environment="production"):
        return text(sign_in(ann).get(f"/integrations/{SLUG}/", {"environment": environment}))

    send({**NAMES, "postponed": 9, "stuck_seconds": 250, "stuck_on": "database"})
    send({**NAMES, "postponed": 1, "stuck_seconds": 0, "stuck_on": "database"})  # A late report.
    send({**NAMES, "processed": 50}, age_s=5)
    assert "Stuck for 4 minutes in 1 instance: it can't reach its database" in read_overview()
    assert "Stuck" not in read_overview("staging")
    ProcessTotal.objects.update(reported_at=timezone.now() - timedelta(minutes=5))
    assert "Stuck" not in read_overview()


@pytest.mark.long("releases")
def test_a_consumer_that_recovers_is_in_doubt_for_two_minutes(send, release):
    send({**NAMES, "postponed": 9, "stuck_seconds": 30, "stuck_on": "a_later_cause"})
    assert find_promise(release, "progress") == (
        "fails",
        "Stuck for 30 seconds in 1 instance: see the error in its log",
    )
    two_minutes_later = timezone.now() + timedelta(minutes=2)
    send({**NAMES, "postponed": 9, "processed": 1})
    assert find_promise(release, "progress")[0] == "not_known"
    [evidence] = load_evidence(Integration.objects.all(), release.environment).values()
    assert "progress" not in [promise.kind for promise in check_promises(evidence.record, evidence, two_minutes_later)]


@pytest.mark.long("releases")
@pytest.mark.parametrize("groups", [["billing", "mailer"]])
@pytest.mark.parametrize("causes", [("database", "database"), ("database", "handler")])
def test_stuck_groups_are_named_as_broken_now_also_behind_other_failures(send, ann, groups, causes, monkeypatch):
    monkeypatch.setattr("console.monitoring.problems.page.MAX_ROWS", 1)
    stuck = {"topic": TOPIC, "postponed": 9, "stuck_seconds": 70}
    send(*(stuck | {"group": group, "stuck_on": cause} for group, cause in zip(groups, causes, strict=True)))
    storing.refresh()
    create_alert(integrations.create(name="Other", slug="other", by=ann), "Minor", hours=1)
    Alert.objects.update(severity="low")
    browser = sign_in(ann)
    broken = " ".join(read_rows(browser.get(reverse("problems")), "broken"))
    on_overview = " ".join(read_rows(browser.get(f"/integrations/{SLUG}/"), "broken"))
    for words in ("Stuck for 1 minute", *groups):
        assert words in broken
        assert words in on_overview


@pytest.mark.long("releases")
def test_the_owners_hear_once_of_a_long_wait_while_other_messages_flow(send, release, ann):
    Integration.objects.update(owner=ann)

    def announce():
        announcing.announce()
        return list(Notice.objects.filter(person=ann, kind__startswith="consumer.").values_list("title", "text"))

    waiting = {**NAMES, "processed": 500, "stuck_on": "try_later"}
    assert announce() == []
    send(waiting | {"postponed": 3, "stuck_seconds": 8})
    assert announce() == []
    send(waiting | {"postponed": 20, "stuck_seconds": 90})
    [(title, words)] = announce()
    assert title == "Stuck consumer: Orders to payments in Production"
    assert "Stuck for 1 minute in 1 instance: a message waits for a service that is unavailable" in words
    send({**NAMES, "processed": 501, "postponed": 21})
    assert len(announce()) == 1
    Disruption.objects.update(calm_since=timezone.now() - timedelta(minutes=16))
    assert "Recovered: Orders to payments in Production" in dict(announce())
    events = Event.objects.filter(kind__startswith="consumer.").order_by("pk")
    assert [event.kind for event in events] == ["consumer.stuck", "consumer.recovered"]


@pytest.mark.long("releases")
def test_a_wait_outside_production_is_told_to_nobody(send, release):
    announcing.announce()
    send({**NAMES, "postponed": 20, "stuck_seconds": 90, "stuck_on": "database"})
    Instance.objects.update(environment=Environment.objects.get(slug="staging"))
    announcing.announce()
    assert not Disruption.objects.exists()


@pytest.mark.long("releases")
def test_a_signed_dead_letter_queue_is_not_said_to_be_unsigned(send, release):
    send({**NAMES, "postponed": 9, "stuck_seconds": 30, "stuck_on": "dead_letter"})
    assert find_promise(release, "progress")[1].endswith("a failed message can't be put into a dead-letter queue")


@pytest.mark.long("releases")
@pytest.mark.parametrize("groups", [[GROUP, "billing"]])
def test_the_retries_only_hold_while_each_signed_group_reports(send, release):
    send({**NAMES, "group": "billing", "processed": 1}, age_s=5)
    send({**NAMES, "processed": 1})
    assert find_promise(release, "settings")[0] == "holds"
    ProcessTotal.objects.update(reported_at=timezone.now() - timedelta(minutes=2))
    send({**NAMES, "processed": 1})
    assert find_promise(release, "settings") == ("not_known", "No instance reports messages for billing")
