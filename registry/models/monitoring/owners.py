"""Whose a problem is: the parties' teams in the version that the environment serves, or else in the main version."""

from collections import defaultdict
from collections.abc import Collection
from typing import Any

from .. import sql

OWNERS = """(
    SELECT integration.id AS integration_id, environment.id AS environment_id, party.*
    FROM (
        SELECT id, revision_id, system_slug, team_slug FROM registry_indexedparty WHERE team_slug <> ''
        UNION ALL SELECT party.id, revision_id, system_slug, team.slug FROM registry_indexedparty party
        JOIN registry_system system ON system.id = system_id JOIN registry_team team ON team.id = system.team_id
        WHERE team_slug = ''
    ) party
    JOIN registry_revision revision ON revision.id = party.revision_id
    JOIN registry_integration integration ON integration.id = revision.integration_id
    CROSS JOIN registry_environment environment
    WHERE coalesce(
        (SELECT bool_or(revision_id = revision.id) FROM registry_liveperiod
            WHERE (integration_id, environment_id) = (integration.id, environment.id) AND ended_at IS NULL),
        revision.id = coalesce(in_force_id, current_id))
) owner"""
"""A subquery with a row for each integration, environment and party. A party without a team gets its system's."""
_OF_INTEGRATIONS = f"""
    SELECT owner.*, coalesce((SELECT name FROM registry_team WHERE slug = team_slug), team_slug) AS team_name
    FROM {OWNERS} WHERE integration_id = ANY(%(keys)s) ORDER BY id"""  # noqa: S608


def load_owners(integration_ids: Collection[int]) -> dict[tuple[int, int], list[Any]]:
    """Return each party's `system_slug`, `team_slug` and `team_name`, by the IDs of integration and environment."""
    owners = defaultdict(list)
    for owner in sql.select(_OF_INTEGRATIONS, keys=list(integration_ids)) if integration_ids else ():
        owners[owner.integration_id, owner.environment_id].append(owner)
    return owners
