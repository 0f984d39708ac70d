"""Comparison of ETags. A proxy that compresses an answer changes its ETag, but not the state that it names."""

import re

from django.utils.http import parse_etags

_COMPRESSION = re.compile(r'-(?:gzip|br|zstd|deflate)"$')
"""Apache and Caddy add this, while nginx makes the ETag weak."""


def list_etags(header: str) -> list[str]:
    """Return the ETags of If-Match or If-None-Match as the registry sent them."""
    return [_COMPRESSION.sub('"', etag.removeprefix("W/")) for etag in parse_etags(header)]


def is_unchanged(if_none_match: str | None, etag: str) -> bool:
    """Return whether If-None-Match contains the ETag, or is `*`."""
    if not if_none_match:
        return False
    client_etags = list_etags(if_none_match)
    return client_etags == ["*"] or etag.removeprefix("W/") in client_etags
