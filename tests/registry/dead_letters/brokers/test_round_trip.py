"""A redriven message is what its broker held. Messages are written and read with other clients than the registry's."""

import json
import random
import zlib
from collections.abc import Callable, Iterator
from contextlib import closing
from dataclasses import dataclass
from struct import pack
from typing import Any
from urllib.parse import urlsplit

import pika
import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from nats.js.api import StreamConfig

from registry.dead_letters import actions
from registry.dead_letters.brokers import BrokerMessage, QueueAddress
from registry.dead_letters.collection import collecting
from registry.dead_letters.redrives import jobs
from registry.dead_letters.redrives.holds import Hold
from registry.models import DeadLetterSource, Environment, Integration, Person, RedriveJob
from tests import letters
from tests.registry.dead_letters.brokers import servers, worlds
from tests.registry.dead_letters.brokers.topics import create_topics
from tests.registry.dead_letters.brokers.worlds import wait_until
from tests.registry.dead_letters.redrives import redriving

pytestmark = [pytest.mark.brokers, pytest.mark.long("brokers")]

SEED, COUNT = 30, 24
TEXT = "café 注文 \U0001f600"
ENCODINGS = ("utf-8", "utf-16", "utf-32", "ISO-8859-1", "windows-1252", "shift_jis")
NAMES = ("CC", "content-type", "Content-Type", "tenant", "Tenant", "traceparent", "nats-like", "x-custom", "a.b", "z")


@dataclass
class Registry:
    """Collects and redrives like the on-call engineer and the workers."""

    integration: Integration
    topic: str
    oncall: Person
    approver: Person
    monkeypatch: pytest.MonkeyPatch

    def add_source(self, kind: str, url: str, place: str, **settings: Any) -> DeadLetterSource:
        login = urlsplit(url).netloc.rpartition("@")[0]
        self.monkeypatch.setenv("BROKER_TESTS", login)
        production = Environment.objects.get(slug="production")
        address, credentials = url.replace(f"{login}@", ""), "env:BROKER_TESTS" if login else ""
        broker = letters.create_broker(production, kind=kind, url=address, credentials=credentials)
        return letters.create_source(
            self.integration, broker, by=self.oncall, topic=self.topic, place=place, **settings
        )

    def redrive(self, source: DeadLetterSource, count: int) -> RedriveJob:
        def collect() -> bool:
            collecting.collect(source.pk)
            return source.letters.count() == count

        wait_until(collect)
        DeadLetterSource.objects.update(read_through_at=redriving.get_future_time(2))
        job = redriving.start_redrive(source, by=self.oncall, included=[Hold.TOMBSTONES], needs_evidence=False)
        job = redriving.drive(job)
        if job.state == "awaiting_approval":
            job = redriving.drive(jobs.approve(job, by=self.approver))
        assert job.state == "finished", (job.trouble, job.paused_because)
        assert not list(job.items.filter(state="refused").values_list("note", flat=True))
        return job


def list_differences(job: RedriveJob) -> dict[str, int]:
    return {difference["text"]: difference["letters"] for difference in job.plan["differences"]}


@pytest.fixture
def topic(request: pytest.FixtureRequest) -> str:
    return getattr(request, "param", "{}").format(worlds.generate_name().replace(".", "-"))


@pytest.fixture
def design_document(topic: str) -> dict[str, Any]:
    return redriving.build_document(topic)


@pytest.fixture
def registry(
    approved: Integration, topic: str, oncall: Person, zoe: Person, monkeypatch: pytest.MonkeyPatch
) -> Registry:
    return Registry(approved, topic, oncall, zoe, monkeypatch)


@pytest.fixture
def rabbit(urls: dict[object, str], monkeypatch: pytest.MonkeyPatch) -> Iterator[Any]:
    """A channel whose messages keep their encoded properties in `raw`."""
    decode = pika.BasicProperties.decode

    def decode_and_keep(properties: Any, encoded: bytes, offset: int = 0) -> Any:
        properties.raw = encoded[offset:]
        return decode(properties, encoded, offset)

    monkeypatch.setattr(pika.BasicProperties, "decode", decode_and_keep)
    with closing(worlds.ClassicWorld(urls[servers.run_rabbitmq])) as world:
        channel = world.connection.channel()
        channel.confirm_delivery()
        yield channel


def generate_body(dice: random.Random, number: int) -> tuple[bytes, str]:
    """Return a body that no other number has, and its encoding."""
    encoding = ENCODINGS[number % len(ENCODINGS)]
    text = f'{{ "n":{number}, "price":19.90,"name":"{TEXT}"}}\r\n'.encode(encoding, errors="ignore")
    return dice.choice([text, text, zlib.compress(text), bytes([0, number]) + dice.randbytes(40)]), encoding


def generate_value(dice: random.Random) -> bytes:
    return dice.choice([b"", b"nl", b" padded ", TEXT.encode(), b"\xff\0" + dice.randbytes(6), b"19.90"])


def is_added(name: str | bytes) -> bool:
    return (name if isinstance(name, str) else name.decode("latin-1")).startswith(("x-registry-", "message-id"))


def read_topic(server: str, name: str, count: int, *, partitions: int = 1) -> list[Any]:
    with closing(Consumer({"bootstrap.servers": server, "group.id": "tests", "log_level": 0})) as consumer:
        consumer.assign([TopicPartition(name, partition, 0) for partition in range(partitions)])
        return consumer.consume(count, timeout=20)


def send_through_kafka(registry: Registry, dice: random.Random, fixture: Callable[[str], Any]) -> tuple[Any, Any]:
    server, _ = fixture("urls")[servers.run_real_kafka]
    dead = f"{registry.topic}.dead"
    create_topics(server, registry.topic, dead, partitions=3)
    producer, originals = Producer({"bootstrap.servers": server}), []
    for number in range(COUNT):
        body = {0: None, 1: b""}.get(number, generate_body(dice, number)[0])
        key, partition = dice.choice([None, b"", b"order-1", dice.randbytes(5)]), dice.randrange(3)
        headers = [(dice.choice(NAMES), dice.choice([None, generate_value(dice)])) for _ in range(dice.randrange(6))]
        failure: Any = [
            ("kafka_dlt-original-topic", registry.topic),
            ("kafka_dlt-original-partition", pack(">i", partition)),
        ]
        producer.produce(dead, body, key, headers=[*headers, *failure])
        originals.append((body, key, headers, partition))
    assert producer.flush(20) == 0
    job = registry.redrive(registry.add_source("kafka", f"kafka://{server}", dead), COUNT)
    assert "Each record gets the time of the redrive as its timestamp." in list_differences(job)
    return originals, [
        (record.value(), record.key(), [pair for pair in record.headers() if not is_added(pair[0])], record.partition())
        for record in read_topic(server, registry.topic, COUNT, partitions=3)
    ]


def encode_member(name: str, value: bytes) -> bytes:
    return bytes([len(name)]) + name.encode() + value


def encode_sized(code: bytes, content: bytes) -> bytes:
    return code + pack(">I", len(content)) + content


def generate_amqp_value(dice: random.Random, depth: int = 0) -> bytes:
    scalars = [
        *(pack(">cb", b"b", -5), pack(">ch", b"s", -300), pack(">ci", b"I", -(2**31)), pack(">cq", b"l", 7)),
        *(pack(">cq", b"l", 2**62), pack(">cf", b"f", 0.1), pack(">cd", b"d", 0.1), pack(">cBi", b"D", 2, 1990)),
        *(pack(">cBi", b"D", 9, -1), pack(">cQ", b"T", 1_700_000_000), b"t\1", b"V"),
        *(encode_sized(b"S", generate_value(dice)), encode_sized(b"x", generate_value(dice))),
    ]
    if depth > 1 or dice.random() < 0.7:
        return dice.choice(scalars)
    items = [generate_amqp_value(dice, depth + 1) for _ in range(dice.randrange(4))]
    members = [encode_member(name, item) for name, item in zip("abc", items, strict=False)]
    return dice.choice([encode_sized(b"A", b"".join(items)), encode_sized(b"F", b"".join(members))])


def encode_properties(properties: dict[str, Any], members: list[bytes]) -> worlds.RawProperties:
    """Encode the properties with pika, and put the members into its empty header table."""
    encoded = b"".join(pika.BasicProperties(headers={}, **properties).encode())
    return worlds.RawProperties(encoded.replace(b"\0\0\0\0", encode_sized(b"", b"".join(members)), 1))


def declare_failing_queue(channel: Any, name: str, dead: str) -> None:
    channel.queue_declare(dead, durable=True)
    channel.queue_declare(
        name, durable=True, arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": dead}
    )


def drain(channel: Any, queue: str, *, rejects: bool = False) -> list[tuple[Any, Any, bytes]]:
    deliveries = []
    while (delivery := channel.basic_get(queue, auto_ack=not rejects))[0]:
        deliveries.append(delivery)
        if rejects:
            channel.basic_reject(delivery[0].delivery_tag, requeue=False)
    return deliveries


def add_rabbit_source(registry: Registry, urls: dict[object, str], dead: str, topic_kind: str) -> DeadLetterSource:
    settings = {"topic_kind": topic_kind, "place_kind": "classic", "mode": "consume"}
    return registry.add_source("rabbitmq", urls[servers.run_rabbitmq], dead, **settings)


def send_through_rabbitmq(registry: Registry, dice: random.Random, fixture: Callable[[str], Any]) -> tuple[Any, Any]:
    channel, queue, dead = fixture("rabbit"), registry.topic, f"{registry.topic}.dead"
    declare_failing_queue(channel, queue, dead)
    channel.exchange_declare(queue, "topic")
    channel.queue_bind(queue, queue, "#")
    originals, members_by_body = [], {}
    for number in range(COUNT):
        body, encoding = generate_body(dice, number)
        optional = {"content_type": "text/plain", "priority": 3, "correlation_id": TEXT, "reply_to": "replies"}
        optional |= {"timestamp": 1_700_000_000, "type": "order", "app_id": "shop", "cluster_id": "eu"}
        properties = dict(dice.sample(sorted(optional.items()), dice.randrange(9)))
        properties |= {"content_encoding": encoding, "message_id": f"id-{number}" + "\0" * (number % 2)}
        names = dice.sample([*NAMES[1:], "amqp:type", "amqp:types"], dice.randrange(8))
        members_by_body[body] = [encode_member(name, generate_amqp_value(dice)) for name in names]
        key = dice.choice(["order.created", "order.cancelled", "", TEXT])
        channel.basic_publish(queue, key, body, encode_properties(properties, members_by_body[body]))
        originals.append((body, key, sorted(names), members_by_body[body], sorted(properties.items())))
    drain(channel, queue, rejects=True)
    registry.redrive(add_rabbit_source(registry, fixture("urls"), dead, "classic"), COUNT)
    arrivals = []
    for method, received, body in drain(channel, queue):
        values = {name: value for name, value in vars(received).items() if value is not None}
        members = [member for member in members_by_body.get(body, []) if member in received.raw]
        names = sorted(name for name in values.pop("headers") if not is_added(name))
        assert (values.pop("delivery_mode"), bool(values.pop("raw"))) == (2, True)
        arrivals.append((body, method.routing_key, names, members, sorted(values.items())))
    return originals, arrivals


def send_through_nats(registry: Registry, dice: random.Random, fixture: Callable[[str], Any]) -> tuple[Any, Any]:
    world = worlds.NatsWorld(fixture("urls")[servers.run_nats])
    dead, originals = world.place(), []
    world.query(lambda js: js.add_stream(StreamConfig(name=registry.topic, subjects=[registry.topic])))
    for number in range(COUNT):
        names = dice.sample([name for name in NAMES if name != "nats-like"], dice.randrange(6))
        headers = {name: dice.choice(["nl", TEXT, "a: b", "19.90"]) for name in names} | {"Nats-Msg-Id": f"id-{number}"}
        originals.append((generate_body(dice, number)[0], sorted(headers.items())))
    world.put(dead, *[(body, (*headers, ("Nats-Expected-Stream", dead.name)), None, "") for body, headers in originals])
    job = registry.redrive(registry.add_source("nats", world.url, dead.name), COUNT)
    assert list_differences(job)["The header Nats-Expected-Stream is removed."] == COUNT

    async def fetch(js: Any) -> Any:
        return await (await js.pull_subscribe(registry.topic)).fetch(COUNT)

    return originals, [
        (message.data, sorted(pair for pair in message.headers.items() if not is_added(pair[0])))
        for message in world.query(fetch)
    ]


def send_through_redis(registry: Registry, dice: random.Random, fixture: Callable[[str], Any]) -> tuple[Any, Any]:
    with closing(worlds.RedisStreamsWorld(fixture("urls")[None])) as world:
        client: Any = world.client
        dead, originals = world.place(), []
        client.xgroup_create(registry.topic, "workers", mkstream=True)
        client.set_response_callback("XRANGE", lambda entries, **_: entries)
        for number in range(COUNT):
            names = [b"\xff name", *(name.encode() for name in NAMES)]
            fields = [(dice.choice([b"body", b"body", b"payload"]), generate_body(dice, number)[0])]
            fields += [(dice.choice(names), generate_value(dice)) for _ in range(dice.randrange(6))]
            client.execute_command("XADD", dead.name, "*", *(word for field in fields for word in field))
            originals.append(fields)
        registry.redrive(registry.add_source("redis-streams", world.url, dead.name), COUNT)
        entries = [zip(words[::2], words[1::2], strict=True) for _, words in client.xrange(registry.topic)]
        return originals, [[field for field in fields if not is_added(field[0])] for fields in entries]


def send_through_sqs(registry: Registry, dice: random.Random, fixture: Callable[[str], Any]) -> tuple[Any, Any]:
    world = worlds.SqsWorld(fixture("urls")[servers.run_sqs])
    dead, originals = world.place(), []
    world.client.create_queue(QueueName=registry.topic)
    choices = [
        {"DataType": "String", "StringValue": f" {TEXT} "},
        {"DataType": "Number.eur", "StringValue": "19.90"},
        {"DataType": "Binary", "BinaryValue": b"\xff\0"},
    ]
    for number in range(COUNT):
        body, trace = f'{{ "n":{number}.10, "name":"{TEXT}"}}\r\n', f"Root=1-5759e988-{number:024x}"
        attributes = {name: dice.choice(choices) for name in dice.sample(NAMES, number % 11)}
        system = {"AWSTraceHeader": {"DataType": "String", "StringValue": trace}}
        message = {"MessageBody": body, "MessageAttributes": attributes, "MessageSystemAttributes": system}
        world.client.send_message(QueueUrl=world.get_queue_url(dead), **message)
        originals.append((body, json.dumps(attributes, sort_keys=True, default=repr), trace, len(attributes) < 10))
    job = registry.redrive(registry.add_source("sqs", world.url, dead.name, mode="consume"), COUNT)
    assert [count for text, count in list_differences(job).items() if "x-registry-attempt" in text] == [2]
    arrivals = []
    for message in world.receive_all(QueueAddress(world.url, registry.topic)):
        received: Any = message["MessageAttributes"]
        original_attributes = json.dumps(
            {name: received[name] for name in received if not is_added(name)}, sort_keys=True, default=repr
        )
        system_attributes: Any = message["Attributes"]
        arrivals.append(
            (
                message["Body"],
                original_attributes,
                system_attributes["AWSTraceHeader"],
                "x-registry-attempt" in received,
            )
        )
    return originals, arrivals


@pytest.mark.parametrize(
    "send_through", [send_through_kafka, send_through_rabbitmq, send_through_nats, send_through_redis, send_through_sqs]
)
def test_body_key_headers_and_properties_survive_a_redrive(
    send_through: Any, registry: Registry, request: pytest.FixtureRequest
) -> None:
    originals, arrivals = send_through(registry, random.Random(SEED), request.getfixturevalue)
    assert len(originals) == COUNT
    assert sorted(arrivals, key=repr) == sorted(originals, key=repr)


def test_kafka_redrive_respects_the_topic_size_limit(registry: Registry, urls: Any) -> None:
    server, _ = urls[servers.run_real_kafka]
    dead = f"{registry.topic}.dead"
    create_topics(server, registry.topic, max_bytes=3_000_000)
    create_topics(server, dead)
    incompressible = random.Random(SEED).randbytes(4_000_000)
    bodies = [incompressible[:1_020_000], incompressible[:2_900_000], b"compressible " * 700_000]
    producer = Producer({"bootstrap.servers": server, "message.max.bytes": 12_000_000})
    for body in bodies:
        producer.produce(dead, body)
    assert producer.flush(20) == 0
    source = registry.add_source("kafka", f"kafka://{server}", dead)
    registry.redrive(source, 3)
    assert [record.value() for record in read_topic(server, registry.topic, 3)] == bodies
    letters.collect(source, BrokerMessage("too large", incompressible))
    [item] = redriving.drive(redriving.start_redrive(source, by=registry.oncall)).items.all()
    assert (item.state, item.is_unfit, item.note) == ("refused", True, "Broker: Message size too large")


@pytest.mark.parametrize(
    ("partitioner", "of_producer"),
    [("original", "consistent_random"), ("crc32", "consistent_random"), ("fnv1a", "fnv1a"), ("murmur2", "murmur2")],
)
def test_kafka_keys_arrive_in_their_producers_partition(
    registry: Registry, urls: Any, partitioner: str, of_producer: str
) -> None:
    server, _ = urls[servers.run_real_kafka]
    dead, reference = f"{registry.topic}.dead", f"{registry.topic}.reference"
    create_topics(server, registry.topic, reference, dead, partitions=5)
    producer = Producer({"bootstrap.servers": server, "partitioner": of_producer})
    for number in range(11):
        producer.produce(reference, b"{}", f"order-{number}")
    assert producer.flush(20) == 0
    partitions = {record.key(): record.partition() for record in read_topic(server, reference, 11, partitions=5)}
    for key, partition in partitions.items():
        # A chosen partitioner also applies after partitions were added, when the header is outdated.
        header_partition = partition if partitioner == "original" else 0
        failure: Any = {"dead-letter-topic": registry.topic, "dead-letter-partition": str(header_partition)}
        producer.produce(dead, b"{}", key, headers=failure)
    assert producer.flush(20) == 0
    registry.redrive(registry.add_source("kafka", f"kafka://{server}", dead, partitioner=partitioner), 11)
    arrivals = read_topic(server, registry.topic, 11, partitions=5)
    assert {record.key(): record.partition() for record in arrivals} == partitions


@pytest.mark.parametrize("topic", ["{}:order.created"], indirect=True)
def test_an_exchange_gets_its_own_messages_with_their_routing_keys(registry: Registry, rabbit: Any, urls: Any) -> None:
    exchange = registry.topic.partition(":")[0]
    other, queue, dead = f"{exchange}.payments", f"{exchange}.worker", f"{exchange}.dead"
    declare_failing_queue(rabbit, queue, dead)
    for name in (exchange, other):
        rabbit.exchange_declare(name, "topic")
        rabbit.queue_bind(queue, name, "#")
    for name, key in ((exchange, "order.created"), (exchange, "order.cancelled"), (other, "payment.made")):
        rabbit.basic_publish(name, key, key.encode())
    drain(rabbit, queue, rejects=True)
    job = registry.redrive(add_rabbit_source(registry, urls, dead, "exchange"), 3)
    assert [(method.exchange, method.routing_key, body) for method, _, body in drain(rabbit, queue)] == [
        (exchange, "order.created", b"order.created"),
        (exchange, "order.cancelled", b"order.cancelled"),
    ]
    assert job.plan["other_origins"] == [{"origin": f"exchange {other}", "letters": 1}]


def test_routing_key_naming_another_queue_sends_no_copy(registry: Registry, rabbit: Any, urls: Any) -> None:
    queue, neighbour, dead = registry.topic, f"{registry.topic}.neighbour", f"{registry.topic}.dead"
    declare_failing_queue(rabbit, queue, dead)
    declare_failing_queue(rabbit, neighbour, dead)
    rabbit.queue_bind(queue, "amq.direct", neighbour)
    rabbit.basic_publish("amq.direct", neighbour, b"ours")
    rabbit.basic_publish("", neighbour, b"theirs")
    drain(rabbit, queue, rejects=True)
    drain(rabbit, neighbour, rejects=True)
    job = registry.redrive(add_rabbit_source(registry, urls, dead, "classic"), 2)
    assert [(method.routing_key, body) for method, _, body in drain(rabbit, queue)] == [(queue, b"ours")]
    assert drain(rabbit, neighbour) == []
    assert "the original may name another queue" in job.items.get(state="sent").attempts.get().why


def test_plan_lists_removed_rabbitmq_headers_and_properties(registry: Registry, rabbit: Any, urls: Any) -> None:
    dead = f"{registry.topic}.dead"
    declare_failing_queue(rabbit, registry.topic, dead)
    properties = pika.BasicProperties(user_id="tests", expiration="600000", headers={"CC": ["nowhere"]})
    rabbit.basic_publish("", dead, b"order", properties)
    job = registry.redrive(add_rabbit_source(registry, urls, dead, "classic"), 1)
    assert list(list_differences(job))[:3] == [
        "The header CC is removed.",
        "The property expiration is removed.",
        "The property user_id is removed.",
    ]


@pytest.mark.parametrize("kind", ["classic", "quorum"])
def test_a_message_that_fails_again_keeps_its_routing_key(
    registry: Registry, rabbit: Any, urls: Any, kind: str
) -> None:
    queue, dead = registry.topic, f"{registry.topic}.dead"
    rabbit.exchange_declare(dead, "direct")
    rabbit.queue_declare(dead, durable=True)
    rabbit.queue_bind(dead, dead, f"{queue}.created")
    rabbit.queue_declare(queue, durable=True, arguments={"x-queue-type": kind, "x-dead-letter-exchange": dead})
    rabbit.queue_bind(queue, "amq.direct", f"{queue}.created")
    rabbit.basic_publish("amq.direct", f"{queue}.created", b"order")
    drain(rabbit, queue, rejects=True)
    source = add_rabbit_source(registry, urls, dead, kind)
    registry.redrive(source, 1)
    [(method, properties, _)] = drain(rabbit, queue, rejects=True)
    assert (method.routing_key, "BCC" in properties.headers) == (f"{queue}.created", False)
    wait_until(lambda: collecting.collect(source.pk) == 1)
    assert list(source.letters.order_by("pk").values_list("state", "origin_conflict")) == [
        ("returned", ""),
        ("open", ""),
    ]


def test_sqs_message_with_a_single_free_attribute_is_recognized_again(registry: Registry, urls: Any) -> None:
    world = worlds.SqsWorld(urls[servers.run_sqs])
    dead = world.place()
    world.client.create_queue(QueueName=registry.topic)
    world.put(dead, (b"order", tuple((name, "x") for name in NAMES[:9]), None, ""))
    source = registry.add_source("sqs", world.url, dead.name, mode="consume")
    registry.redrive(source, 1)
    [message] = world.receive_all(QueueAddress(world.url, registry.topic))
    attributes = message["MessageAttributes"]
    world.client.send_message(
        QueueUrl=world.get_queue_url(dead), MessageBody=message["Body"], MessageAttributes=attributes
    )
    collecting.collect(source.pk)
    assert redriving.list_states(source) == ["returned", "open"]


def test_a_message_that_waited_for_a_retry_returns_to_its_queue(registry: Registry, rabbit: Any, urls: Any) -> None:
    queue, pause, dead = registry.topic, f"{registry.topic}.later", f"{registry.topic}.dead"
    rabbit.queue_declare(dead, durable=True)
    for name, target, extra_args in ((queue, pause, {}), (pause, dead, {"x-message-ttl": 1})):
        rabbit.queue_declare(
            name,
            durable=True,
            arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": target, **extra_args},
        )
    rabbit.basic_publish("", queue, b"order")
    drain(rabbit, queue, rejects=True)
    registry.redrive(add_rabbit_source(registry, urls, dead, "classic"), 1)
    assert [body for *_, body in drain(rabbit, queue)] == [b"order"]


@pytest.mark.parametrize("topic", ["{}.orders.*"], indirect=True)
def test_nats_messages_return_to_their_own_subject(registry: Registry, urls: Any) -> None:
    stream, subjects = registry.topic.partition(".")[0], ("orders.created", "orders.cancelled", "payments.made")
    world = worlds.NatsWorld(urls[servers.run_nats])

    async def fail(js: Any) -> None:
        advisories = f"$JS.EVENT.ADVISORY.CONSUMER.MSG_TERMINATED.{stream}.>"
        await js.add_stream(StreamConfig(name=f"{stream}-dead", subjects=[advisories]))
        await js.add_stream(StreamConfig(name=stream, subjects=[f"{stream}.>"]))
        for subject in subjects:
            await js.publish(f"{stream}.{subject}", subject.encode())
        for message in await (await js.pull_subscribe(f"{stream}.>", "worker")).fetch(3):
            await message.term()

    async def read_new(js: Any) -> Any:
        last = (await js.stream_info(stream)).state.last_seq
        return [await js.get_msg(stream, sequence) for sequence in range(4, last + 1)]

    world.query(fail)
    job = registry.redrive(registry.add_source("nats", world.url, f"{stream}-dead"), 3)
    arrivals = {message.subject: message.data for message in world.query(read_new)}
    assert arrivals == {f"{stream}.{subject}": subject.encode() for subject in subjects[:2]}
    assert job.plan["other_origins"] == [{"origin": f"{stream}.payments.made", "letters": 1}]


@pytest.mark.parametrize("topic", ["{}.fifo"], indirect=True)
def test_a_reopened_message_is_not_dropped_as_a_duplicate(registry: Registry, urls: Any) -> None:
    world = worlds.SqsWorld(urls[servers.run_sqs])
    dead = world.create_fifo_queue()
    world.client.create_queue(QueueName=registry.topic, Attributes={"FifoQueue": "true"})
    world.client.send_message(
        QueueUrl=world.get_queue_url(dead), MessageBody="1", MessageGroupId="g", MessageDeduplicationId="1"
    )
    source = registry.add_source("sqs", world.url, dead.name, mode="consume")
    registry.redrive(source, 1)
    actions.reopen(source, [source.letters.get().pk], reason="It never arrived", by=registry.oncall)
    registry.redrive(source, 1)
    arrivals = world.receive_all(QueueAddress(world.url, registry.topic))
    assert [message["Attributes"]["MessageGroupId"] for message in arrivals] == ["g", "g"]
