"""The front returns the same live settings as Django, from memory."""

import hashlib
import json
import socket
import time
from datetime import timedelta

import pytest
from django.test import Client
from django.utils import timezone

from registry.accounts import tokens
from registry.authoring import lifecycle
from registry.models import Integration, Person, Release, Token
from registry.releases import releases
from tests import database
from tests.api.conftest import TokenFactory
from tests.api.conftest import foreign as foreign
from tests.server.front.conftest import Front, Reader, build_request, wait_until

ADDRESS = "/api/v1/settings/orders-to-payments"
ALL = "/api/v1/settings"
PER_RESPONSE_HEADERS = {"date", "server", "x-request-id"}
FOR_BROWSERS = {
    "content-security-policy",
    "permissions-policy",
    "x-frame-options",
    "x-content-type-options",
    "referrer-policy",
    "cross-origin-opener-policy",
}


@pytest.fixture
def release(approved: Integration) -> Release:
    return Release.objects.get(integration=approved, environment__slug="production")


READS = [
    (ADDRESS, ""),
    (ADDRESS, "{etag}"),
    (ADDRESS, "W/{etag}"),
    (ADDRESS, '"other", W/{etag}'),
    (ADDRESS, "*"),
    (ADDRESS, '"other"'),
    (ADDRESS, "{etag}x"),
    (ALL, ""),
    (ALL, '"other"'),
    (ALL, "*"),
    (f"{ADDRESS}?x=1", ""),
    (f"{ADDRESS}?after=0", ""),
    (f"{ADDRESS}?after=7&after=0&%C3%A9%0A=1", "{etag}"),
    (f"{ADDRESS}?after=1", ""),
    (f"{ADDRESS}?after=99", ""),
    ("/api/v1/settings/unknown", ""),
]


@pytest.mark.parametrize("method", ["GET", "HEAD"])
def test_the_front_and_django_agree_byte_by_byte(
    front: Front, release: Release, token: tuple[Token, str], client: Client, method: str
) -> None:
    front.wait_for_sync()
    for path, template in READS:
        conditional = {"If-None-Match": template.format(etag=release.etag)} if template else {}
        with front.connect() as connection:
            connection.sendall(build_request(path, token[1], method=method, **conditional))
            status, headers, body = Reader(connection).answer(has_body=method == "GET")
        django = getattr(client, method.lower())(path, headers={"Authorization": f"Bearer {token[1]}", **conditional})
        assert (status, body) == (django.status_code, django.content), path
        expected = {name.lower(): value for name, value in django.headers.items()}
        if status != 200:
            # For errors, the web server in front of Django adds this header. In a 304 response, it is optional.
            expected.pop("content-length", None)
            headers.pop("content-length", None)
        assert drop_varying_headers(headers) == drop_varying_headers(expected), path


def test_a_retirement_adds_a_header_and_leaves_the_body(front, release, token, client, ann):
    def read_all():
        front.wait_for_sync()
        answers = []
        for path in (ADDRESS, ALL):
            for conditional in ({}, {"If-None-Match": "*"}):
                status, headers, body = front.query(build_request(path, token[1], **conditional))
                django = client.get(path, headers={"Authorization": f"Bearer {token[1]}", **conditional})
                assert django.headers.get("X-Settings-Retired") == headers.get("x-settings-retired")
                answers.append((status, headers["etag"], body, headers.get("x-settings-retired")))
        return answers

    before = read_all()
    assert [answer[-1] for answer in before] == [None] * 4
    lifecycle.retire(release.integration, by=ann, reason="Replaced.")
    assert read_all() == [(*answer[:-1], "orders-to-payments") for answer in before]


def test_authentication_errors_match_django(front: Front, release: Release, ann: Person, client: Client) -> None:
    _, personal = tokens.issue_personal(name="laptop", person=ann, by=ann)
    front.wait_for_sync()
    for header in (None, "Bearer reg_00000000_" + "x" * 43, "Bearer", "Basic YTpi", "", f"Bearer {personal}"):
        request_headers = {} if header is None else {"Authorization": header}
        status, headers, body = front.query(build_request(ADDRESS, **request_headers))
        django = client.get(ADDRESS, headers=request_headers)
        assert (status, body) == (django.status_code, django.content), header
        expected = {name.lower(): value for name, value in django.headers.items()}
        assert drop_varying_headers(headers) == drop_varying_headers(expected | {"content-length": str(len(body))}), (
            header
        )


def test_foreign_integration_looks_like_a_missing_integration(front: Front, release: Release, foreign: str) -> None:
    front.wait_for_sync()
    existing, missing = (
        front.query(build_request(f"/api/v1/settings/{slug}", foreign)) for slug in ("orders-to-payments", "nowhere")
    )
    assert existing[0] == missing[0] == 404
    assert existing[2].replace(b"orders-to-payments", b"") == missing[2].replace(b"nowhere", b"")


@pytest.mark.long("servers")
def test_a_new_release_is_served_at_once(front: Front, release: Release, token: tuple[Token, str], zoe: Person) -> None:
    assert wait_until(lambda: front.query(build_request(ADDRESS, token[1]))[1].get("etag") == release.etag)
    newer = releases.publish(release.revision, release.environment, by=zoe)
    assert wait_until(lambda: front.query(build_request(ADDRESS, token[1]))[1]["etag"] == newer.etag, seconds=1)
    combined = front.query(build_request(ALL, token[1]))
    assert bytes(newer.body) in combined[2]
    assert combined[1]["etag"] == f'"{newer.number}-{hashlib.sha256(combined[2]).hexdigest()}"'


@pytest.mark.long("servers")
def test_token_changes_take_effect_in_the_front(
    front: Front, release: Release, issue_service_token: TokenFactory, ada: Person
) -> None:
    token, secret = issue_service_token("order-service", "production")
    assert front.query(build_request(ADDRESS, secret))[0] == 200
    tokens.revoke(token, by=ada)
    assert wait_until(lambda: front.query(build_request(ADDRESS, secret))[0] == 401, seconds=1)
    expiring, secret = issue_service_token("order-service", "production")
    assert front.query(build_request(ADDRESS, secret))[0] == 200
    Token.objects.filter(pk=expiring.pk).update(expires_at=timezone.now() - timedelta(hours=1))
    assert wait_until(lambda: front.query(build_request(ADDRESS, secret))[0] == 401, seconds=1)


@pytest.mark.long("servers")
def test_repeated_identical_request_gets_a_fresh_response(
    front: Front, release: Release, issue_service_token: TokenFactory, ada: Person, zoe: Person
) -> None:
    token, secret = issue_service_token("order-service", "production")
    front.wait_for_sync()
    with front.connect() as connection:
        reader = Reader(connection)

        def send(request: bytes) -> tuple[int, str]:
            connection.sendall(request)
            status, headers, _ = reader.answer()
            return status, headers.get("etag", "")

        read, conditional = build_request(ADDRESS, secret), build_request(ADDRESS, secret, If_None_Match=release.etag)
        for request in (read, read, conditional, conditional, build_request("/else", secret), conditional, read):
            status = 304 if request == conditional else 200
            assert send(request)[0] == status
        assert send(read) == (200, release.etag)
        newer = releases.publish(release.revision, release.environment, by=zoe)
        front.wait_for_sync()
        assert send(read) == (200, newer.etag)
        assert send(read) == (200, newer.etag)
        connection.sendall(read * 3)
        assert [reader.answer()[0] for _ in range(3)] == [200] * 3
        assert send(read)[0] == 200
        tokens.revoke(token, by=ada)
        front.wait_for_sync()
        assert send(read)[0] == 401
        assert send(read)[0] == 401


@pytest.mark.long("servers")
def test_the_use_of_a_token_is_noted(front: Front, release: Release, token: tuple[Token, str]) -> None:
    assert front.query(build_request(ADDRESS, token[1]))[0] == 200
    front.state.feed.note_due_at = 0.0

    def was_noted() -> bool:
        token[0].refresh_from_db()
        return token[0].last_used_at is not None

    assert wait_until(was_noted)


def test_pipelined_reads_are_answered_in_their_order(front: Front, release: Release, token: tuple[Token, str]) -> None:
    front.wait_for_sync()
    paths = [ADDRESS, ALL, ADDRESS, "/elsewhere", ADDRESS, ALL, "/again", ADDRESS]
    with front.connect() as connection:
        connection.sendall(b"".join(build_request(path, token[1]) for path in paths))
        reader = Reader(connection)
        bodies = [reader.answer()[2] for _ in paths]
    release_body = bytes(release.body)
    assert [body == release_body for body in bodies[:3]] == [True, False, True]
    assert release_body in bodies[1]
    # Requests that follow one for the web process are answered there as well, to keep the order.
    assert [json.loads(body)["path"] for body in bodies[3:]] == paths[3:]


def test_a_read_may_come_in_pieces(front: Front, release: Release, token: tuple[Token, str]) -> None:
    front.wait_for_sync()
    request = build_request(ADDRESS, token[1])
    with front.connect() as connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for offset in range(0, len(request), 40):
            connection.sendall(request[offset : offset + 40])
            time.sleep(0.002)
        assert Reader(connection).answer()[2] == bytes(release.body)


def test_connection_close_is_honored(front: Front, release: Release, token: tuple[Token, str]) -> None:
    front.wait_for_sync()
    with front.connect() as connection:
        connection.sendall(build_request(ADDRESS, token[1], Connection="close"))
        reader = Reader(connection)
        status, headers, body = reader.answer()
        assert (status, headers["connection"], body) == (200, "close", bytes(release.body))
        with pytest.raises(EOFError):
            reader.read_head()


@pytest.mark.parametrize(
    "request_bytes",
    [
        build_request("/api/v1/settings/%6frders-to-payments", "TOKEN"),
        build_request("/api/v1/settings/orders-to-payments/", "TOKEN"),
        build_request(ADDRESS, "TOKEN", Content_Length="2") + b"{}",
        build_request(ADDRESS, "TOKEN", method="POST", Content_Length="0"),
        build_request(f"{ADDRESS}?after=x", "TOKEN"),
        build_request(ADDRESS, "TOKEN", authorization="Bearer another"),
    ],
    ids=["encoded", "slash", "body", "POST", "bad query", "two tokens"],
)
def test_unusual_requests_are_passed_to_django(
    front: Front, release: Release, token: tuple[Token, str], request_bytes: bytes
) -> None:
    front.wait_for_sync()
    status, _, body = front.query(request_bytes.replace(b"TOKEN", token[1].encode()))
    assert status == 200
    assert request_bytes.split()[1].decode() == json.loads(body)["path"]


@pytest.mark.parametrize("where", ["one header", "many headers", "the address"])
def test_oversized_request_head_is_refused(front: Front, where: str) -> None:
    head = {
        "one header": b"GET /x HTTP/1.1\r\nHost: x\r\nX: " + b"y" * 400_000,
        "many headers": b"GET /x HTTP/1.1\r\nHost: x\r\n" + b"X: y\r\n" * 60_000,
        "the address": b"GET /" + b"x" * 400_000,
    }[where]
    with front.connect() as connection:
        try:
            connection.sendall(head)
            status = Reader(connection).read_head()[0]
        except ConnectionError:
            return
    assert status == 431


@pytest.mark.long("servers")
def test_client_that_never_reads_cannot_fill_memory(front: Front, release: Release, token: tuple[Token, str]) -> None:
    front.wait_for_sync()
    with front.connect() as connection:
        connection.settimeout(0.5)
        with pytest.raises(TimeoutError):
            connection.sendall(build_request(ADDRESS, token[1]) * 100_000)
        waiting = [
            protocol.transport.get_write_buffer_size() for protocol in list(front.server.server_state.connections)
        ]
    assert max(waiting) < 500_000


def test_idle_connection_is_closed_but_a_stream_stays_open(front: Front, token: tuple[Token, str]) -> None:
    with front.connect() as idle, front.connect() as follower:
        follower.sendall(build_request("/api/v1/settings/stream", token[1]))
        Reader(follower).read_head()
        assert wait_until(lambda: len(front.server.server_state.connections) == 2)
        for _ in range(16):
            for protocol in front.list_connections():
                front.server.servers[0].get_loop().call_soon_threadsafe(protocol.sweep)
        assert idle.recv(1) == b""
        assert len(front.server.server_state.connections) == 1


def drop_varying_headers(headers: dict[str, str]) -> dict[str, str]:
    return {name: value for name, value in headers.items() if name not in PER_RESPONSE_HEADERS | FOR_BROWSERS}


@pytest.mark.long("servers")
def test_unverifiable_token_gets_503_instead_of_401(front: Front, issue_service_token: TokenFactory) -> None:
    """After a 401 response, the client would give up, although the database is only slow."""
    token = issue_service_token("order-service", "production")[1]
    with database.as_owner() as cursor:
        cursor.execute("LOCK TABLE registry_releasecounter IN ACCESS EXCLUSIVE MODE")
        status, headers, _ = front.query(build_request(ADDRESS, token))
    assert (status, headers["retry-after"]) == (503, "5")
