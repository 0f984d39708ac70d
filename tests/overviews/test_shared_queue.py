"""Two consumers of a topic have a record each and one dead-letter queue, whose source belongs to the first record."""

import json

import pytest
from django.conf import settings
from django.test import Client

from registry.accounts import tokens
from registry.dead_letters import ledger
from registry.dead_letters.collection import collecting
from registry.dead_letters.connecting import depths
from registry.dead_letters.redrives import sending
from registry.models import DeadLetterSource, HealthPoint, Integration, System
from registry.monitoring import sampling
from tests import letters
from tests.console.browsing import sign_in, text
from tests.on_call import ops_on_call as ops_on_call
from tests.overviews.company import Company, Design, build_document
from tests.registry.dead_letters.redrives import redriving

pytestmark = pytest.mark.long("monitoring")


@pytest.fixture
def stream():
    stream = redriving.create_stream()
    yield stream
    stream.client.delete(stream.name, f"{stream.name}.dead")
    stream.client.close()


@pytest.fixture
def second_topic():
    return {}


@pytest.fixture
def source(ada, ann, zoe, stream, second_topic):
    company = Company(ada, ann, zoe)
    for slug, consumer, differences in (("first", "alpha", {}), ("second", "delta", second_topic)):
        design = Design(consumer, "beta", "internal")
        document = build_document(design)
        document["topics"][0] |= {"name": stream.name, "broker": "valkey", "dead_letter": f"{stream.name}.dead"}
        document["topics"][0] |= differences
        document["events"][0]["topic"] = stream.name
        company.approve(slug, design, document)
        company.promote(slug)
        stream.client.xgroup_create(stream.name, consumer)
    broker = letters.create_broker(company.production, slug="valkey", url=settings.REDIS_URL)
    first = Integration.objects.get(slug="first")
    return letters.create_source(first, broker, by=ada, topic=stream.name, place=f"{stream.name}.dead")


def give_up(source, stream, group, *, names_group=True):
    fields = {"body": json.dumps({"for": group}), "x-registry-topic": stream.name, "x-registry-group": group}
    stream.client.xadd(source.place, fields | ({"x-registry-reports-group": "1"} if names_group else {}))
    collecting.collect(source.pk)
    depths.count_depths(source.broker_id)


def redrive(source, stream, by):
    sending.advance(redriving.start_redrive(source, by=by).pk)
    [message] = stream.messages()
    return int(message["x-registry-attempt"])


def report(source, attempt, by, *, system="delta", **fields):
    own_system, environment = System.objects.get(slug=system), source.broker.environment
    _, secret = tokens.issue_service(name="consumer", system=own_system, environment=environment, by=by)
    body = {"integration": "second", "attempts": [attempt]} | fields
    url, headers = "/api/v1/dead-letters/resolved", {"Authorization": f"Bearer {secret}"}
    return Client().post(url, body, "application/json", headers=headers).json()["resolved"]


@pytest.mark.parametrize(
    ("second_topic", "failed_group", "names_group", "fields", "state"),
    [
        ({}, "delta", True, {"group": "delta"}, "resolved"),
        ({}, "delta", False, {}, "resolved"),
        ({"broker": None}, "delta", True, {"group": "delta"}, "resolved"),
        ({}, "alpha", True, {"group": "delta"}, "published"),
        ({}, "alpha", False, {}, "published"),
        ({}, "", False, {"group": "delta"}, "published"),
        ({"broker": "other"}, "delta", True, {"group": "delta"}, "published"),
        ({"dead_letter": "other.dead"}, "delta", True, {"group": "delta"}, "published"),
    ],
)
def test_the_other_records_report_settles_only_its_own_letters(
    source, stream, ada, ops_on_call, failed_group, names_group, fields, state
):
    give_up(source, stream, failed_group, names_group=names_group)
    report(source, redrive(source, stream, ops_on_call), ada, **fields)
    assert redriving.list_states(source) == [state]


def read_queue(person, slug):
    """Return what the record's pages say about the queue."""
    browser = sign_in(person)
    page = browser.get(f"/integrations/{slug}/?environment=production")
    [figure] = [figure for figure in page.context["list_figures"]() if figure.name == "letters"]
    tab = browser.get(f"/integrations/{slug}/dead-letters/")
    points = HealthPoint.objects.filter(integration__slug=slug).values_list("dead_letters", flat=True)
    return {
        "figure": (figure.value, figure.detail, figure.doubt),
        "is_problem": "1 dead letter in" in text(page),
        "is_listed": f'href="{tab.wsgi_request.path}"' in page.text and "No dead-letter queues yet" not in text(tab),
        "is_proposed": "Proposed by the design" in text(tab),
        "chart": set(points),
    }


def test_both_records_say_the_same_about_the_queue(source, stream, ada):
    give_up(source, stream, "delta")
    ledger.check()
    sampling.sample()
    answers = {"figure": ("1", "", ""), "is_problem": True, "is_listed": True, "is_proposed": False, "chart": {1}}
    assert read_queue(ada, "first") == answers
    assert read_queue(ada, "second") == answers

    DeadLetterSource.objects.update(trouble="Redis is not responding.")
    assert read_queue(ada, "second") == read_queue(ada, "first") != answers


@pytest.mark.parametrize("second_topic", [{"broker": None}])
def test_a_record_without_a_broker_does_not_call_the_queue_unconnected(source, ada):
    page = sign_in(ada).get("/integrations/second/?environment=production")
    assert "The record names no broker" in page.text and "Connect the queue" not in page.text
