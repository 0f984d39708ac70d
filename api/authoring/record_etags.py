"""The ETags of a record. Each names a state of its version, the release that it was cut to, and its format.

A record is cut to a release of the registry if it lacks the newer fields, because the token has a pin.
"""

from typing import NamedTuple

from rest_framework.request import Request

from api import etags, pins
from api.problems import ApiError
from registry.models import Revision
from registry.support import released_api


class SeenRecord(NamedTuple):
    etag: str
    """For the service, which compares it with the version's own ETag while it holds the lock."""
    release: str
    """The release whose fields the program has seen, or "" if it has seen all."""


def read_if_match(request: Request, draft: Revision) -> SeenRecord:
    """Return which state of the draft the program has seen, and with which fields. Refuse a missing If-Match."""
    header = request.headers.get("If-Match", "").strip()
    if not header or header == "*":
        raise ApiError("if-match-needed", "If-Match must contain the ETag of the version you changed.")
    # A shell easily takes the quotes away.
    sent_etags = etags.list_etags(header) or etags.list_etags(f'"{header.removeprefix("W/")}"')
    pinned_release = pins.get_pinned_release(request)
    oldest_first = [*reversed(released_api.list_releases()), ""]
    for release in oldest_first:
        etag = pins.mark_etag(draft.etag, release)
        if etag in sent_etags or mark_as_yaml(etag) in sent_etags:
            # Of the ETag's release and the token's, the older one counts.
            return SeenRecord(draft.etag, next(older for older in oldest_first if older in (release, pinned_release)))
    # No current ETag was sent, so the service will compare the header as it is.
    return SeenRecord(header, pinned_release)


def mark_as_yaml(etag: str) -> str:
    """Return the ETag of the same record as YAML. Strong ETags must differ between representations."""
    return f'{etag[:-1]}-yaml"'
