"""Brokers list their places, and a look into a queue puts its messages back."""

import json
from contextlib import closing
from urllib.parse import urlsplit

import pytest

from registry.dead_letters.brokers import BrokerError, ListedQueue, QueueAddress, delivery_limits
from registry.dead_letters.collection import first_look
from registry.dead_letters.connecting import connections, places
from registry.models import Event, Team
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import letters
from tests.file_host import file_host as file_host
from tests.registry.dead_letters.brokers.broker_kinds import QUEUES, WORLDS
from tests.registry.dead_letters.brokers.worlds import generate_name, wait_until

pytestmark = [pytest.mark.brokers, pytest.mark.long("brokers")]


@pytest.fixture
def world(request, urls):
    world_class, server = WORLDS[request.param]
    with closing(world_class(urls[server])) as broker_world:
        yield broker_world


@pytest.fixture
def broker(world, catalog, monkeypatch, file_host):
    login = urlsplit(world.url).netloc.rpartition("@")[0]
    monkeypatch.setenv("BROKER_TESTS", login)
    address = {"url": world.url.replace(f"{login}@", ""), "credentials": "env:BROKER_TESTS" if login else ""}
    if world.broker == "rabbitmq":
        address["url"] += f"?management={file_host.server_port}"
    return letters.create_broker(catalog.environments["production"], kind=world.broker, **address)


def describe_quorum_queue(argument=None, policy=None):
    return {
        "type": "quorum",
        "arguments": {} if argument is None else {"x-delivery-limit": argument},
        "effective_policy_definition": {} if policy is None else {"delivery-limit": policy},
    }


def choose_no_limit(world):
    return [] if world.connection._impl.server_properties["version"].startswith("3.") else [-1]


def add_source(broker, place, by, kind=None):
    team = Team.objects.get(slug="payments")
    return first_look.add_source(team, broker, place=place.name, place_kind=kind or place.kind, by=by)


@pytest.mark.parametrize("world", ["nats", "sqs"], indirect=True)
def test_a_broker_lists_its_places(world, broker):
    place = world.place()
    assert place.name in [listed.name for listed in places.list_places(broker)]


@pytest.mark.parametrize("world", QUEUES, indirect=True)
def test_a_look_shows_the_first_messages_and_leaves_all_in_the_queue(world, broker, file_host, paul, mallory):
    place = world.place()
    if place.kind == "quorum":
        file_host.files[f"/api/queues/%2F/{place.name}"] = json.dumps(describe_quorum_queue(*choose_no_limit(world)))
    orders = [json.dumps({"order": number, "email": "pat@example.com"}).encode() for number in range(12)]
    world.put(place, *((order, (), None, "") for order in orders))
    team = Team.objects.get(slug="payments")
    source = first_look.add_source(
        team, broker, place=place.name, place_kind=place.kind, masked=["email", "emial"], by=paul
    )
    with pytest.raises(NotAllowed):
        first_look.look(source, by=mallory)
    samples = first_look.look(source, by=paul)
    assert first_look.list_unmatched_masks(samples) == ["emial"]
    bodies = [sample.content.body for sample in samples]
    assert [json.loads(body)["order"] for body in bodies] == list(range(10)) and "pat@" not in "".join(bodies)
    with connections.open(broker, place.name, place.kind) as client:
        wait_until(lambda: client.measure_depth().messages == 12)
    assert not source.letters.exists() and Event.objects.filter(kind="source.looked").count() == 1


@pytest.mark.parametrize("world", ["rabbitmq-quorum"], indirect=True)
@pytest.mark.parametrize("kind", ["quorum", "classic"], ids=["as quorum", "taken for classic"])
def test_no_look_delivers_from_a_queue_with_a_delivery_limit(world, broker, file_host, paul, kind):
    place = world.declare(QueueAddress(world.url, generate_name(), "quorum"), **{"x-delivery-limit": 1})
    world.put(place, *[(b"{}", (), None, "")] * 3)
    source = add_source(broker, place, paul, kind)
    answers = {json.dumps(describe_quorum_queue(1)): "limit of 1", 401: "can't be read", "[]": "can't be read"}
    for answer, problem in answers.items():
        file_host.files[f"/api/queues/%2F/{place.name}"] = answer
        with pytest.raises(Conflict, match=problem):
            first_look.look(source, by=paul)
    assert (world.state(place), world.read_deliveries(place)) == (3, {(False, 0)})
    assert not Event.objects.filter(kind="source.looked").exists()


@pytest.mark.parametrize(
    ("queue", "version", "hazard"),
    [
        (describe_quorum_queue(), (3, 13), None),
        (describe_quorum_queue(policy=5), (3, 13), "limit of 5"),
        (describe_quorum_queue(0), (3, 13), "limit of 0"),
        (describe_quorum_queue(-1), (3, 13), "limit of -1"),
        (describe_quorum_queue(), (4, 0), "limit of 20"),
        (describe_quorum_queue(-1), (4, 0), None),
        (describe_quorum_queue(policy=-1), (4, 2), None),
        (describe_quorum_queue(-1, 5), (4, 2), "limit of 5"),
        (describe_quorum_queue(policy=-1) | {"delivery_limit": 20}, (4, 2), "limit of 20"),
        (describe_quorum_queue(), None, "can't be read"),
        ({"type": "quorum", "arguments": {}}, (3, 13), "can't be read"),
        ({"type": "classic"}, (4, 0), None),
    ],
)
def test_the_delivery_limit_comes_from_the_argument_the_policy_or_the_version(queue, version, hazard):
    explanation = delivery_limits.find_hazard(queue, version)
    assert hazard in explanation if hazard else explanation == ""


@pytest.mark.parametrize("world", ["rabbitmq-classic"], indirect=True)
def test_a_look_does_not_delete_an_auto_delete_queue(world, broker, paul):
    place = QueueAddress(world.url, generate_name(), "classic")
    with world.connection.channel() as channel:
        channel.queue_declare(place.name, durable=True, auto_delete=True)
    world.put(place, (b"{}", (), None, ""))
    source = add_source(broker, place, paul)
    for _ in range(2):
        assert len(first_look.look(source, by=paul)) == 1
        wait_until(lambda: world.state(place) == 1)


@pytest.mark.parametrize("world", ["sqs"], indirect=True)
def test_no_look_receives_from_a_queue_with_a_redrive_policy(world, broker, paul):
    place, target = world.place(), world.place()
    answer = world.client.get_queue_attributes(QueueUrl=world.get_queue_url(target), AttributeNames=["QueueArn"])
    policy = json.dumps({"deadLetterTargetArn": answer["Attributes"]["QueueArn"], "maxReceiveCount": 1})
    world.client.set_queue_attributes(QueueUrl=world.get_queue_url(place), Attributes={"RedrivePolicy": policy})
    world.put(place, (b"{}", (), None, ""))
    with pytest.raises(Conflict, match="redrive policy"):
        first_look.look(add_source(broker, place, paul), by=paul)
    assert [message["Attributes"]["ApproximateReceiveCount"] for message in world.receive_all(place)] == ["1"]


def test_rabbitmq_lists_queues_and_bindings_through_its_management_api(catalog, file_host):
    url = f"amqp://127.0.0.1:{file_host.server_port}/?management={file_host.server_port}"
    broker = letters.create_broker(catalog.environments["production"], kind="rabbitmq", url=url)
    path = "/api/queues/%2F?columns=name,type,messages"
    queues = [{"name": "billing", "type": "classic"}, {"name": "orders_error", "type": "quorum", "messages": 3}]
    file_host.files[path] = json.dumps(queues)
    file_host.files["/api/exchanges/%2F?columns=name,type,arguments,policy"] = json.dumps(
        [{"name": "orders", "type": "fanout"}]
    )
    file_host.files["/api/exchanges/%2F/orders/bindings/source"] = json.dumps([{"destination": "billing"}])
    assert places.list_places(broker) == [ListedQueue("orders_error", "quorum", 3), ListedQueue("billing", "classic")]
    assert connections.open_management(broker).list_receivers("orders", ["placed"]) == ["billing"]
    for answer, problem in ((401, "Check its name, password"), ("<html>", "not from RabbitMQ")):
        file_host.files[path] = answer
        with pytest.raises(BrokerError, match=problem):
            places.list_places(broker)


def test_the_management_api_may_have_its_own_address_and_a_prefix(catalog, file_host, ada):
    settings = {"slug": "main", "environment": catalog.environments["production"], "by": ada}
    settings["management_url"] = f"{file_host.url}/rabbit/"
    broker = connections.save(kind="rabbitmq", url="amqp://rabbit.example.test/eu%2Fprod", **settings)
    file_host.files["/rabbit/api/queues/eu%2Fprod?columns=name,type,messages"] = '[{"name": "a", "type": "quorum"}]'
    assert places.list_places(broker) == [ListedQueue("a", "quorum")]
    with pytest.raises(Invalid) as refusal:
        connections.save(kind="kafka", url="kafka://kafka.example.test:9092", **{**settings, "slug": "other"})
    assert [problem.message for problem in refusal.value.problems] == ["is only for RabbitMQ"]


def test_likely_dead_letter_queues_are_recognized_by_whole_words():
    likely_names = ["default.XQ", "orders.DLT", "orders-dlq.fifo", "error", "OrdersDeadLetter"]
    names = [*likely_names, "deadlines", "terror", "orders-retry"]
    assert [name for name in names if places.looks_dead(name)] == likely_names
