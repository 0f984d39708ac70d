"""Where pages know better than the API's released states, and what only needs tidying up."""

from datetime import timedelta

import pytest
import redis
from django.test import Client
from django.utils import timezone

from registry.accounts import tokens
from registry.dead_letters.connecting import depths, topic_settings
from registry.delivery.reports import MessageCounts
from registry.models import Integration, Observation, ObservedTopic, StoredCondition
from registry.models.monitoring.conditions import Level
from registry.monitoring import sampling
from registry.monitoring.observations import comparing
from registry.monitoring.promises import listing, storing
from registry.monitoring.promises.evidence import load_evidence
from registry.releases.instances import Counters
from tests import letters
from tests.console.browsing import sign_in, text
from tests.monitoring.alerting import versions
from tests.monitoring.alerting.versions import SLUG, Design
from tests.overviews.places import read_agreed
from tests.registry.dead_letters.brokers.servers import run_valkey
from tests.reporting import send_report
from tests.telemetry import Calls, observe

pytestmark = pytest.mark.slow
CONTRACT = "payments-api"


@pytest.fixture
def production(catalog):
    return catalog.environments["production"]


@pytest.fixture
def wait(monkeypatch):
    read_clock = timezone.now
    waits: list[timedelta] = []
    monkeypatch.setattr(timezone, "now", lambda: read_clock() + sum(waits, timedelta()))
    return lambda minutes: waits.append(timedelta(minutes=minutes))


@pytest.fixture
def design_document():
    return Design().build_document() | {"sla": {"availability_percent": "99", "error_rate_percent": "1"}}


@pytest.fixture
def read(approved, production, ann):
    """Returns a function that gives the rows of pages and the API's states for one kind of promise."""
    _, secret = tokens.issue_personal(name="CI", person=ann, by=ann)

    def read(kind):
        [evidence] = load_evidence(Integration.objects.all(), production).values()
        rows = [row for row in listing.fold(listing.list_visible(evidence, ann)) if row.kind == kind]
        answer = Client(headers={"authorization": f"Bearer {secret}"}).get(f"/api/v1/integrations/{SLUG}/promises")
        states = {entry["state"] for entry in answer.json()["items"] if entry["kind"] == kind}
        return [(row.sentence, row.state) for row in rows], states

    return read


def report(calls, failures=0, refused=0, instance="a", **fields):
    send_report(instance, counters={CONTRACT: Counters(calls, failures, refused=refused)}, **fields)
    sampling.sample()


@pytest.mark.long("monitoring")
def test_availability_is_not_known_while_a_client_counts_no_refusals(read, wait):
    report(1_000, refused=None, instance="own-client")
    assert read("service_level") == ([("Service levels", "not_known")], {"not_known"})
    report(1_000, instance="sdk")
    assert read("service_level") == ([("Service levels", "not_known")], {"not_known"})
    wait(10)
    report(2_000, instance="sdk")
    assert read("service_level") == ([("Service levels", "holds")], {"holds"})


def test_alerts_are_not_set_up_until_prometheus_is_connected(read):
    assert read("alert") == ([("Alerts", "not_set_up")], {"not_set_up"})


@pytest.mark.long("monitoring")
def test_a_missed_level_needs_attention_only_while_calls_fail(read, wait, mallory):
    def read_pages():
        storing.refresh()
        return read_agreed(mallory, SLUG, "checkout"), StoredCondition.objects.filter(level=Level.UNTIDY).count()

    report(1_000, 500)
    assert read_pages() == ("broken", 0)
    wait(7)
    report(2_000, 500)
    assert read_pages() == ("quiet", 1)
    assert read("service_level") == ([("Service levels", "fails")], {"fails"})
    browser = sign_in(mallory)
    assert "Missed service levels 1" in text(browser.get("/problems/?source=tidy"))
    assert "25 % failed" in text(browser.get("/problems/?source=missed-levels"))
    assert "25 % failed" not in text(browser.get("/problems/?source=missed-levels&in=others"))
    assert "25 % failed" in text(sign_in(mallory).get(f"/integrations/{SLUG}/"))
    wait(7)
    report(3_000, 530)
    assert read_pages() == ("attention", 0)


@pytest.mark.long("monitoring")
def test_past_errors_in_telemetry_are_to_be_tidied_up_too(approved, wait, mallory):
    observe(Calls(failure_share=0.5), minutes_ago=(15, 10, 5, 0))
    for _ in range(2):
        wait(6)
        observe(Calls())
    assert Observation.objects.current().filter(kind="errors").exists()
    storing.refresh()
    conditions = StoredCondition.objects.filter(title="More calls have failed than signed")
    assert [condition.level for condition in conditions] == [Level.UNTIDY]


@pytest.fixture
def topic(approved, production, ann, sign, tmp_path):
    name = "orders"
    signed = {"name": name, "broker": "streams", "producer": "order-service", "dead_letter": f"{name}.dead"}
    revision = versions.approve(
        Design().build_document() | {"topics": [signed | {"consumer_groups": ["billing"]}]}, ann, sign
    )
    with run_valkey(tmp_path) as url, redis.Redis.from_url(url) as streams:
        broker = letters.create_broker(production, slug="streams", url=url)
        letters.create_source(revision.integration, broker, topic=name, place=f"{name}.dead")
        for place in (name, f"{name}.dead"):
            streams.xadd(place, {"order": 1})
            streams.xtrim(place, 0, approximate=False)
        yield name, broker, streams


def list_topic_problems():
    storing.refresh()
    conditions = StoredCondition.objects.filter(kind__in=("topic", "difference"), level__lt=Level.NOT_SET_UP)
    return [f"{condition.title} {condition.detail}" for condition in conditions]


@pytest.mark.long("monitoring")
def test_a_missing_group_does_not_stand_beside_its_messages(topic, read, wait):
    name, broker, streams = topic
    topic_settings.read_due(broker.pk)
    comparing.compare()
    [problem] = list_topic_problems()
    assert f"Consumer groups differ: {name}" in problem
    assert f"{ObservedTopic.objects.get(name=name).read_at:%H:%M}" in problem

    wait(1)
    streams.xgroup_create(name, "billing")
    send_report(release=2, messages={(name, "billing"): MessageCounts(processed=5)})
    assert (list_topic_problems(), read("topic")) == ([], ([(f"Topic {name}", "not_known")], {"not_known"}))
    topic_settings.read_due(broker.pk)
    assert read("topic") == ([(f"Topic {name}", "holds")], {"holds"})


@pytest.mark.long("monitoring")
def test_a_refused_login_does_not_outlast_its_repair(topic, read, wait, monkeypatch):
    name, broker, _ = topic
    monkeypatch.setenv("BROKER_STREAMS", "nobody:wrong")
    broker.credentials = "env:BROKER_STREAMS"
    broker.save()
    topic_settings.read_due(broker.pk)
    [problem] = list_topic_problems()
    assert "refuses the login" in problem and f"{ObservedTopic.objects.get(name=name).read_at:%H:%M}" in problem

    wait(1)
    broker.credentials = ""
    broker.save()
    depths.count_depths(broker.pk)
    assert list_topic_problems() == []
    topic_settings.read_due(broker.pk)
    assert ObservedTopic.objects.get(name=name).exists
