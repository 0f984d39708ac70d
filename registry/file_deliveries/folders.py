"""Decides whether the files in a folder are as recent as the contract's schedule promises."""

from dataclasses import dataclass
from datetime import datetime
from fnmatch import fnmatchcase

from registry.design.definitions import due_times, files
from registry.design.record.documents import hash_plain
from registry.design.synthetic_requests import SyntheticRequest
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


def require_recent(request: SyntheticRequest, listing: Listing, now: datetime) -> None:
    """Fail if two scheduled times have passed since the newest file. One may have passed, because a file can be written
    shortly before its time. A folder without such files passes: consumers may remove what they have read.
    """
    if not listing.files or request.timing is None:
        return
    timetable = due_times.read(request.timing)
    if not timetable.has_times:
        return
    after = newest_at = max(changed_at for _, changed_at in listing.files)
    passed_count = 0
    while (times := timetable.schedule.list_times_after(after, 1)) and times[0] < now:
        excused_until = [ends_at for starts_at, ends_at in request.excused if starts_at <= times[0] <= ends_at]
        after = max(times + excused_until)
        passed_count += not excused_until
        if passed_count == 2:
            expected = request.timing.schedule
            raise RequestError(f"The newest file is from {newest_at:%Y-%m-%d %H:%M} UTC. Expected: {expected}.")
