"""Long polling and the event stream: immediate events, resumed connections, and no events about other systems'
integrations.
"""

import asyncio
import contextlib
import json
import socket
from typing import Any
from unittest.mock import Mock

import pytest

from registry.accounts import tokens
from registry.models import Integration, Person, Release, Token
from registry.releases import releases
from server.front.shared_state import build_bookmark
from tests.api.conftest import TokenFactory
from tests.api.conftest import foreign as foreign
from tests.server.front.conftest import Front, Reader, build_request, wait_until

ADDRESS = "/api/v1/settings/orders-to-payments"
STREAM = "/api/v1/settings/stream"


@pytest.fixture
def release(approved: Integration) -> Release:
    return Release.objects.get(integration=approved, environment__slug="production")


def follow(connection: socket.socket, token: str, **headers: str) -> Reader:
    connection.sendall(build_request(STREAM, token, **headers))
    reader = Reader(connection)
    status, response_headers = reader.read_head()
    assert (status, response_headers["content-type"], response_headers["cache-control"]) == (
        200,
        "text/event-stream",
        "no-store",
    )
    return reader


def build_hint(release: Release) -> dict[str, Any]:
    return {"integration": "orders-to-payments", "release": release.number, "etag": release.etag}


@pytest.mark.long("servers")
def test_a_long_poll_is_answered_by_the_next_release(
    front: Front, release: Release, token: tuple[Token, str], zoe: Person
) -> None:
    front.wait_for_sync()
    with front.connect() as connection:
        connection.sendall(build_request(f"{ADDRESS}?after={release.number}&wait=30", token[1]))
        assert wait_until(lambda: front.state.waiting == 1)
        newer = releases.publish(release.revision, release.environment, by=zoe)
        status, headers, body = Reader(connection).answer()
        assert (status, headers["etag"], body) == (200, newer.etag, bytes(newer.body))
    assert front.state.waiting == 0


def test_a_long_poll_of_all_settings_is_answered_by_any_release(
    front: Front, release: Release, token: tuple[Token, str], zoe: Person
) -> None:
    front.wait_for_sync()
    with front.connect() as connection:
        connection.sendall(build_request(f"/api/v1/settings?after={release.number}&wait=30", token[1]))
        assert wait_until(lambda: front.state.waiting == 1)
        newer = releases.publish(release.revision, release.environment, by=zoe)
        assert bytes(newer.body) in Reader(connection).answer()[2]


def test_long_poll_times_out_with_304(front: Front, release: Release, token: tuple[Token, str]) -> None:
    front.wait_for_sync()
    with front.connect() as connection:
        assert wait_until(lambda: len(front.list_connections()) == 1)
        [protocol] = front.list_connections()
        loop = protocol.loop
        call_later = Mock()
        protocol.loop = Mock(wraps=loop, call_later=call_later)
        connection.sendall(build_request(f"{ADDRESS}?after={release.number}&wait=30", token[1]))
        assert wait_until(lambda: call_later.called)
        seconds, time_out = call_later.call_args.args
        assert (seconds, front.state.waiting) == (30, 1)
        loop.call_soon_threadsafe(time_out)
        status, headers, _ = Reader(connection).answer()
        assert (status, headers["etag"], front.state.waiting) == (304, release.etag, 0)


def test_a_long_poll_that_ends_early_cancels_its_timer(
    front: Front, release: Release, token: tuple[Token, str]
) -> None:
    front.wait_for_sync()
    with front.connect() as connection:
        connection.sendall(build_request(f"{ADDRESS}?after={release.number}&wait=30", token[1]))
        assert wait_until(lambda: any(protocol.parked for protocol in front.list_connections()))
        protocol: Any = next(iter(front.list_connections()))
        timer, (_, _, resume) = protocol.parked, protocol.waits_for
        protocol.loop.call_soon_threadsafe(resume)
        assert Reader(connection).answer()[0] == 304
        assert timer.cancelled()


def test_long_poll_returns_immediately_if_the_answer_is_known(
    front: Front, release: Release, token: tuple[Token, str]
) -> None:
    front.wait_for_sync()
    for after in (release.number - 1, release.number + 5):
        assert front.query(build_request(f"{ADDRESS}?after={after}&wait=30", token[1]))[0] == 200
    assert front.query(build_request("/api/v1/settings/unknown?after=1&wait=30", token[1]))[0] == 404


def test_disconnected_long_poll_is_removed(front: Front, release: Release, token: tuple[Token, str]) -> None:
    front.wait_for_sync()
    with front.connect() as connection:
        connection.sendall(build_request(f"{ADDRESS}?after={release.number}&wait=30", token[1]))
        assert wait_until(lambda: front.state.waiting == 1)
    assert wait_until(lambda: front.state.waiting == 0)


@pytest.mark.long("servers")
def test_request_pipelined_behind_a_long_poll_closes_the_connection(
    front: Front, release: Release, token: tuple[Token, str]
) -> None:
    front.wait_for_sync()
    with front.connect() as connection:
        connection.sendall(
            build_request(f"{ADDRESS}?after={release.number}&wait=1", token[1]) + build_request(ADDRESS, token[1])
        )
        reader = Reader(connection)
        assert reader.answer()[0] == 304
        with pytest.raises(EOFError):
            reader.read_head()


@pytest.mark.long("servers")
def test_follower_receives_each_release_in_order(
    front: Front, release: Release, token: tuple[Token, str], zoe: Person
) -> None:
    front.wait_for_sync()
    with front.connect() as connection:
        reader = follow(connection, token[1])
        assert reader.read_event() == {"event": "bookmark", "id": str(release.number), "data": "{}"}
        for _ in range(3):
            newer = releases.publish(release.revision, release.environment, by=zoe)
            event = reader.read_event()
            assert (event["event"], event["id"]) == ("release", str(newer.number))
            assert json.loads(event["data"]) == build_hint(newer)
            assert front.query(build_request(ADDRESS, token[1]))[1]["etag"] == newer.etag


@pytest.mark.parametrize(
    ("last_id", "expected"), [("1", [3]), ("0", [3]), ("3", []), ("99", [3]), ("x", [3]), ("", []), ("9" * 30, [3])]
)
def test_a_follower_resumes_after_the_last_id_it_saw(
    front: Front, release: Release, token: tuple[Token, str], zoe: Person, last_id: str, expected: list[int]
) -> None:
    for _ in range(2):
        newest = releases.publish(release.revision, release.environment, by=zoe)
    front.wait_for_sync()
    with front.connect() as connection:
        reader = follow(connection, token[1], **({"Last_Event_ID": last_id} if last_id else {}))
        events = [reader.read_event() for _ in range(len(expected) + 1)]
    assert [int(event["id"]) for event in events] == [*expected, newest.number]
    assert [event["event"] for event in events] == ["release"] * len(expected) + ["bookmark"]


@pytest.mark.long("servers")
def test_front_that_is_behind_its_follower_answers_503(
    front: Front, release: Release, token: tuple[Token, str]
) -> None:
    """The front may have started with an older snapshot. In that case, a higher number doesn't mean that the database
    was restored.
    """
    front.wait_for_sync()
    front.state.feed.stop()
    front.state.feed.join(10)
    ahead = str(release.number + 1)
    assert front.query(build_request(STREAM, token[1], Last_Event_ID=ahead))[0] == 503
    assert front.query(build_request(f"{ADDRESS}?after={ahead}&wait=0", token[1]))[0] == 304
    with front.connect() as connection:
        assert follow(connection, token[1], Last_Event_ID=str(release.number)).read_event()["event"] == "bookmark"


def test_unrelated_followers_only_receive_bookmarks(
    front: Front, release: Release, issue_service_token: TokenFactory, foreign: str, zoe: Person
) -> None:
    front.wait_for_sync()
    with front.connect() as stranger, front.connect() as elsewhere:
        readers = [follow(stranger, foreign), follow(elsewhere, issue_service_token("order-service", "staging")[1])]
        for reader in readers:
            assert reader.read_event()["event"] == "bookmark"
        newer = releases.publish(release.revision, release.environment, by=zoe)
        front.wait_for_sync()
        send_heartbeat(front)
        assert readers[0].read_event() == {
            "event": "bookmark",
            "id": str(newer.number),
            "data": "{}",
        }


def test_heartbeat_is_a_comment_without_changes(front: Front, release: Release, token: tuple[Token, str]) -> None:
    front.wait_for_sync()
    with front.connect() as connection:
        reader = follow(connection, token[1])
        reader.read_event()
        send_heartbeat(front)
        assert reader.read_chunk() == build_bookmark(release.number).split(b"\r\n", 1)[1].removesuffix(b"\r\n")
        send_heartbeat(front)
        assert reader.read_chunk() == b":\n\n"


@pytest.mark.long("servers")
def test_followers_get_spread_reconnection_delays(front: Front, release: Release, token: tuple[Token, str]) -> None:
    """The delay grows with the number of followers. They get a new one when their number changes significantly."""
    front.wait_for_sync()
    with contextlib.ExitStack() as stack:
        readers = [follow(stack.enter_context(front.connect()), token[1]) for _ in range(40)]
        assert all(500 <= read_retry(reader) < 500 + 40 * 60 for reader in readers)
        for reader in readers:
            reader.read_event()
        assert wait_until(lambda: front.state.spread_s == pytest.approx(2.4))
        send_heartbeat(front)
        delays = [read_retry(reader) for reader in readers]
        assert len(set(delays)) > 20 and max(delays) - min(delays) > 1_000
        for reader in readers:
            reader.read_event()
        send_heartbeat(front)
        assert readers[0].read_chunk() == b":\n\n", "nothing to tell while as many follow"


def read_retry(reader: Reader) -> int:
    return int(reader.read_chunk().removeprefix(b"retry: "))


def test_revoked_token_ends_its_streams(front: Front, release: Release, token: tuple[Token, str], ada: Person) -> None:
    front.wait_for_sync()
    with front.connect() as connection:
        reader = follow(connection, token[1])
        reader.read_event()
        tokens.revoke(token[0], by=ada)
        assert reader.file.readline() == b""
    assert wait_until(lambda: front.state.followers == 0)


def test_a_follower_that_does_not_read_is_dropped(front: Front, release: Release, token: tuple[Token, str]) -> None:
    front.wait_for_sync()
    with front.connect() as connection:
        follow(connection, token[1])
        assert wait_until(lambda: front.state.followers == 1)
        [grant] = [candidate for candidate in front.state.snapshot.grants.values() if candidate.followers]
        [transport] = grant.followers
        loop = front.server.servers[0].get_loop()
        for _ in range(200):
            loop.call_soon_threadsafe(transport.write, build_bookmark(1) * 2_000)
        assert wait_until(lambda: front.state.followers == 0)
    assert front.state.counts["dropped"] == 1


@pytest.mark.parametrize("authorization", ["", "Bearer nothing"])
def test_stream_needs_a_valid_token(front: Front, authorization: str) -> None:
    assert front.query(build_request(STREAM, **({"Authorization": authorization} if authorization else {})))[0] == 401


def send_heartbeat(front: Front) -> None:
    loop = front.server.servers[0].get_loop()
    asyncio.run_coroutine_threadsafe(front.state._send_heartbeats(), loop).result(10)


def test_a_request_that_announces_an_empty_body_gets_the_stream(front: Front, token: tuple[Token, str]) -> None:
    with front.connect() as connection:
        assert follow(connection, token[1], Content_Length="0").read_event()["event"] == "bookmark"
