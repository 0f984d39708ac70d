"""What the releases of an environment add up to. It reads one row for each version, however often that was released."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, NamedTuple

from registry.models import Revision, sql
from registry.releases.plans.state import Rollback

Key = tuple[int, int]
"""The keys of an integration and an environment."""
_HISTORIES = """
    SELECT history.*, revision_id, override_id, override_patch::json,
        (SELECT number FROM registry_revision WHERE id = release.revision_id) AS revision_number,
        (SELECT id FROM registry_rollout WHERE release_id = release.id) AS rollout_id
    FROM (
        SELECT integration_id, environment_id, max(last_number) AS number,
            json_object_agg(revision_id, last_number) FILTER (WHERE last_number > 0) AS ever_served,
            json_agg((SELECT json_build_array(version.revision_id,
                    (SELECT number FROM registry_revision WHERE id = version.revision_id), number, released_at, reason)
                FROM registry_release WHERE environment_id = version.environment_id AND number = withdrawal_number))
                FILTER (WHERE withdrawal_number > 0) AS withdrawals
        FROM registry_releasedversion version WHERE integration_id = ANY(%(integrations)s) GROUP BY 1, 2
    ) history JOIN registry_release release USING (environment_id, number)"""


class LastRelease(NamedTuple):
    number: int
    revision: int
    override: int | None
    override_patch: Any
    rollout: int | None


@dataclass(slots=True)
class History:
    last: LastRelease
    ever_served: dict[int, int]
    """By the key of each version, the number of its last release."""
    withdrawals: dict[int, tuple[datetime, str]] = field(default_factory=dict)
    """When and why an older version replaced each version. One that came back and stayed is left out."""

    def list_rollbacks(self, revisions: Mapping[int, Revision]) -> tuple[Rollback, ...]:
        return tuple(Rollback(revisions[key], *withdrawal) for key, withdrawal in sorted(self.withdrawals.items()))


def load_histories(integration_keys: list[int]) -> dict[Key, History]:
    histories = {}
    for row in sql.select(_HISTORIES, integrations=integration_keys) if integration_keys else ():
        last = LastRelease(row.number, row.revision_id, row.override_id, row.override_patch, row.rollout_id)
        history = History(last, {int(key): number for key, number in row.ever_served.items()})
        for key, version_number, release_number, at, reason in row.withdrawals or ():
            if history.ever_served.get(key, 0) < release_number or version_number > row.revision_number:
                history.withdrawals[key] = datetime.fromisoformat(at), reason
        histories[row.integration_id, row.environment_id] = history
    return histories
