"""The registry knows a dead letter by the ID by which the SDKs know its message."""

import json
from datetime import timedelta

import pytest
from django.utils import timezone

from registry.dead_letters import edits
from registry.dead_letters.brokers import BROKERS, BrokerMessage, amqp_messages, get_header
from registry.dead_letters.collection import parsing, refreshing
from registry.dead_letters.content import payloads
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.origins import Origin
from registry.dead_letters.redrives import messages, results
from registry.models import Broker, DeadLetterSource, Environment, RedriveItem
from registry.models.dead_letters.sources import FAILURE_CONVENTIONS
from registry.support.sealing import SourceCipher
from server.places import PROJECT
from tests import letters
from tests.on_call import ops_on_call as ops_on_call

CASES = json.loads((PROJECT / "sdk/contract/ids.json").read_text("utf-8"))
EVENT = b'{"specversion": "1.0", "id": "evt-7"}'


def build_message(kind, body=b"{}", headers=(), message_id=""):
    """Return what the broker's client makes of a message. Only RabbitMQ has a property for its ID."""
    if kind == "rabbitmq":
        return BrokerMessage("1", body, headers, message_id=message_id)
    if message_id:
        headers = (*headers, ("message_id", message_id))
    broker_ids = {"sqs": "assigned", "nats": get_header(headers, "Nats-Msg-Id")}
    return BrokerMessage("1", body, headers, message_id=broker_ids.get(kind, get_header(headers, "message-id")))


def find_id(kind, message, id_header=""):
    source = DeadLetterSource(broker=Broker(kind=kind), id_header=id_header, **dict.fromkeys(FAILURE_CONVENTIONS, ""))
    payload = PlainPayload(message.body, message.headers)
    return parsing.find_id(source, message, payload, parsing.parse_body(message.body))


@pytest.fixture
def create_source(approved, ops_on_call):
    def create(kind="redis-streams"):
        broker = letters.create_broker(Environment.objects.get(slug="production"), kind=kind)
        return letters.create_source(approved, broker, by=ops_on_call)

    return create


@pytest.mark.parametrize("name", CASES)
def test_the_id_is_that_of_the_sdks(name):
    case = CASES[name]
    body = case["body"] if isinstance(case["body"], str) else json.dumps(case["body"])
    for kind, description in BROKERS.items():
        message = build_message(kind, body.encode(), tuple(case.get("headers", {}).items()), case.get("message_id", ""))
        assert find_id(kind, message) == (case["id"] or ("assigned" if description.assigns_message_ids else "")), kind


@pytest.mark.parametrize("kind", ["redis-streams", "kafka", "sqs"])
@pytest.mark.parametrize("position", ["", "1790000000123-0"])
def test_a_position_is_only_the_id_if_there_is_no_other(kind, position):
    assert find_id(kind, build_message(kind, b"{}", (("message-id", "evt-7"),), position)) == "evt-7"
    assert find_id(kind, build_message(kind, b'{"event": "evt-7"}', (), position), id_header="$.event") == "evt-7"


def test_rabbitmq_has_no_id_in_these_headers():
    headers = (("message_id", "evt-7"), ("message-id", "evt-8"))
    assert find_id("rabbitmq", build_message("rabbitmq", b"{}", headers)) == ""


def build_outgoing(letter):
    payload, wire_id = messages.choose_content(
        letter, payloads.decrypt(letter), None, SourceCipher(letter.source.sealed_key)
    )
    return messages.build_original(letter.source, payload, Origin(), wire_id)


def test_the_brokers_own_id_is_sent_again_beside_that_of_the_event(create_source):
    [queued] = letters.collect(create_source("rabbitmq"), build_message("rabbitmq", EVENT, (), "own"))
    [streamed] = letters.collect(create_source("nats"), build_message("nats", EVENT, (("Nats-Msg-Id", "own"),)))
    assert (queued.wire_id, streamed.wire_id) == ("evt-7", "evt-7")
    assert amqp_messages.build_message(build_outgoing(queued)).properties["message_id"] == "own"
    assert build_outgoing(streamed).message_id == "own"


def test_the_upgrade_only_replaces_ids_that_no_consumer_has_seen(create_source, ops_on_call):
    source = create_source()

    def create(name, wire_id="reg:1", **columns):
        return letters.create_letter(source, headers=(("message_id", f"evt-{name}"),), wire_id=wire_id, **columns)

    create("unsent")
    letters.create_redrive_attempt(create("sent"), by=ops_on_call)
    parent = create("tried")
    letters.create_redrive_attempt(parent, by=ops_on_call, state="refused")
    create("returned", parent=parent, root=parent, redrive_count=1)
    edits.edit(create("edited"), body="{}", headers=[("message_id", "evt-edited")], reason="Empty", by=ops_on_call)
    create("own", wire_id="own")
    source.letters.update(is_stale=True)
    refreshing.refresh_all()
    assert [letter.wire_id for letter in source.letters.order_by("pk")] == ["evt-unsent", *["reg:1"] * 4, "own"]


def test_a_message_that_was_sent_with_a_generated_id_is_recognized(create_source, ops_on_call):
    source = create_source()
    letter = letters.create_letter(source, headers=(("message_id", "evt-7"),), wire_id="reg:1")
    attempt = letters.create_redrive_attempt(letter, by=ops_on_call)
    headers = (("x-registry-attempt", str(attempt.pk)), ("x-registry-root", str(letter.pk)), ("message-id", "reg:1"))
    [returned] = letters.collect(source, build_message("redis-streams", b'{"changed": 1}', headers, "evt-7"))
    assert (returned.parent, returned.wire_id) == (letter, "evt-7")


@pytest.mark.parametrize(
    ("kind", "wire_id", "age_s", "is_doubted"),
    [
        ("redis-streams", "reg:1", 0, True),
        ("redis-streams", "reg:1", 10, False),
        ("redis-streams", "evt-7", 0, False),
        ("sqs", "assigned", 10, True),
        ("sqs", "evt-7", 0, False),
    ],
)
def test_an_unknown_message_only_casts_doubt_on_one_that_it_may_be(
    create_source, ops_on_call, kind, wire_id, age_s, is_doubted
):
    source = create_source(kind)
    letter = letters.create_letter(source, wire_id=wire_id, position="assigned")
    letters.create_redrive_attempt(letter, by=ops_on_call)
    placed_at = timezone.now() - timedelta(seconds=age_s)
    assigned_id = "other" if kind == "sqs" else ""  # on SQS, that is also the position
    letters.collect(source, BrokerMessage(assigned_id or "0", b"{}", message_id=assigned_id, placed_at=placed_at))
    results.decide_results()
    assert bool(RedriveItem.objects.get().doubt) == is_doubted
