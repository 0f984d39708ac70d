"""HTTP requests to the registry: settings, keys, hints and reports."""

import contextlib
import logging
import socket
import time
from collections.abc import Callable, Generator, Iterator, Mapping
from dataclasses import dataclass
from datetime import MAXYEAR, UTC, datetime
from email.utils import mktime_tz, parsedate_tz
from typing import Any
from urllib.parse import quote

import httpx

from . import bounds, forks, retry_after, spans, sse
from .acceptance import Answer, Refused
from .certificates import Cert, Verify, context
from .routes import Proxied, as_proxy, environment_proxy
from .settings import Unusable, read_object
from .tokens import NoToken, Token
from .wire import DeadlineTransport, ending_at

log = logging.getLogger("integration_registry")

MAX_WARNINGS = 100
TIMEOUT = httpx.Timeout(5.0, connect=3.0)
FEATURES = (
    "rollouts, operations, retry-budget, consecutive-failures, slow-calls, concurrent-calls, shared-limits, "
    "grants, calendar-day, message-retries, graphql, graphql-codes, graphql-always"
)
LONGEST_S = 10.0
# The maximum silence of the stream, in seconds. The registry sends at least a comment every 15 seconds.
SILENT_S = 40.0


class Unauthorized(Exception):
    """The registry refused the token with 401 or 403."""


class NotFound(Exception):
    """The registry responded that the integration does not exist."""


class Away(Exception):
    """There was no usable response: a connection problem, a server error, or a response that is not from a registry."""

    def __init__(self, reason: str, retry_after_s: float | None = None) -> None:
        super().__init__(reason)
        self.retry_after_s = retry_after_s


@dataclass(frozen=True, slots=True)
class Hint:
    """An integration may have new settings."""

    integration: str
    etag: str


@dataclass(frozen=True, slots=True)
class CaughtUp:
    """All changes that were missed while there was no connection have been reported."""


class _Bearer(httpx.Auth):
    """Sends the token. If it is refused and there is a new one, the request is sent once more."""

    def __init__(self, token: Token) -> None:
        self._token = token

    def auth_flow(self, request: httpx.Request) -> Generator[httpx.Request, httpx.Response]:
        token = self._token.value()
        request.headers["Authorization"] = f"Bearer {token}"
        response = yield request
        if response.status_code == 401 and self._token.renew(token):
            request.headers["Authorization"] = f"Bearer {self._token.value()}"
            yield request


class _UntracedClient(httpx.Client):
    def send(self, request: httpx.Request, **options: Any) -> httpx.Response:
        with spans.suppress_instrumentation():
            return super().send(request, **options)


class Remote(forks.ForkAware):
    """A registry and a token."""

    def __init__(self, url: str, token: Token, user_agent: str, connect: Callable[[], httpx.BaseTransport]) -> None:
        self.origin, self.token = address(url), token
        self._connect, self._last_id = connect, ""
        self.reconnect_after_s = 0.0
        """The seconds that the registry asks this client to wait before it opens the stream again."""
        self.answer_date: float | None = None
        """The registry's time at its last answer to `settings`, in seconds since 1970."""
        self._logged_warnings: set[str] = set()
        self._logged_retirements: set[str] = set()
        self.shares: dict[str, Any] = {}
        """The shares of limits in the answer to the last report, by integration and contract."""
        # No compression, because proxies that compress responses remove or change the ETag.
        self._headers = {"User-Agent": user_agent, "Accept": "application/json", "Accept-Encoding": "identity"}
        self.begin_anew()
        forks.watch(self)

    def begin_anew(self) -> None:
        """Open new connections, since a forked process cannot share those of its parent."""
        self._stream_socket: socket.socket | None = None
        # Redirects are not followed, so that the token is only sent to the registry.
        self._client = _UntracedClient(
            base_url=self.origin + "/",
            headers=self._headers,
            auth=_Bearer(self.token),
            timeout=TIMEOUT,
            transport=self._connect(),
            trust_env=False,
        )

    def settings(self, integration: str, etag: str | None) -> Answer | None:
        """Return the release in force, or None if `etag` is still current."""
        headers = {"If-None-Match": etag} if etag else {}
        status, response_headers, body = self._get(f"api/v1/settings/{quote(integration, safe='')}", headers)
        date = parsedate_tz(response_headers.get("Date", ""))
        self.answer_date = mktime_tz(date) if date and date[0] <= MAXYEAR else None
        if "X-Settings-Retired" in response_headers and integration not in self._logged_retirements:
            self._logged_retirements.add(integration)
            log.warning("%s: the integration is retired, so stop using it. Its last settings still apply", integration)
        if status == 304 and etag:
            return None
        if status == 404 and not _is_page(response_headers, body):
            raise NotFound("404: no integration of that name that this token may read")
        _require_json(status, response_headers, body)
        return Answer(
            body,
            response_headers.get("ETag", ""),
            response_headers.get("X-Settings-Key-Id", ""),
            response_headers.get("X-Settings-Signature", ""),
        )

    def names(self) -> list[str]:
        """Return the integrations whose settings this token can read."""
        status, headers, body = self._get("api/v1/settings", {})
        _require_json(status, headers, body)
        try:
            return sorted(map(str, dict(read_object(body)["integrations"])))
        except (Unusable, KeyError, TypeError, ValueError) as error:
            raise Away(f"the list of integrations cannot be read: {error}") from None

    def keys(self) -> dict[str, str]:
        """Return the registry's public keys by ID."""
        status, headers, body = self._get("api/v1/keys", {})
        _require_json(status, headers, body)
        try:
            rows = read_object(body)["keys"]
            return {str(row["id"]): str(row["key"]) for row in rows if row["algorithm"] == "Ed25519"}
        except (Unusable, KeyError, TypeError) as error:
            raise Away(f"the keys cannot be read: {error}") from None

    def document(self, path: str) -> dict[str, Any]:
        """Return a JSON document of the API for users, which needs a personal token."""
        return _parse_document(*self._get(path, {}))

    def send(self, path: str, document: Mapping[str, Any]) -> dict[str, Any]:
        """Send a JSON document to the API, and return the one in the response."""
        response = self._post(path, document)
        return _parse_document(response.status_code, response.headers, response.content)

    def hints(self, connected: Callable[[bool], None]) -> Iterator[Hint | CaughtUp]:
        """Yield hints as they arrive. The stream ends with Away or Unauthorized.

        `connected` is called with whether the stream continues where the last one ended.
        """
        headers = {"Accept": "text/event-stream", "Cache-Control": "no-store"}
        is_behind = bool(self._last_id)
        if is_behind:
            headers["Last-Event-ID"] = self._last_id
        timeout = httpx.Timeout(SILENT_S, connect=3.0)
        try:
            with self._client.stream("GET", "api/v1/settings/stream", headers=headers, timeout=timeout) as response:
                self._stream_socket = response.extensions["network_stream"].get_extra_info("socket")
                self._raise_for_status(response)
                if not response.headers.get("Content-Type", "").startswith("text/event-stream"):
                    raise Away(f"{response.status_code} without a stream")
                connected(is_behind)
                reader = sse.Reader()
                for piece in response.iter_raw():
                    for event in reader.feed(piece):
                        self._last_id = reader.last_id
                        if event.name == "release" and (hint := _parse_hint(event.data)):
                            yield hint
                        elif event.name == "bookmark" and is_behind:
                            is_behind = False
                            yield CaughtUp()
                    if reader.retry_ms is not None:
                        self.reconnect_after_s = reader.retry_ms / 1_000
        except (httpx.HTTPError, sse.TooLong, NoToken) as error:
            raise Away(f"the stream broke off: {error}") from None
        raise Away("the stream ended")

    def report(self, document: Mapping[str, Any], *, has_ended: bool = False) -> float:
        """Send a report, and return the seconds until the next one."""
        features = f"{FEATURES}, last-report" if has_ended else FEATURES
        response = self._post("api/v1/instances", document, features)
        self.shares = {}
        if response.status_code != 200:
            raise Away(f"{response.status_code} to a report: {response.text[:300]}")
        try:
            answer = read_object(response.content)
            self._log_warnings(answer.get("warnings"))
            self.shares = dict(answer.get("shares") or {})
            return min(max(float(answer["report_every_seconds"]), 1.0), 3_600.0)
        except Unusable, KeyError, TypeError, ValueError:
            return 30.0

    def _log_warnings(self, warnings: object) -> None:
        for warning in map(str, warnings if isinstance(warnings, list) else ()):
            if warning not in self._logged_warnings and len(self._logged_warnings) < MAX_WARNINGS:
                self._logged_warnings.add(warning)
                log.warning("the registry left out part of a report: %s", warning)

    def resolved(self, integration: str, attempts: list[int], group: str) -> None:
        """Report which redriven messages were processed. The registry ignores unknown ones."""
        report = {"integration": integration, "attempts": attempts, "group": group}
        response = self._post("api/v1/dead-letters/resolved", report)
        if response.status_code not in (200, 404, 422):
            raise Away(f"{response.status_code} to a report: {response.text[:300]}")

    @property
    def is_closed(self) -> bool:
        return self._client.is_closed

    def close(self) -> None:
        """Close the connections. A thread that reads the stream of hints wakes up and finds it ended."""
        if self._stream_socket is not None:
            with contextlib.suppress(OSError):
                self._stream_socket.shutdown(socket.SHUT_RDWR)
        self._client.close()

    def _get(self, path: str, headers: dict[str, str]) -> tuple[int, httpx.Headers, bytes]:
        ends_at = time.monotonic() + LONGEST_S
        with _as_away(), ending_at(ends_at), self._client.stream("GET", path, headers=headers) as response:
            self._raise_for_status(response)
            return response.status_code, response.headers, _read_limited(response)

    def _post(self, path: str, document: Mapping[str, Any], features: str = FEATURES) -> httpx.Response:
        with _as_away(), ending_at(time.monotonic() + LONGEST_S):
            response = self._client.post(path, json=document, headers={"X-Settings-Features": features})
        self._raise_for_status(response)
        return response

    def _raise_for_status(self, response: httpx.Response) -> None:
        if response.status_code == 401:
            raise Unauthorized("401: the registry refuses the token")
        if response.status_code == 403:
            raise Unauthorized("403: this token may not read live settings")
        if response.status_code in (429, 503):
            retry_after_s = retry_after.seconds(response.headers.get("Retry-After"), datetime.now(UTC))
            raise Away(f"{response.status_code} from the registry", retry_after_s)


def integration_path(name: str) -> str:
    """Return the path of an integration in the API for users."""
    return f"api/v1/integrations/{quote(name, safe='')}"


def _parse_document(status: int, headers: httpx.Headers, body: bytes) -> dict[str, Any]:
    if status in (404, 422):
        raise NotFound(_describe_problem(status, body))
    _require_json(status, headers, body)
    try:
        return dict(read_object(body))
    except Unusable as error:
        raise Away(f"the response cannot be read: {error}") from None


def _describe_problem(status: int, body: bytes) -> str:
    """Return what a problem document says, in one line."""
    try:
        problem = read_object(body)
        errors = [f"{error['pointer']} {error['detail']}" for error in problem.get("errors", ())]
        return f"{status}: {'; '.join(errors) or problem['detail']}"
    except Unusable, KeyError, TypeError:
        return f"{status} from the registry"


def connecting(
    url: str,
    transport: httpx.BaseTransport | None,
    *,
    proxy: Proxied | None,
    verify: Verify,
    cert: Cert | None,
    trust_env: bool,
) -> Callable[[], httpx.BaseTransport]:
    """Return a function that creates a new transport to the registry.

    Certificate files are read immediately, but no connection is opened.
    """
    if transport is not None:
        if proxy is not None or verify is not True or cert is not None:
            raise ValueError("transport= makes its own connections: give proxy=, verify= and cert= to that transport")
        return lambda: transport
    selected_proxy = proxy or (environment_proxy(httpx.URL(address(url))) if trust_env else None)
    trusted = context(verify, cert)
    return lambda: DeadlineTransport(context=trusted, proxy=as_proxy(selected_proxy))


def address(url: str) -> str:
    """Return the registry's URL without a trailing slash. Raises ValueError, without the URL in its message, if it is
    invalid.
    """
    text = url.strip().rstrip("/") if isinstance(url, str) else ""
    try:
        parts = httpx.URL(text)
    except httpx.InvalidURL:
        parts = httpx.URL()
    if parts.scheme not in ("http", "https") or not parts.host:
        raise ValueError("the registry's address must begin with https:// or http:// and name a host")
    if parts.userinfo:
        raise ValueError("the registry's address holds a user name or a password; the token alone says who asks")
    return text


@contextlib.contextmanager
def _as_away() -> Iterator[None]:
    try:
        yield
    except NoToken as error:
        raise Away(str(error)) from None
    except httpx.HTTPError as error:
        raise Away(f"no answer of the registry ({type(error).__name__}: {error})") from None


def _require_json(status: int, headers: httpx.Headers, body: bytes) -> None:
    if _is_page(headers, body):
        raise Away(f"{status}: the answer is HTML, not settings; is this the address of the registry?")
    if status in (301, 302, 303, 307, 308):
        raise Away(f"{status}: redirected elsewhere, where the token is not sent; give the address it leads to")
    if status != 200:
        raise Away(f"{status} from the registry")
    kind = headers.get("Content-Type", "no content type")
    if not kind.lower().startswith("application/json"):
        raise Away(f"the answer is {kind[:60]}, not settings")


def _is_page(headers: httpx.Headers, body: bytes) -> bool:
    return headers.get("Content-Type", "").lower().startswith("text/html") or body.lstrip()[:1] == b"<"


def _read_limited(response: httpx.Response) -> bytes:
    parts, size = [], 0
    for part in response.iter_bytes():
        size += len(part)
        if size > bounds.LARGEST_BODY:
            raise Refused(f"the body has more than {bounds.LARGEST_BODY:,} bytes")
        parts.append(part)
    return b"".join(parts)


def _parse_hint(data: str) -> Hint | None:
    try:
        payload = read_object(data.encode(errors="replace"))
    except Unusable:
        return None
    integration, etag = payload.get("integration"), payload.get("etag")
    return Hint(integration, etag if isinstance(etag, str) else "") if isinstance(integration, str) else None
