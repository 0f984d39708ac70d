"""Adds the calls in reports to those of the version with which they were made, for the checks of a release."""

from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any, NamedTuple

from pydantic_core import to_json

from .increases import Addition, add_counters
from .totals import ADD_TO_MINUTE, IS_RELEASED, MINUTE_COUNTERS


class VersionKey(NamedTuple):
    integration_id: int
    environment_id: int
    contract: str
    release_number: int | None
    content_hash: str | None
    """As the process reports it, so it may be empty. None if the calls may have been made with two releases."""
    called_at: datetime
    has_called_url: bool
    """False if the client calls a URL of its own that isn't the signed one."""


_KEY = "integration_id, environment_id, contract, release_number, revision_number"
_ADD = f"""
    INSERT INTO registry_versionminute AS stored ({_KEY}, minute, called_at, has_called_url,
        {", ".join(MINUTE_COUNTERS)})
    SELECT grown.integration_id, grown.environment_id, contract, coalesce(release.number, 0), coalesce(used.number, 0),
        %(minute)s, max(called_at), bool_or(has_called_url), {", ".join(f"sum({name})" for name in MINUTE_COUNTERS)}
    FROM json_to_recordset(%(rows)s::json) AS grown (integration_id bigint, environment_id bigint, contract text,
        release_number bigint, content_hash text, called_at timestamptz, has_called_url boolean,
        {", ".join(f"{name} bigint" for name in MINUTE_COUNTERS)})
    LEFT JOIN registry_release release ON (release.integration_id, release.environment_id, release.number)
        = (grown.integration_id, grown.environment_id, grown.release_number)
    LEFT JOIN registry_rollout rollout ON rollout.release_id = release.id
    LEFT JOIN LATERAL (
        SELECT number FROM registry_revision revision
        WHERE release.override_id IS NULL AND revision.id IN (release.revision_id, rollout.revision_id)
            AND (grown.content_hash = revision.content_hash OR grown.content_hash = '' AND rollout.id IS NULL)
        ORDER BY number DESC LIMIT 1
    ) used ON true
    WHERE calls + rejected > 0 AND {IS_RELEASED}
    GROUP BY 1, 2, 3, 4, 5 ORDER BY 1, 2, 3, 4, 5
    ON CONFLICT ({_KEY}, minute) DO UPDATE SET
        called_at = greatest(stored.called_at, EXCLUDED.called_at),
        has_called_url = stored.has_called_url OR EXCLUDED.has_called_url, {ADD_TO_MINUTE}
"""  # noqa: S608


def add(cursor: Any, additions: Mapping[VersionKey, list[Addition]], now: datetime) -> None:
    if additions:
        rows = [key._asdict() | add_counters(additions[key]) for key in additions]
        minute = now.astimezone(UTC).replace(second=0, microsecond=0)
        cursor.execute(_ADD, {"minute": minute, "rows": to_json(rows).decode()})
