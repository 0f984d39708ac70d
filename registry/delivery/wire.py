"""Builds the HTTP responses with live settings, as headers and as bytes. Pure functions."""

import hashlib
import json
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

CACHING = {
    # Caches must revalidate each time, but may serve a stored response for a day if the registry fails, which
    # `no-cache` would forbid. A proxy that compresses the body would remove or change the ETag.
    "Cache-Control": "private, max-age=0, no-transform, stale-if-error=86400",
    "Vary": "Authorization",
}
MAX_RETIRED_NAMES = 20
"""Proxies refuse a response with long headers."""
OK = b"HTTP/1.1 200 OK\r\n"
NOT_MODIFIED = b"HTTP/1.1 304 Not Modified\r\n"


@dataclass(frozen=True, slots=True)
class Release:
    """A release as it is sent."""

    environment: str
    integration: str
    number: int
    epoch: int
    sha256: str
    body: bytes
    key_id: str
    signature: str
    parties: frozenset[str]
    """The systems that may read the release."""
    is_retired: bool = False

    @property
    def etag(self) -> str:
        return f'"{self.number}-{self.sha256}"'

    @property
    def is_intact(self) -> bool:
        return hashlib.sha256(self.body).hexdigest() == self.sha256


@dataclass(frozen=True, slots=True)
class PreparedResponse:
    """A complete response, except for the status line and headers that change every second."""

    path: bytes
    number: int
    etag: bytes
    whole: bytes
    """The headers and the body. `head` has only the headers, and `unchanged` has those for status 304."""
    head: bytes
    unchanged: bytes
    event: bytes = b""
    """The event for clients that follow changes, as one HTTP chunk."""


def prepare_release(release: Release) -> PreparedResponse:
    path = f"/api/v1/settings/{release.integration}"
    retired = [release.integration] if release.is_retired else []
    headers = build_headers(release.etag, key_id=release.key_id, signature=release.signature, retired=retired)
    hint = {"integration": release.integration, "release": release.number, "etag": release.etag}
    event = f"event: release\nid: {release.number}\ndata: {json.dumps(hint, separators=(',', ':'))}\n\n"
    return _prepare(path, release.number, release.etag, headers, release.body, encode_chunk(event.encode()))


def prepare_document(
    system: str, environment: str, releases: Iterable[tuple[str, int, bytes]], retired: Iterable[str] = ()
) -> PreparedResponse:
    """Return the response with all releases of a system, given as (integration, number, body)."""
    sorted_releases = sorted(releases)
    body = build_document(system, environment, [(integration, body) for integration, _, body in sorted_releases])
    newest = max((number for _, number, _ in sorted_releases), default=0)
    etag = compute_document_etag(newest, body)
    return _prepare("/api/v1/settings", newest, etag, build_headers(etag, retired=retired), body, b"")


def build_document(system: str, environment: str, bodies: Iterable[tuple[str, bytes]]) -> bytes:
    """Join the releases without changing their bytes, so that their signatures remain valid."""
    parts = b",".join(b'"%b":%b' % (integration.encode(), body) for integration, body in bodies)
    return b'{"environment":"%b","integrations":{%b},"system":"%b"}' % (environment.encode(), parts, system.encode())


def compute_document_etag(newest: int, body: bytes) -> str:
    return f'"{newest}-{hashlib.sha256(body).hexdigest()}"'


def build_headers(etag: str, *, key_id: str = "", signature: str = "", retired: Iterable[str] = ()) -> dict[str, str]:
    """Return the headers of a response. The signature covers the body's bytes, if they were signed as a whole."""
    headers = {"ETag": etag, **CACHING}
    if signature:
        headers |= {"X-Settings-Key-Id": key_id, "X-Settings-Signature": signature}
    if retired_names := sorted(retired)[:MAX_RETIRED_NAMES]:
        headers["X-Settings-Retired"] = ", ".join(retired_names)
    return headers


def drop_signature(headers: Mapping[str, str]) -> dict[str, str]:
    """Return the headers for 304, which has no body to sign."""
    return {name: text for name, text in headers.items() if name not in ("X-Settings-Key-Id", "X-Settings-Signature")}


def _prepare(
    path: str, number: int, etag: str, headers: Mapping[str, str], body: bytes, event: bytes
) -> PreparedResponse:
    head = encode_headers({"Content-Type": "application/json", "Content-Length": str(len(body)), **headers}) + b"\r\n"
    unchanged = encode_headers(drop_signature(headers)) + b"\r\n"
    return PreparedResponse(path.encode(), number, etag.encode(), head + body, head, unchanged, event)


def encode_headers(headers: Mapping[str, str]) -> bytes:
    """Return the header lines, each with its line ending."""
    return "".join(f"{name}: {value}\r\n" for name, value in headers.items()).encode("latin-1")


def encode_chunk(data: bytes) -> bytes:
    """Return a chunk of a response with chunked encoding."""
    return b"%x\r\n%b\r\n" % (len(data), data)


def decode_chunks(chunks: bytes) -> bytes:
    """Return the events in whole chunks. Their own lines end without a carriage return."""
    return b"".join(chunks.split(b"\r\n")[1::2])
