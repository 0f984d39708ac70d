"""Notices that a contract's calls don't take their URL from the settings, and whether they reach the signed one."""

from typing import Any

import httpx

_HTTP_SCHEMES = {"http": "http", "https": "https", "ws": "http", "wss": "https"}


class OwnUrl:
    """Only the origin is reported, because a login, a path or a query can hold a key."""

    def __init__(self) -> None:
        self.has_own_base = False
        self._has_relative_calls = False
        self._url: str | None = None

    @property
    def _follows_settings(self) -> bool:
        """A client that follows may also call whole URLs, such as a link to the next page."""
        return self._has_relative_calls and not self.has_own_base

    def note_target(self, target: object) -> None:
        """Note what the program passed to a client that can put the signed URL before a path."""
        if not self._has_relative_calls:
            self._has_relative_calls = "://" not in str(target)[: len("https://")]

    def note_call(self, url: object, endpoint: str | None) -> None:
        """A call to the signed URL outweighs later ones to other URLs. gRPC hides its URL, so that one is empty."""
        has_reached_endpoint = endpoint and self._url and self._url.startswith(endpoint)
        if not has_reached_endpoint and not self._follows_settings:
            self._url = str(url)

    def report(self, endpoint: str | None) -> dict[str, Any] | None:
        if self._url is None or self._follows_settings:
            return None
        origin, path = _split(self._url)
        if origin is None or not endpoint:
            return {"origin": origin, "differs": False}
        signed_origin, signed_path = _split(endpoint)
        return {"origin": origin, "differs": origin != signed_origin or not path.startswith(signed_path)}


def _split(text: str) -> tuple[str | None, str]:
    """Return the origin, and the path with a slash at its end."""
    try:
        url = httpx.URL(text)
    except httpx.InvalidURL:
        return None, ""
    if url.scheme not in _HTTP_SCHEMES:
        return None, ""
    return f"{_HTTP_SCHEMES[url.scheme]}://{url.netloc.decode()}", f"{url.path.removesuffix('/')}/"
