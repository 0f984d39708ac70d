"""Behaviour that is specific to NATS: headers are lines of text with any characters, and can be repeated."""

import socket
from collections.abc import Iterator
from contextlib import closing, suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from nats.js.api import ConsumerConfig, StreamConfig

from registry.dead_letters import collecting, failure_headers, payloads
from registry.dead_letters.brokers import (
    ELSEWHERE,
    Broker,
    NoSuchPlace,
    OutgoingMessage,
    Place,
    SendStatus,
    Unreachable,
    connect,
    nats,
)
from registry.models import DeadLetter, Environment, Integration, Person
from tests import letters
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.worlds import NatsWorld, eventually

pytestmark = pytest.mark.brokers


@pytest.fixture
def world(urls: dict[object, str]) -> NatsWorld:
    return NatsWorld(urls[servers.nats])


@pytest.fixture
def place(world: NatsWorld) -> Place:
    return world.place()


@pytest.fixture
def opened(place: Place) -> Iterator[Broker]:
    held = connect("nats", place)
    yield held
    held.close()


def put_raw(place: Place, lines: bytes, body: bytes = b"{}") -> None:
    """Publish a message with these raw headers, as clients in other languages may send them, and wait until the stream
    has it.
    """
    parts = place.url.rpartition("//")[2].partition(":")
    headers = b"NATS/1.0\r\n" + lines + b"\r\n\r\n"
    sizes = f"{len(headers)} {len(headers) + len(body)}".encode()
    with socket.create_connection((parts[0], int(parts[2])), timeout=60) as line:
        line.sendall(b'CONNECT {"verbose":false,"headers":true}\r\nSUB stored 1\r\n')
        line.sendall(b"HPUB " + place.name.encode() + b" stored " + sizes + b"\r\n" + headers + body + b"\r\n")
        told = b""
        while b'"seq"' not in told:
            told += line.recv(4096)
            assert b"-ERR" not in told


def own(headers: Any) -> list[Any]:
    return [each for each in headers if not each[0].startswith("nats:")]


def test_headers_are_found_as_they_were_written(place: Place, opened: Broker) -> None:
    put_raw(
        place,
        "reason: Zeitüberschreitung — 時間切れ\r\nTwice:one\r\nTwice: two\r\nlink: http://a:1\r\nempty:\r\n"
        "encoded: =?utf-8?q?no_mail?=\r\nlines: one\ntwo: 2".encode()
        + b"\r\nlatin: Gr\xf6\xdfe",
    )
    [found] = opened.peek("", 5).messages
    assert own(found.headers) == [
        ("reason", "Zeitüberschreitung — 時間切れ"),
        ("Twice", "one"),
        ("Twice", "two"),
        ("link", "http://a:1"),
        ("empty", ""),
        ("encoded", "=?utf-8?q?no_mail?="),
        ("lines", "one\ntwo: 2"),
        ("latin", b"Gr\xf6\xdfe"),
    ]
    assert dict(found.headers)["nats:subject"] == place.name


def test_headers_are_sent_again_as_they_were_found(world: NatsWorld, place: Place, opened: Broker) -> None:
    put_raw(place, "reason: Größe\r\ntwice: one\r\ntwice: two".encode())
    [found] = opened.peek("", 5).messages
    assert opened.send(OutgoingMessage(found.body, found.headers)).sent == SendStatus.CONFIRMED
    again = opened.peek("", 5).messages[1]
    assert again.headers == found.headers


def test_a_header_that_is_not_text_is_not_sent_otherwise_than_it_was(place: Place, opened: Broker) -> None:
    outcome = opened.send(OutgoingMessage(b"{}", (("latin", b"Gr\xf6\xdfe"),)))
    assert (outcome.sent, "latin" in outcome.why) == (SendStatus.UNFIT, True)


def test_a_copy_is_known_by_headers_with_umlauts(place: Place, opened: Broker) -> None:
    first, again, other = (
        OutgoingMessage(b"{}", (("x-registry-attempt", attempt), ("reason", reason), ("reason", "x")), None, "id-1")
        for attempt, reason in (("1", "Größe"), ("2", "Größe"), ("3", "Grösse"))
    )
    assert [opened.send(each).sent for each in (first, again)] == [SendStatus.CONFIRMED] * 2
    assert opened.send(other).sent == SendStatus.REFUSED
    assert opened.depth().messages == 1


def test_an_umlaut_in_a_header_holds_up_no_letter(
    world: NatsWorld, place: Place, approved: Integration, ops: Person
) -> None:
    world.put(place, (b"1", (("reason", "Zeitüberschreitung"),), None, "1"), (b"2", (), None, "2"))
    at = letters.broker(Environment.objects.get(slug="production"), kind="nats", url=world.url)
    source = letters.source(approved, at, by=ops, place=place.name)
    assert collecting.collect(source.pk) == 2
    source.refresh_from_db()
    assert source.trouble == ""
    letter = DeadLetter.objects.get(wire_id="1")
    assert ("reason", "Zeitüberschreitung") in payloads.decrypt(letter).headers


def gave_up(world: NatsWorld, stream: str, *, terminates: bool) -> None:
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

    world.ask(take)


@pytest.mark.parametrize("terminates", [False, True])
def test_a_message_that_a_consumer_gave_up_is_found_where_nats_tells_of_it(world: NatsWorld, terminates: bool) -> None:
    orders = world.place()
    event = "MSG_TERMINATED" if terminates else "MAX_DELIVERIES"
    told = Place(world.url, f"{orders.name}-dead")
    subject = f"$JS.EVENT.ADVISORY.CONSUMER.{event}.{orders.name}.*"
    world.ask(lambda js: js.add_stream(StreamConfig(name=told.name, subjects=[subject])))
    world.put(orders, (b"kept", (("order", "1"),), None, "id-1"), (b"deleted", (), None, "id-2"))
    gave_up(world, orders.name, terminates=terminates)
    eventually(lambda: world.ask(lambda js: js.stream_info(told.name)).state.messages == 2)
    world.ask(lambda js: js.delete_msg(orders.name, 2))

    held = connect("nats", told)
    here, gone = held.peek("", 10).messages
    held.close()
    assert (here.body, here.message_id, here.position) == (b"kept", "id-1", "1")
    death = failure_headers.parse(here.headers)
    assert (death.origin, death.origin_position) == (orders.name, "sequence 1")
    assert (death.consumer, death.reason) == (f"{orders.name}-reader", "terminated" if terminates else "max_deliver")
    assert dict(failure_headers.strip(here.headers, "nats")) == {"order": "1"}
    assert ELSEWHERE in dict(gone.headers)


def test_what_nats_leaves_in_the_place_of_a_deleted_message_is_no_letter(place: Place, opened: Broker) -> None:
    put_raw(place, b"Nats-Marker-Reason: MaxAge", b"")
    put_raw(place, b"order: 1", b"{}")
    put_raw(place, b"Nats-Marker-Reason: MaxAge", b"")
    looked = opened.peek("", 10)
    assert [each.position for each in looked.messages] == ["2"]
    assert looked.cursor.startswith("3 ")


def test_a_stream_of_a_domain_is_found_by_it(tmp_path: Path) -> None:
    settings = tmp_path / "nats.conf"
    settings.write_text("jetstream { domain: hub }\n")
    with servers.nats(tmp_path, "-c", str(settings)) as url:
        place = NatsWorld(url).place()
        for domain, messages in (("hub", 0), ("", 0)):
            held = connect("nats", replace(place, url=f"{url}?domain={domain}" if domain else url))
            assert held.depth().messages == messages
            held.close()
        other = connect("nats", replace(place, url=f"{url}?domain=leaf"))
        with pytest.raises(NoSuchPlace):
            other.depth()
        other.close()


def test_a_name_with_a_dot_is_the_only_subject_of_a_stream(world: NatsWorld) -> None:
    world.ask(lambda js: js.add_stream(StreamConfig(name="ALONE", subjects=["alone.dead"])))
    world.ask(lambda js: js.add_stream(StreamConfig(name="SHARED", subjects=["shared.>"])))
    place = Place(world.url, "alone.dead")
    world.put(place, (b"{}", (), None, "evt-1"))
    with closing(nats.JetStream(place)) as held:
        assert [each.message_id for each in held.peek("", 10).messages] == ["evt-1"]
    for subject, named in (("shared.dead", "SHARED"), ("missing.dead", "missing")):
        with closing(connect("nats", Place(world.url, subject))) as other, pytest.raises(NoSuchPlace, match=named):
            other.depth()


def test_a_missing_permission_is_named(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    settings = tmp_path / "nats.conf"
    settings.write_text("authorization { users: [{user: u, password: p, permissions: {publish: other}}] }\n")
    with (
        servers.nats(tmp_path, "-c", str(settings)) as url,
        closing(connect("nats", Place(url.replace("//", "//u:p@"), "dead"))) as held,
    ):
        monkeypatch.setattr(nats, "TIMEOUT_S", 1)
        with pytest.raises(Unreachable, match=r"(?i)stream\.info\.dead"):
            held.depth()
