"""Every response has a request ID and security headers."""

import logging
from collections.abc import Iterator

import pytest
from django.http import HttpRequest, HttpResponse
from django.test import RequestFactory
from pytest_django.fixtures import Settings

from registry.support import origin
from server.middleware import STRICT_POLICY, RequestLogMiddleware, SecurityHeadersMiddleware


def echo_origin(request: HttpRequest) -> HttpResponse:
    current = origin.current.get()
    return HttpResponse(f"{current.ip} {current.request_id}")


@pytest.fixture
def requests() -> Iterator[RequestFactory]:
    yield RequestFactory()
    assert origin.current.get() == origin.Origin(), "the origin of a request ends with it"


def test_a_sane_request_id_is_taken_and_echoed(requests: RequestFactory) -> None:
    response = RequestLogMiddleware(echo_origin)(requests.get("/", headers={"X-Request-ID": "order-42/a"}))
    assert (response["X-Request-ID"], response.content) == ("order-42/a", b"127.0.0.1 order-42/a")  # type: ignore[attr-defined]


@pytest.mark.parametrize("request_id", ["", "a b", "x" * 129, "-dash", "é", "a\tb", '{"a":1}'])
def test_unsafe_request_id_is_replaced(requests: RequestFactory, request_id: str) -> None:
    response = RequestLogMiddleware(echo_origin)(requests.get("/", headers={"X-Request-ID": request_id}))
    assert (len(response["X-Request-ID"]), response["X-Request-ID"] == request_id) == (36, False)


def test_each_request_is_logged_as_one_structured_line(
    requests: RequestFactory, caplog: pytest.LogCaptureFixture
) -> None:
    with caplog.at_level(logging.INFO, "server.request"):
        RequestLogMiddleware(echo_origin)(requests.get("/integrations/?q=secret", headers={"X-Request-ID": "abc"}))
    [line] = caplog.records
    facts = {name: vars(line)[name] for name in ("method", "path", "status", "request_id", "ip")}
    expected = {"method": "GET", "path": "/integrations/", "status": 200, "request_id": "abc", "ip": "127.0.0.1"}
    assert (facts, "secret" in line.getMessage()) == (expected, False)


def test_successful_probes_are_not_logged(requests: RequestFactory, caplog: pytest.LogCaptureFixture) -> None:
    with caplog.at_level(logging.INFO, "server.request"):
        RequestLogMiddleware(echo_origin)(requests.get("/healthz/live"))
        RequestLogMiddleware(lambda _: HttpResponse(status=503))(requests.get("/healthz/ready"))
    assert [vars(line)["path"] for line in caplog.records] == ["/healthz/ready"]


@pytest.mark.parametrize(
    ("behind_proxy", "forwarded", "ip"),
    [
        (False, "203.0.113.7", "127.0.0.1"),
        (True, "203.0.113.7", "203.0.113.7"),
        (True, "1.2.3.4, 203.0.113.7", "203.0.113.7"),
        (True, "1.2.3.4:1, 203.0.113.7:51234", "203.0.113.7"),
        (True, "[2001:db8::7]:51234", "2001:db8::7"),
        (True, "[2001:db8::7]", "2001:db8::7"),
        (True, "2001:db8::7:80", "2001:db8::7:80"),
        (True, "<script>", ""),
    ],
)
def test_the_address_is_the_one_the_proxy_added(
    requests: RequestFactory, settings: Settings, behind_proxy: bool, forwarded: str, ip: str
) -> None:
    settings.BEHIND_PROXY = behind_proxy
    request = requests.get("/", headers={"X-Forwarded-For": forwarded, "X-Request-ID": "abc"})
    response = RequestLogMiddleware(echo_origin)(request)
    assert response.content == f"{ip} abc".encode()  # type: ignore[attr-defined]


def test_default_csp_is_strict_and_views_can_set_their_own(requests: RequestFactory) -> None:
    def respond_with_policy(request: HttpRequest) -> HttpResponse:
        return HttpResponse(headers={"Content-Security-Policy": "default-src 'none'"})

    strict, brought = (
        SecurityHeadersMiddleware(respond)(requests.get("/")) for respond in (echo_origin, respond_with_policy)
    )
    assert "unsafe" not in STRICT_POLICY
    assert (strict["Content-Security-Policy"], brought["Content-Security-Policy"]) == (
        STRICT_POLICY,
        "default-src 'none'",
    )
