"""Behaviour that is specific to NATS: headers are lines of text with any characters, and can be repeated."""

import socket
from collections.abc import Iterator
from contextlib import closing, suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from nats.js.api import ConsumerConfig, StreamConfig

from registry.dead_letters import failure_headers
from registry.dead_letters.brokers import (
    ELSEWHERE,
    Broker,
    NoSuchQueue,
    OutgoingMessage,
    QueueAddress,
    SendStatus,
    Unreachable,
    connect,
    nats,
)
from registry.dead_letters.collection import collecting
from registry.dead_letters.content import payloads
from registry.models import DeadLetter, Environment, Integration, Person
from tests import letters
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.worlds import NatsWorld, wait_until

pytestmark = pytest.mark.brokers


@pytest.fixture
def world(urls: dict[object, str]) -> NatsWorld:
    return NatsWorld(urls[servers.run_nats])


@pytest.fixture
def place(world: NatsWorld) -> QueueAddress:
    return world.place()


@pytest.fixture
def opened(place: QueueAddress) -> Iterator[Broker]:
    broker = connect("nats", place)
    yield broker
    broker.close()


def put_raw(place: QueueAddress, lines: bytes, body: bytes = b"{}") -> None:
    """Publish a message with these raw headers, as clients in other languages may send them, and wait until the stream
    has it.
    """
    parts = place.url.rpartition("//")[2].partition(":")
    headers = b"NATS/1.0\r\n" + lines + b"\r\n\r\n"
    sizes = f"{len(headers)} {len(headers) + len(body)}".encode()
    with socket.create_connection((parts[0], int(parts[2])), timeout=60) as line:
        line.sendall(b'CONNECT {"verbose":false,"headers":true}\r\nSUB stored 1\r\n')
        line.sendall(b"HPUB " + place.name.encode() + b" stored " + sizes + b"\r\n" + headers + body + b"\r\n")
        reply = b""
        while b'"seq"' not in reply:
            reply += line.recv(4096)
            assert b"-ERR" not in reply


def drop_nats_headers(headers: Any) -> list[Any]:
    return [header for header in headers if not header[0].startswith("nats:")]


def test_headers_are_read_as_written(place: QueueAddress, opened: Broker) -> None:
    put_raw(
        place,
        "reason: Zeitüberschreitung — 時間切れ\r\nTwice:one\r\nTwice: two\r\nlink: http://a:1\r\nempty:\r\n"
        "encoded: =?utf-8?q?no_mail?=\r\nlines: one\ntwo: 2".encode()
        + b"\r\nlatin: Gr\xf6\xdfe",
    )
    [message] = opened.peek("", 5).messages
    assert drop_nats_headers(message.headers) == [
        ("reason", "Zeitüberschreitung — 時間切れ"),
        ("Twice", "one"),
        ("Twice", "two"),
        ("link", "http://a:1"),
        ("empty", ""),
        ("encoded", "=?utf-8?q?no_mail?="),
        ("lines", "one\ntwo: 2"),
        ("latin", b"Gr\xf6\xdfe"),
    ]
    assert dict(message.headers)["nats:subject"] == place.name


def test_headers_are_sent_again_as_they_were_found(world: NatsWorld, place: QueueAddress, opened: Broker) -> None:
    put_raw(place, "reason: Größe\r\ntwice: one\r\ntwice: two".encode())
    [message] = opened.peek("", 5).messages
    assert opened.send(OutgoingMessage(message.body, message.headers)).sent == SendStatus.CONFIRMED
    again = opened.peek("", 5).messages[1]
    assert again.headers == message.headers


def test_binary_header_makes_a_message_unsendable(place: QueueAddress, opened: Broker) -> None:
    outcome = opened.send(OutgoingMessage(b"{}", (("latin", b"Gr\xf6\xdfe"),)))
    assert (outcome.sent, "latin" in outcome.reason) == (SendStatus.UNSENDABLE, True)


def test_duplicate_detection_handles_headers_with_umlauts(place: QueueAddress, opened: Broker) -> None:
    first, again, other = (
        OutgoingMessage(b"{}", (("x-registry-attempt", attempt), ("reason", reason), ("reason", "x")), None, "id-1")
        for attempt, reason in (("1", "Größe"), ("2", "Größe"), ("3", "Grösse"))
    )
    assert [opened.send(message).sent for message in (first, again)] == [SendStatus.CONFIRMED] * 2
    assert [opened.send(other).reason for _ in range(2)] == [nats.NEW_ID_NOTE] * 2
    assert opened.measure_depth().messages == 2


def test_umlaut_in_a_header_does_not_block_collection(
    world: NatsWorld, place: QueueAddress, approved: Integration, ops: Person
) -> None:
    world.put(place, (b"1", (("reason", "Zeitüberschreitung"),), None, "1"), (b"2", (), None, "2"))
    broker = letters.create_broker(Environment.objects.get(slug="production"), kind="nats", url=world.url)
    source = letters.create_source(approved, broker, by=ops, place=place.name)
    assert collecting.collect(source.pk) == 2
    source.refresh_from_db()
    assert source.trouble == ""
    letter = DeadLetter.objects.get(wire_id="1")
    assert ("reason", "Zeitüberschreitung") in payloads.decrypt(letter).headers


def run_failing_consumer(world: NatsWorld, stream: str, *, terminates: bool) -> None:
    """Run a consumer that gets each message once and never acknowledges it."""

    async def take(js: Any) -> None:
        reader = await js.pull_subscribe(
            stream, f"{stream}-reader", config=ConsumerConfig(max_deliver=1, ack_wait=0.05)
        )
        for message in await reader.fetch(2, timeout=5):
            await (message.term() if terminates else message.nak())
        # After the last permitted delivery, the server only gives a message up when it would deliver it again.
        with suppress(TimeoutError):
            await reader.fetch(1, timeout=0.3)

    world.query(take)


@pytest.mark.parametrize("terminates", [False, True])
def test_abandoned_message_is_read_through_its_advisory(world: NatsWorld, terminates: bool) -> None:
    orders = world.place()
    event = "MSG_TERMINATED" if terminates else "MAX_DELIVERIES"
    advisories = QueueAddress(world.url, f"{orders.name}-dead")
    subject = f"$JS.EVENT.ADVISORY.CONSUMER.{event}.{orders.name}.*"
    world.query(lambda js: js.add_stream(StreamConfig(name=advisories.name, subjects=[subject])))
    world.put(orders, (b"kept", (("order", "1"),), None, "id-1"), (b"deleted", (), None, "id-2"))
    run_failing_consumer(world, orders.name, terminates=terminates)
    wait_until(lambda: world.query(lambda js: js.stream_info(advisories.name)).state.messages == 2)
    world.query(lambda js: js.delete_msg(orders.name, 2))

    broker = connect("nats", advisories)
    kept_message, removed = broker.peek("", 10).messages
    broker.close()
    assert (kept_message.body, kept_message.message_id, kept_message.position) == (b"kept", "id-1", "1")
    failure = failure_headers.parse(kept_message.headers)
    assert (failure.origin, failure.origin_position) == (orders.name, "sequence 1")
    assert (failure.consumer, failure.reason) == (
        f"{orders.name}-reader",
        "terminated" if terminates else "max_deliver",
    )
    assert dict(failure_headers.strip(kept_message.headers, "nats")) == {"order": "1"}
    assert ELSEWHERE in dict(removed.headers)


def test_delete_marker_is_not_read_as_a_letter(place: QueueAddress, opened: Broker) -> None:
    put_raw(place, b"Nats-Marker-Reason: MaxAge", b"")
    put_raw(place, b"order: 1", b"{}")
    put_raw(place, b"Nats-Marker-Reason: MaxAge", b"")
    page = opened.peek("", 10)
    assert [message.position for message in page.messages] == ["2"]
    assert page.cursor.startswith("3 ")


def test_stream_is_found_by_its_jetstream_domain(tmp_path: Path) -> None:
    settings = tmp_path / "nats.conf"
    settings.write_text("jetstream { domain: hub }\n")
    with servers.run_nats(tmp_path, "-c", str(settings)) as url:
        place = NatsWorld(url).place()
        for domain, messages in (("hub", 0), ("", 0)):
            broker = connect("nats", replace(place, url=f"{url}?domain={domain}" if domain else url))
            assert broker.measure_depth().messages == messages
            broker.close()
        other = connect("nats", replace(place, url=f"{url}?domain=leaf"))
        with pytest.raises(NoSuchQueue):
            other.measure_depth()
        other.close()


def test_dotted_name_must_be_the_only_subject_of_a_stream(world: NatsWorld) -> None:
    world.query(lambda js: js.add_stream(StreamConfig(name="ALONE", subjects=["alone.dead"])))
    world.query(lambda js: js.add_stream(StreamConfig(name="SHARED", subjects=["shared.>"])))
    place = QueueAddress(world.url, "alone.dead")
    world.put(place, (b"{}", (), None, "evt-1"))
    with closing(nats.JetStream(place)) as broker:
        assert [message.message_id for message in broker.peek("", 10).messages] == ["evt-1"]
    for subject, expected_name in (("shared.dead", "SHARED"), ("missing.dead", "missing")):
        with (
            closing(connect("nats", QueueAddress(world.url, subject))) as other,
            pytest.raises(NoSuchQueue, match=expected_name),
        ):
            other.measure_depth()


@pytest.mark.long("brokers")
def test_a_missing_permission_is_named(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    settings = tmp_path / "nats.conf"
    settings.write_text("authorization { users: [{user: u, password: p, permissions: {publish: other}}] }\n")
    with (
        servers.run_nats(tmp_path, "-c", str(settings)) as url,
        closing(connect("nats", QueueAddress(url.replace("//", "//u:p@"), "dead"))) as broker,
    ):
        monkeypatch.setattr(nats, "TIMEOUT_S", 1)
        with pytest.raises(Unreachable, match=r"(?i)stream\.info\.dead"):
            broker.measure_depth()


def test_an_error_names_nats_once() -> None:
    with socket.socket() as closed_port:
        closed_port.bind(("127.0.0.1", 0))
        place = QueueAddress(f"nats://127.0.0.1:{closed_port.getsockname()[1]}", "dead")
        with pytest.raises(Unreachable, match=r"^NATS is not responding: (?!nats)"):
            connect("nats", place).measure_depth()
