"""Decides whether the files in a folder are as recent as the contract's schedule promises."""

from dataclasses import dataclass
from datetime import UTC, datetime
from fnmatch import fnmatchcase

from registry.design.definitions import files, schedules
from registry.design.record.documents import hash_plain
from registry.formats.monitoring.synthetic_requests import SyntheticRequest
from registry.outgoing.outgoing_http import RequestError

MAX_FILES = 10_000
"""Larger folders are only listed in part, so their newest file is unknown."""


Files = list[tuple[str, datetime]]
"""Names, each with the time of its last change."""


@dataclass(frozen=True, slots=True)
class Listing:
    """All files of a folder that have the contract's name."""

    files: Files
    folder_hash: str


def build_listing(request: SyntheticRequest, entries: Files) -> Listing | None:
    if len(entries) >= MAX_FILES:
        return None
    pattern = files.read(request.subject or "*").glob
    matching = [(name, changed_at) for name, changed_at in entries if fnmatchcase(name, pattern)]
    return Listing(matching, hash_plain([request.url, pattern]))


def require_recent(request: SyntheticRequest, listing: Listing) -> None:
    """Fail if two scheduled times have passed since the newest file. One may have passed, because a file can be written
    shortly before its time. A folder without such files passes: consumers may remove what they have read.
    """
    times = [changed_at for _, changed_at in listing.files]
    due = schedules.read(request.schedule).list_times_after(max(times), 2) if times else []
    if len(due) == 2 and due[1] < datetime.now(UTC):
        raise RequestError(f"The newest file is from {max(times):%Y-%m-%d %H:%M} UTC. Expected: {request.schedule}.")
