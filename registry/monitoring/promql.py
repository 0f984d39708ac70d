"""Asks a telemetry server, an Alertmanager, or the Prometheus that PROMETHEUS_URL names."""

import base64
import json
import re
import ssl
import time
from http import HTTPStatus
from typing import Any
from urllib.parse import urlencode

import httpcore2
from cryptography.fernet import InvalidToken
from django.conf import settings
from pydantic_core import from_json

from registry.background import back_off
from registry.models import TelemetryServer
from registry.models.monitoring.telemetry import ConnectedServer
from registry.outgoing import outgoing_http, outgoing_routes
from registry.support import sealing, tls
from registry.telemetry.readings import Series

QUERY_TIMEOUT_S = 20.0
READING_TIMEOUT_S = 100.0
PAGE_TIMEOUT_S = 2.0
TEST_TIMEOUT_S = 5.0
QUERY_PATH = "/api/v1/query"
MAX_ANSWER_SIZE = 64_000_000
MALFORMED = (ValueError, KeyError, TypeError, IndexError, AttributeError, RecursionError)
_DROPS_SERIES = re.compile("mix of|incompatible|missing or has a malformed")
_INVALID_URL = "PROMETHEUS_URL is not a URL such as http://prometheus.example.com:9090."
_NOT_PROMETHEUS = "The answer is not from the API of Prometheus. Check the URL, and whether it leads to a sign-in page."


class ServerError(Exception):
    """The server can't be used. The message says why."""


class QueryError(Exception):
    """The server works, but one query has no complete result. The message says why."""


class Client:
    """The queries of one reading. They are all evaluated for the same time, and share a time limit."""

    def __init__(self, server: ConnectedServer, at_s: float, timeout_s: float = READING_TIMEOUT_S) -> None:
        self.url = server.url
        self.destination = f"{'telemetry' if isinstance(server, TelemetryServer) else 'alertmanager'}/{server.pk}"
        self.at_s = at_s
        self.headers = _build_headers(server)
        self.tls = _create_tls_context(server)
        self.ends_at = time.monotonic() + timeout_s

    def query(self, expression: str) -> list[Series]:
        response = self._send(QUERY_PATH, {"query": expression, "time": f"{self.at_s:.3f}"})
        if len(response.body) >= MAX_ANSWER_SIZE:
            raise QueryError(f"The answer is larger than {MAX_ANSWER_SIZE // 1_000_000} MB. Set a label filter.")
        try:
            return _parse_answer(from_json(response.body))
        except MALFORMED:
            is_ok = response.status == HTTPStatus.OK
            raise ServerError(
                _NOT_PROMETHEUS if is_ok else f"The server answers with status {response.status}."
            ) from None

    def fetch(self, path: str) -> Any:
        """Return the JSON at a path, or None if the server has none there."""
        return _parse_document(self._send(path))

    def fetch_text(self, path: str) -> str:
        response = self._send(path)
        if response.status != HTTPStatus.OK:
            raise ServerError(f"The server answers with status {response.status}.")
        return response.body.decode(errors="replace")

    def _send(self, path: str, form: dict[str, str] | None = None) -> outgoing_http.Response:
        timeout_s = min(QUERY_TIMEOUT_S, self.ends_at - time.monotonic())
        if timeout_s <= 0:
            raise ServerError(f"The server needs more than {READING_TIMEOUT_S:.0f} seconds for one reading.")
        if problem := back_off.find_problem(self.destination):
            raise ServerError(problem)
        try:
            response = _request(
                self.url + path,
                form,
                self.headers,
                allowed=settings.TELEMETRY_NETWORKS,
                timeout_s=timeout_s,
                tls=self.tls,
                ends_at=time.monotonic() + timeout_s,
            )
        except outgoing_http.BlockedAddressError as error:
            raise ServerError(f"{error}. An operator can add its network to TELEMETRY_NETWORKS.") from None
        except outgoing_http.RequestError as error:
            problem = f"The server doesn't answer ({error})."
            back_off.record_failure(self.destination, problem)
            raise ServerError(problem) from None
        back_off.forget(self.destination)
        if response.status in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN):
            raise ServerError(f"The server refuses the credentials or the tenant ({response.status}).")
        return response


def find_problem(server: TelemetryServer) -> str:
    """Send one small query while a page waits. Return why it fails, or ""."""
    try:
        Client(server, time.time(), TEST_TIMEOUT_S).query("vector(1)")
    except (ServerError, QueryError) as error:
        return str(error)
    return ""


def query_prometheus(expression: str, timeout_s: float = PAGE_TIMEOUT_S) -> list[Series]:
    """Ask the Prometheus that PROMETHEUS_URL names. Raises ServerError."""
    response = _ask_prometheus(QUERY_PATH, {"query": expression}, timeout_s)
    if response.status != HTTPStatus.OK:
        raise ServerError(f"Prometheus responded {response.status}.")
    try:
        return _parse_series(json.loads(response.body.decode(errors="replace")))
    except MALFORMED:
        raise ServerError("Prometheus returned an unexpected response.") from None


def fetch_from_prometheus(path: str) -> Any:
    return _parse_document(_ask_prometheus(path, None, QUERY_TIMEOUT_S))


def _ask_prometheus(path: str, form: dict[str, str] | None, timeout_s: float) -> outgoing_http.Response:
    url = settings.PROMETHEUS_URL.rstrip("/")
    headers = {"Authorization": f"Bearer {settings.PROMETHEUS_TOKEN}"} if settings.PROMETHEUS_TOKEN else {}
    try:
        response = _request(url + path, form, headers, timeout_s=timeout_s, is_from_settings=True)
    except httpcore2.UnsupportedProtocol, TypeError, ValueError:  # httpcore2 raises TypeError for other than ASCII
        raise ServerError(_INVALID_URL) from None
    except outgoing_http.RequestError as error:
        if isinstance(error.cause, ValueError):
            raise ServerError(_INVALID_URL) from None
        # Everyone can read this message, and httpcore2's own text can repeat the token.
        reason = error.cause if isinstance(error.cause, OSError) else type(error.cause).__name__
        raise ServerError(f"Prometheus does not respond ({reason}).") from None
    if response.status == HTTPStatus.UNAUTHORIZED and "@" in url:
        raise ServerError("Prometheus responded 401. A password in PROMETHEUS_URL is not sent: set PROMETHEUS_TOKEN.")
    return response


def _request(url: str, form: dict[str, str] | None, headers: dict[str, str], **options: Any) -> outgoing_http.Response:
    if form is None:
        return outgoing_http.send("GET", url, b"", headers, max_size=MAX_ANSWER_SIZE, **options)
    headers = {"Content-Type": "application/x-www-form-urlencoded", **headers}
    return outgoing_http.send("POST", url, urlencode(form).encode(), headers, max_size=MAX_ANSWER_SIZE, **options)


def _parse_document(response: outgoing_http.Response) -> Any:
    if response.status >= HTTPStatus.INTERNAL_SERVER_ERROR or response.status == HTTPStatus.TOO_MANY_REQUESTS:
        raise ServerError(f"The server answers with status {response.status}.")
    try:
        return from_json(response.body) if response.status == HTTPStatus.OK else None
    except ValueError:
        return None


def _parse_answer(answer: Any) -> list[Series]:
    if answer["status"] == "error":
        raise QueryError(f"The server refuses a query: {str(answer['error'])[:300]}")
    # Thanos warns, and VictoriaMetrics sets a flag, if some of their stores didn't answer.
    warnings = [warning for warning in answer.get("warnings") or () if not _is_harmless(warning)]
    if warnings or answer.get("isPartial"):
        raise QueryError(f"The server's answer is incomplete. {' '.join(warnings)[:300]}".strip())
    if answer["data"]["resultType"] != "vector":
        raise QueryError("A query doesn't return series.")
    return _parse_series(answer)


def _is_harmless(warning: str) -> bool:
    """Prometheus leaves out the series whose histograms it can't combine, and only warns of that."""
    if warning.startswith("PromQL warning"):
        return not _DROPS_SERIES.search(warning)
    return warning.startswith("PromQL ") or "info annotations omitted" in warning


def _parse_series(answer: Any) -> list[Series]:
    return [(_check_labels(series["metric"]), float(series["value"][1])) for series in answer["data"]["result"]]


def _check_labels(labels: dict[str, str]) -> dict[str, str]:
    "".join(labels.values())  # Raises TypeError unless all are texts.
    return labels


def _build_headers(server: ConnectedServer) -> dict[str, str]:
    headers = {server.tenant_header: server.tenant} if server.tenant else {}
    try:
        secret = (
            sealing.get_cipher(sealing.TELEMETRY).decrypt(server.sealed_secret).decode() if server.sealed_secret else ""
        )
    except InvalidToken:
        raise ServerError("The password or token was encrypted with another SECRET_KEY. Enter it again.") from None
    if server.username:
        headers["Authorization"] = f"Basic {base64.b64encode(f'{server.username}:{secret}'.encode()).decode()}"
    elif secret:
        headers["Authorization"] = f"Bearer {secret}"
    return headers


def _create_tls_context(server: ConnectedServer) -> ssl.SSLContext | None:
    if not server.url.startswith("https:"):
        return None
    if not server.authority:
        return outgoing_routes.current.create_tls_context()
    return tls.create_context(authorities=server.authority)
