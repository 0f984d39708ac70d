"""Decides whether the files in a folder are as recent as the contract's schedule promises."""

from collections.abc import Iterable
from datetime import UTC, datetime
from fnmatch import fnmatchcase

from registry.design.definitions import files, schedules
from registry.formats.monitoring.synthetic_requests import SyntheticRequest
from registry.outgoing.outgoing_http import RequestError

MAX_FILES = 10_000
"""Larger folders are only listed in part, so their newest file is unknown."""


def require_recent(request: SyntheticRequest, listing: Iterable[tuple[str, datetime]]) -> None:
    """Fail if two scheduled times have passed since the newest file. One may have passed, because a file can be written
    shortly before its time. A folder without such files passes: consumers may remove what they have read.
    """
    parts = files.read(request.subject or "*").parts
    pattern = "".join("*" if kind in ("place", "date") else text for kind, text in parts)
    times = []
    for count, (name, changed_at) in enumerate(listing, 1):
        if count >= MAX_FILES:
            return
        if fnmatchcase(name, pattern):
            times.append(changed_at)
    due = schedules.read(request.schedule).list_times_after(max(times), 2) if times else []
    if len(due) == 2 and due[1] < datetime.now(UTC):
        raise RequestError(f"The newest file is from {max(times):%Y-%m-%d %H:%M} UTC. Expected: {request.schedule}.")
