"""The data of the landscape map, read from the index with a fixed number of statements.

Uses the version in force of each integration, or else the newest.
"""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from django.db import connection
from django.db.models import Exists, Func, OuterRef, QuerySet
from django.db.models.functions import Coalesce

from registry.formats.exporters.landscape import Agreement, Contract, Event, Party, System, Topic

from . import catalog
from .accounts.people import Team
from .authoring.index import IndexedContract, IndexedEvent, IndexedParty, IndexedTopic
from .authoring.integrations import Integration
from .live.releases import Release

MAX_NEAR = 400
"""The maximum number of integrations shown around one system, the nearest first."""
MAX_WALK_LENGTH = 12
MAX_COUNTED = 20_000
"""The maximum number of contracts, and of events, that are counted for the connections between teams."""
MAX_USES = 60
"""The maximum number of connections between teams, those with the most uses first."""


@dataclass(frozen=True, slots=True)
class MapFilters:
    """The filters of the map; "" means no filter. Retired integrations are only included on request."""

    team: str = ""
    criticality: str = ""
    type: str = ""
    state: str = ""
    environment: str = ""

    def integrations(self) -> QuerySet[Any]:
        """Select the matching integrations, with the ID of the version to display as `displayed_version`."""
        integrations = Integration.objects.annotate(displayed_version=Coalesce("in_force", "current"))
        integrations = (
            integrations.filter(state=self.state)
            if self.state
            else integrations.exclude(state=Integration.State.RETIRED)
        )
        filters = {"criticality": self.criticality, "type": self.type}
        integrations = integrations.filter(**{field: value for field, value in filters.items() if value})
        if self.team:
            party = IndexedParty.objects.filter(revision=OuterRef("displayed_version"), team_slug=self.team)
            integrations = integrations.filter(Exists(party))
        if self.environment:
            served = Release.objects.filter(integration=OuterRef("pk"), environment__slug=self.environment)
            integrations = integrations.filter(Exists(served))
        return integrations


def list_agreements(filters: MapFilters, limit: int) -> list[Agreement]:
    """Return the matching integrations with their items, the most critical first, or [] if more than `limit`."""
    integrations = filters.integrations().order_by("-criticality_rank", "id")
    return _build_agreements(integrations.values_list(*COLUMNS)[: limit + 1], limit)


def list_agreements_near(system: str, filters: MapFilters) -> tuple[list[Agreement], bool]:
    """Return the integrations that show which systems depend on this one, and on which systems it depends. Also return
    whether these are all.

    Follows the dependent systems step by step, with one statement per step.
    """
    system_revisions = (
        IndexedParty.objects.compared().filter(system_slug=system).order_by("id").values_list("revision", flat=True)
    )
    revisions = dict.fromkeys(system_revisions[:MAX_NEAR])
    visited, frontier = {system}, {system}
    for _ in range(MAX_WALK_LENGTH):
        dependents = _find_dependents(frontier)
        frontier = {dependent for dependent, _ in dependents} - visited
        visited |= frontier
        revisions |= dict.fromkeys(revision for _, revision in dependents)
        if not frontier or len(revisions) > MAX_NEAR:
            break
    near = list(revisions)[:MAX_NEAR]
    rows = filters.integrations().filter(displayed_version__in=near).order_by("id").values_list(*COLUMNS)
    return _build_agreements(rows, MAX_NEAR), not frontier and len(revisions) <= MAX_NEAR


def _find_dependents(systems: set[str]) -> list[tuple[str, int]]:
    """Return the systems that depend on one of these, through calls, events, or topics of records without events.

    Each comes with a version that says so.
    """
    calls = IndexedContract.objects.compared().filter(provider_slug__in=systems).exclude(consumer_slug="")
    events = IndexedEvent.objects.compared().filter(publisher_slug__in=systems)
    has_events = Exists(IndexedEvent.objects.filter(revision=OuterRef("revision")))
    topics = IndexedTopic.objects.compared().filter(~has_events, producer__in=systems)
    readers = topics.filter(revision__indexed_parties__role="consumer").exclude(
        revision__indexed_parties__system_slug=""
    )
    dependents = calls.values_list("consumer_slug", "revision").union(
        events.values_list(Func("consumer_slugs", function="unnest"), "revision"),
        readers.values_list("revision__indexed_parties__system_slug", "revision"),
    )
    return list(dependents.order_by("revision", "consumer_slug")[: 2 * MAX_NEAR])


def list_catalog_systems(slugs: Iterable[str]) -> list[System]:
    rows = catalog.System.objects.filter(slug__in=list(slugs)).order_by("slug")
    system_rows = rows.values_list("slug", "name", "team__slug", "team__name")
    return [System(slug, name, team or "", team_name or "") for slug, name, team, team_name in system_rows]


def count_uses_between_teams(filters: MapFilters) -> tuple[list[tuple[str, str, int]], dict[str, str]]:
    """Count how many contracts and events of each team's systems are used by other teams. Also return the names of the
    teams.
    """
    sql, params = filters.integrations().order_by().values("displayed_version").query.sql_with_params()
    max_counted = MAX_COUNTED
    max_uses = MAX_USES
    with connection.cursor() as cursor:
        cursor.execute(_USES.format(revision_ids=sql), [*params, max_counted, *params, max_counted, max_uses])
        rows = [(str(user_team), str(used_team), int(count)) for user_team, used_team, count in cursor.fetchall()]
    slugs = {slug for row in rows for slug in row[:2]}
    return rows, dict(Team.objects.filter(slug__in=slugs).values_list("slug", "name"))


COLUMNS = ("slug", "name", "state", "criticality", "displayed_version")


def _build_agreements(integration_rows: Iterable[Any], limit: int) -> list[Agreement]:
    rows = list(integration_rows)
    if len(rows) > limit:
        return []
    parts = _load_parts([revision for *_, revision in rows])
    return [
        Agreement(slug, name, state, criticality, **{field: tuple(parts[field][revision]) for field in parts})
        for slug, name, state, criticality, revision in rows
    ]


def _load_parts(revisions: list[int]) -> dict[str, dict[int, list[Any]]]:
    """Return the parties, contracts, topics and events of these versions, by version."""
    tables: tuple[tuple[str, Any, Any, tuple[str, ...]], ...] = (
        ("parties", IndexedParty, Party, ("role", "system_slug", "team_slug")),
        ("contracts", IndexedContract, Contract, ("protocol", "consumer_slug", "provider_slug")),
        ("topics", IndexedTopic, Topic, ("name", "broker", "producer", "dead_letter")),
        ("events", IndexedEvent, Event, ("name", "publisher_slug", "consumer_slugs")),
    )
    parts: dict[str, dict[int, list[Any]]] = {}
    for field, model, part_class, columns in tables:
        parts[field] = defaultdict(list)
        rows = model.objects.filter(revision__in=revisions).order_by("id").values_list("revision", *columns)
        for revision, *values in rows:
            parts[field][revision].append(
                part_class(*(tuple(cell) if isinstance(cell, list) else cell for cell in values))
            )
    return parts


_USES = """
WITH used(revision_id, user_slug, used_slug) AS (
    (SELECT revision_id, consumer_slug, provider_slug FROM registry_indexedcontract
        WHERE revision_id IN ({revision_ids}) AND consumer_slug <> '' AND provider_slug <> '' ORDER BY id LIMIT %s)
    UNION ALL
    (SELECT revision_id, unnest(consumer_slugs), publisher_slug FROM registry_indexedevent
        WHERE revision_id IN ({revision_ids}) AND publisher_slug <> '' ORDER BY id LIMIT %s)
), teams AS (
    SELECT revision_id, system_slug, min(team_slug) AS team_slug FROM registry_indexedparty
    WHERE revision_id IN (SELECT revision_id FROM used) GROUP BY 1, 2
), known AS (
    SELECT system.slug, team.slug AS team_slug FROM registry_system system
    JOIN registry_team team ON team.id = system.team_id
), counted AS (
    SELECT coalesce(user_known.team_slug, user_named.team_slug, '') AS user_team,
        coalesce(used_known.team_slug, used_named.team_slug, '') AS used_team, count(*) AS uses
    FROM used
    LEFT JOIN known user_known ON user_known.slug = user_slug
    LEFT JOIN known used_known ON used_known.slug = used_slug
    LEFT JOIN teams user_named ON user_named.revision_id = used.revision_id AND user_named.system_slug = user_slug
    LEFT JOIN teams used_named ON used_named.revision_id = used.revision_id AND used_named.system_slug = used_slug
    GROUP BY 1, 2
)
SELECT user_team, used_team, uses FROM counted
WHERE user_team <> used_team ORDER BY uses DESC, user_team, used_team LIMIT %s
"""
