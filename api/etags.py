"""Comparison of ETags, as defined by RFC 9110."""

from django.utils.http import parse_etags


def is_unchanged(if_none_match: str | None, etag: str) -> bool:
    """Return whether If-None-Match contains the ETag. Supports lists and `*`, and uses weak comparison."""
    if not if_none_match:
        return False
    client_etags = [candidate.removeprefix("W/") for candidate in parse_etags(if_none_match)]
    return client_etags == ["*"] or etag.removeprefix("W/") in client_etags


def pick_strong_match(if_match: str, etag: str) -> str:
    """Return `etag` if If-Match contains it, otherwise the first ETag in the header. Weak ETags never match."""
    strong_etags = [candidate for candidate in parse_etags(if_match) if not candidate.startswith("W/")]
    return etag if etag in strong_etags else next(iter(strong_etags), "")
