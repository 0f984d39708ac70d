"""Finds the releases that may have begun an outage, or changed it since."""

from dataclasses import dataclass
from datetime import datetime, timedelta

from registry.models import Release
from registry.releases.safeguard import SUSPICION_WINDOW

START_UNCERTAINTY = timedelta(minutes=1)
"""Calls are added up by the minute, so failures may have begun this much later. A short recovery isn't seen at all."""


@dataclass(frozen=True, slots=True)
class Change:
    release: Release
    rollback_target: Release | None
    """The release before it, if it brought a newer version that is still live."""


def list_changes(releases: list[Release], since: datetime, *, is_exact: bool) -> list[Change]:
    """Return the changes from shortly before the failures began at `since`, the newest first.

    `releases` are those of one integration, the newest first. Its first release changed no settings. `is_exact` says
    whether `since` is known to the second.
    """
    latest_start = since if is_exact else since + START_UNCERTAINTY
    changes = []
    for index, release in enumerate(releases[:-1]):
        previous = releases[index + 1]
        if release.released_at < since - SUSPICION_WINDOW:
            break
        if release.is_extension or _is_response(release, previous, latest_start):
            continue
        is_live = all(later.revision_id == release.revision_id for later in releases[:index])
        is_new_version = is_live and previous.revision.number < release.revision.number
        changes.append(Change(release, previous if is_new_version else None))
        if release.released_at <= since:
            break
    return changes


def _is_response(release: Release, previous: Release, since: datetime) -> bool:
    """An override during the outage is more likely its answer than its cause, and so is the end of that override."""
    if release.kind == Release.Kind.OVERRIDDEN:
        return release.released_at > since
    return release.kind == Release.Kind.OVERRIDE_ENDED and previous.released_at > since
