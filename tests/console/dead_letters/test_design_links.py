"""A queue that an approved design names belongs to that design by every route, and always has its masks."""

import json

import pytest
import yaml
from django.urls import reverse

from registry.authoring import integrations
from registry.dead_letters import design_sync, sources
from registry.dead_letters.collection import collecting
from registry.dead_letters.designs import DesignedTopic
from registry.models import AccessPolicy, DeadLetterSource, Event, Integration, Team
from registry.support.errors import Conflict, NotAllowed
from tests import letters, states
from tests.console.browsing import form, sign_in, text
from tests.console.dead_letters.team_source import DEAD, RETRY, TOPIC
from tests.console.dead_letters.team_source import broker as broker
from tests.console.dead_letters.team_source import valkey as valkey
from tests.on_call import ops_on_call as ops_on_call
from tests.registry.dead_letters.redrives import redriving

pytestmark = pytest.mark.slow
API, JSON = "/api/v1/dead-letter-sources", "application/json"
ENTRY = {"environment": "production", "broker": "valkey", "place": DEAD}
ADDRESS = "pat@example.com"


def build_document(personal_field):
    schema = {"type": "object", "properties": {personal_field: {"type": "string", "x-pii": True}}}
    event = {
        "name": "placed",
        "type": "com.example.placed",
        "source": "/x",
        "topic": TOPIC,
        "data_schema": json.dumps(schema),
    }
    parties = {"published_by": "order-service", "consumed_by": ["payment-service"], "classification": "internal"}
    document = redriving.build_document(TOPIC, events=[{**event, **parties}])
    return document | {"topics": [topic | {"broker": "Valkey"} for topic in document["topics"]]}


@pytest.fixture
def design_document():
    return build_document("email")


@pytest.fixture
def second(approved, ann):
    integration = integrations.create(name="Second", slug="second", document=build_document("order"), by=ann)
    Integration.objects.filter(pk=integration.pk).update(in_force=integration.current)
    return integration


@pytest.fixture
def outsider(catalog, mallory):
    """The lead of a team that is no party to the design."""
    team = Team.objects.create(slug="outside", name="Outside")
    mallory.memberships.create(team=team, is_lead=True)
    return mallory


def pick(person, broker, **fields):
    url = reverse("broker-queues", args=[broker.pk])
    return sign_in(person).post(url, {"listed": f":{DEAD}", "team": "checkout"} | fields, follow=True)


def press_button(person, broker, topic=TOPIC):
    url = reverse("source-add", args=["orders-to-payments"])
    return sign_in(person).post(url, {"broker": broker.pk, "topic": topic}, follow=True)


def post_entry(person, broker, **fields):
    return sign_in(person).post(API, ENTRY | {"mode": "cursor", "agreed": True} | fields, JSON)


def apply_file(person, broker, **fields):
    entry = ENTRY | {"mode": "cursor", "agreed": True} | fields
    files = {"configuration": {"sources.yaml": yaml.safe_dump({"dead-letter-sources": [entry]})}}
    return sign_in(person).post("/api/v1/apply", files, JSON)


def read_message(person):
    source = DeadLetterSource.objects.get()
    collecting.collect(source.pk)
    return sign_in(person).get(reverse("letter", args=[source.letters.earliest("pk").pk]))


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("add", [pick, press_button, post_entry, apply_file])
def test_a_new_source_belongs_to_the_design_that_names_it(approved, broker, ada, paul, add):
    AccessPolicy.objects.update(is_strict=True)
    assert add(ada, broker).status_code in (200, 201)
    source = DeadLetterSource.objects.get()
    assert (source.integration, source.topic, source.mode) == (approved, TOPIC, "cursor")
    page = read_message(paul)
    assert "email" in text(page) and ADDRESS not in page.text


@pytest.mark.parametrize("fields", [{}, {"team": "checkout"}, {"integration": "orders-to-payments"}])
def test_a_file_that_was_applied_changes_nothing_the_next_time(approved, broker, ada, fields):
    apply_file(ada, broker, **fields)
    assert DeadLetterSource.objects.get().masked == ["email"]
    assert apply_file(ada, broker, **fields).json()["configuration"]["changes"] == []
    assert apply_file(ada, broker, **fields, retention_days=5).status_code == 200
    assert DeadLetterSource.objects.get().retention_days == 5


@pytest.mark.parametrize("add", [post_entry, apply_file])
def test_a_stated_team_stays_and_gets_the_masks(approved, broker, ada, cora, add):
    add(ada, broker, team="checkout")
    assert DeadLetterSource.objects.values_list("team__slug").get() == ("checkout",)
    assert ADDRESS not in read_message(cora).text


def test_a_queue_of_the_same_name_at_another_broker_needs_a_team(approved, broker, cora):
    other = letters.create_broker(broker.environment, slug="other", url=broker.url)
    assert "no approved design names" in sign_in(cora).post(API, ENTRY | {"broker": "other"}, JSON).text
    pick(cora, other)
    assert DeadLetterSource.objects.values_list("team__slug", "masked").get() == ("checkout", [])


@pytest.mark.long("dead_letters")
def test_several_designs_are_a_question(second, broker, ada):
    assert "Several topics name this queue" in text(pick(ada, broker))
    assert f"orders-to-payments with {TOPIC}, second with {TOPIC}" in post_entry(ada, broker).text
    assert "is missing" in post_entry(ada, broker, integration="second", place=RETRY).text
    assert not DeadLetterSource.objects.exists()
    pick(ada, broker, design=f"second:{TOPIC}")
    source = DeadLetterSource.objects.get()
    assert (source.integration, source.masked) == (second, ["email", "order"])


def test_only_its_leads_and_people_on_call_add_a_designs_queue(approved, broker, outsider, ops_on_call):
    assert "Ask a lead of its teams" in text(pick(outsider, broker, team="outside"))
    assert press_button(outsider, broker).status_code == post_entry(outsider, broker).status_code == 403
    with pytest.raises(NotAllowed):
        sources.define(approved, broker, topic=TOPIC, place=RETRY, by=ops_on_call)
    assert not DeadLetterSource.objects.exists()
    pick(ops_on_call, broker)
    assert DeadLetterSource.objects.get().integration == approved


def test_the_button_leads_to_the_form_if_the_broker_lacks_the_queue(approved, broker, valkey, cora):
    tab = sign_in(cora).get(reverse("integration-dead-letters", args=[approved.slug]))
    assert reverse("source-add", args=[approved.slug]) in tab.text
    assert press_button(cora, broker, topic="removed").status_code == 409
    valkey.delete(DEAD)
    page = press_button(cora, broker)
    assert "There is no stream" in text(page) and form(page)["place"] == DEAD
    assert not DeadLetterSource.objects.exists()


@pytest.mark.slow
def test_an_existing_source_is_masked_at_once_and_linked_by_its_lead(review, sign, broker, outsider, cora, ada):
    AccessPolicy.objects.update(is_strict=True)
    pick(outsider, broker, team="outside")
    assert ADDRESS in read_message(outsider).text
    approved = states.approve(review, sign)
    assert ADDRESS not in read_message(outsider).text
    assert read_message(cora).status_code == 404
    source = DeadLetterSource.objects.get()
    for add in (pick, press_button, post_entry):
        assert "read for Outside already" in add(ada, broker).text
    url = reverse("source-link", args=[source.pk])
    assert sign_in(cora).get(url).status_code == 403
    with pytest.raises(NotAllowed):
        sources.link(source, DesignedTopic(approved, TOPIC), by=cora)
    with pytest.raises(Conflict, match="no longer names"):
        sources.link(source, DesignedTopic(approved, DEAD), by=outsider)
    client = sign_in(outsider)
    assert url in client.get(reverse("source", args=[source.pk])).text
    client.post(url, form(client.get(url), "link"))
    assert read_message(cora).status_code == 200
    assert Event.objects.filter(kind="source.defined").count() == 2


@pytest.mark.long("dead_letters")
def test_a_source_that_is_switched_off_gets_the_masks_too(review, sign, broker, cora):
    pick(cora, broker)
    DeadLetterSource.objects.update(is_active=False)
    states.approve(review, sign)
    design_sync.sync_idle_sources()
    assert ADDRESS not in read_message(cora).text
