"""The data of the map, read from the index with a fixed number of statements.

Each live version is on the map, each planned one with the state "proposed", and what runs without one as "unsigned".

An `Agreement` is one version as the map draws it. In a row of `IndexedSystem`, `system` depends on `needed`.
"""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from django.db import connection
from django.db.models import Exists, F, FilteredRelation, JSONField, OuterRef, Q, QuerySet

from registry.design.needs import POSSIBLE_READER, Involvement
from registry.exporting.maps import Agreement, Contract, Event, Party, ServingEnvironment, System, Topic
from registry.exporting.maps.graph import UNSIGNED
from registry.models import catalog
from registry.models.accounts.people import Team
from registry.models.authoring.index import NEWEST_STATES, IndexedParty, IndexedSystem, IndexedTopic
from registry.models.authoring.integration_columns import select_overview_value
from registry.models.authoring.integrations import Integration
from registry.models.authoring.revisions import Revision
from registry.models.authoring.stages import is_unsigned_version
from registry.models.live_periods import LivePeriod, is_live
from registry.models.sql import ExistsForRow, Sql
from registry.support.shortening import shorten, widen

MAX_NEAR = 400
"""The maximum number of integrations shown around one system, the nearest first."""
MAX_WALK_LENGTH = 12
MAX_SIDELESS = 20
MAX_COUNTED = 20_000
"""The maximum number of contracts and events that are counted for the connections between teams."""


@dataclass(frozen=True, slots=True)
class MapFilters:
    """The filters of the map; "" means no filter. Retired integrations are only included on request."""

    team: str = ""
    criticality: str = ""
    type: str = ""
    state: str = ""
    environment: str = ""
    only_production: bool = False

    def select_versions(self) -> QuerySet[Any]:
        """Select the matching versions: those that are live, and without an environment also the planned ones."""
        versions = (
            Revision.objects.order_by()
            .annotate(is_live=is_live("pk"), criticality=select_overview_value("pk", "criticality"))
            .annotate(is_unsigned=is_unsigned_version("pk"), type=select_overview_value("pk", "type"))
        )
        if self.environment or self.only_production:
            versions = versions.filter(self.is_in_environment("pk"))
        else:
            versions = versions.filter(Q(state__in=NEWEST_STATES) | Q(is_live=True))
        if self.state:
            versions = versions.filter(integration__state=self.state)
        else:
            versions = versions.exclude(integration__state=Integration.State.RETIRED)
        filters = {"criticality": self.criticality, "type": self.type}
        versions = versions.filter(**{field: value for field, value in filters.items() if value})
        if self.team:
            versions = versions.filter(
                Exists(IndexedParty.objects.filter(revision=OuterRef("pk"), team_slug=self.team))
            )
        return versions

    def is_in_environment(self, revision: str = "revision") -> Q:
        if self.only_production:
            periods = LivePeriod.objects.now().filter(revision=OuterRef(revision), environment__is_production=True)
            return Q(ExistsForRow(periods)) | is_unsigned_version(revision)
        if self.environment:
            is_production = Exists(catalog.Environment.objects.filter(slug=self.environment, is_production=True))
            return Q(is_live(revision, self.environment)) | (Q(is_production) & is_unsigned_version(revision))
        return Q(revision__state__in=NEWEST_STATES) | Q(is_live(revision))


def list_agreements(filters: MapFilters, limit: int) -> list[Agreement]:
    """Return the matching versions with their items, or [] if they are of more than `limit` integrations."""
    versions = filters.select_versions()
    surplus = versions.values("integration").order_by("integration_id").distinct()[limit:]
    return _build_agreements(list(versions.filter(~Exists(surplus)).order_by("pk").values_list(*COLUMNS)))


def list_first_agreements(versions: QuerySet[Any], limit: int) -> list[Agreement]:
    """Return the first of these ordered versions, which come from `MapFilters.select_versions`.

    Only these few have the expected loads of their contracts, which the index lacks.
    """
    loads = Sql(_EXPECTED_LOADS, "document", output_field=JSONField())
    rows = shorten(versions.values_list(*COLUMNS, loads), limit, "integrations")
    for *_, parts, loads_by_name in rows:
        for contract in parts["contracts"]:
            # A contract is an array of `_PARTS`, which ends with its name.
            contract.append(loads_by_name.get(contract[-1]) or 0)
    return _build_agreements([row[:-1] for row in rows])


def list_agreements_near(system: str, filters: MapFilters) -> tuple[list[Agreement], bool]:
    """Return the integrations that show which systems depend on this one, and on which systems it depends. Also return
    whether these are all.

    Follows the dependent systems step by step, with one statement per step.
    """
    limit = widen(MAX_NEAR)
    is_listed = filters.is_in_environment() & ~Q(revision__integration__state=Integration.State.RETIRED)
    involvements = IndexedSystem.objects.filter(is_listed, system=system).order_by("revision")
    revisions = dict.fromkeys(involvements.values_list("revision", flat=True).distinct()[: limit + 1])
    visited, frontier = {system}, {system}
    is_cut = False
    for _ in range(MAX_WALK_LENGTH):
        readers = _select_topic_readers(frontier, is_listed)[: 2 * limit]
        consumers = _select_bare_consumers(frontier, is_listed)[: 2 * limit]
        rows_of_step = _select_dependents(frontier, is_listed)[: 2 * limit].union(readers, consumers).order_by()
        dependents = sorted(rows_of_step, key=lambda row: row[::-1])
        is_cut = is_cut or len(dependents) >= 2 * limit
        frontier = {dependent for dependent, _ in dependents} - visited
        visited |= frontier
        revisions |= dict.fromkeys(revision for _, revision in dependents)
        if not frontier or len(revisions) > limit:
            break
    near = shorten(list(revisions), MAX_NEAR, "integrations")[:limit]
    rows = filters.select_versions().filter(pk__in=near).order_by("id").values_list(*COLUMNS)
    return _build_agreements(list(rows)), not frontier and not is_cut and len(revisions) <= limit


def list_planned_dependents(system: str, filters: MapFilters) -> list[tuple[str, int]]:
    """Return who depends on the system directly in a version that the filters' environments don't serve yet."""
    is_planned = Q(revision__state__in=NEWEST_STATES) & ~filters.is_in_environment()
    is_planned &= ~Q(revision__integration__state=Integration.State.RETIRED)
    dependents = shorten(_select_dependents({system}, is_planned), 2 * MAX_NEAR, "planned users")
    dependents += shorten(_select_bare_consumers({system}, is_planned), MAX_NEAR, "planned users")
    return sorted({(slug, revision) for slug, revision in dependents if slug not in ("", system)})


def _select_dependents(systems: set[str], is_listed: Q) -> QuerySet[Any, tuple[str, int]]:
    """Select the systems that depend on one of these, each with a version that says so."""
    rows = IndexedSystem.objects.filter(is_listed, needed__in=systems).exclude(system="")
    return rows.values_list("system", "revision").distinct().order_by("revision", "system")


def _select_bare_consumers(systems: set[str], is_listed: Q) -> QuerySet[Any, tuple[str, int]]:
    """Select the consumers of these systems in versions that state no more than their parties, as a sheet's row may."""
    needs = IndexedSystem.objects.filter(revision=OuterRef("revision"), system__gt="", needed__gt="")
    providers = IndexedParty.objects.filter(is_listed, ~Exists(needs), system_slug__in=systems, role="provider")
    consumers = IndexedParty.objects.filter(revision__in=providers.values("revision"), role="consumer")
    return consumers.exclude(system_slug="").values_list("system_slug", "revision").order_by("revision", "system_slug")


def list_sideless_integrations(system: str, filters: MapFilters) -> list[Integration]:
    """Return the integrations that run and name the system as a party, but don't say who the provider is."""
    has_provider = Exists(IndexedParty.objects.filter(revision=OuterRef("revision"), role="provider"))
    parties = IndexedParty.objects.running().filter(filters.is_in_environment(), ~has_provider, system_slug=system)
    integrations = Integration.objects.filter(pk__in=parties.values("revision__integration")).only("slug", "name")
    return shorten(integrations.order_by("name"), MAX_SIDELESS, "integrations without sides")


def _select_topic_readers(systems: set[str], is_listed: Q) -> QuerySet[Any, tuple[str, int]]:
    """Select the readers of the topics that these systems write, also in records that name another writer."""
    topics: QuerySet[Any] = IndexedTopic.objects.filter(is_listed).annotate(
        own=FilteredRelation("revision__indexed_systems", condition=Q(revision__indexed_systems__section="topics"))
    )
    topics = topics.filter(own__subject=F("name"))
    is_written = Exists(topics.filter(own__needed__in=systems, name=OuterRef("name"), broker=OuterRef("broker")))
    readers = topics.filter(is_written, own__system__gt="").values_list("own__system", "revision")
    return readers.distinct().order_by("revision", "own__system")


def list_catalog_systems(slugs: Iterable[str]) -> list[System]:
    rows = catalog.System.objects.filter(slug__in=list(slugs)).order_by("slug")
    system_rows = rows.values_list("slug", "name", "team__slug", "team__name")
    return [System(slug, name, team or "", team_name or "") for slug, name, team, team_name in system_rows]


def count_uses_between_teams(filters: MapFilters) -> tuple[list[tuple[str, str, int]], dict[str, str], bool]:
    """Count the contracts, events, topics and steps of each team that other teams use, the most first. Also return
    the names of the teams, and whether everything was counted.
    """
    versions = filters.select_versions().filter(
        Q(is_live=True) | Q(is_unsigned=True) | ~Q(integration__state__in=("active", "deprecated"))
    )
    sql, params = versions.values("pk").query.sql_with_params()
    with connection.cursor() as cursor:
        cursor.execute(_USES.format(revision_ids=sql), [*params * 4, MAX_COUNTED + 1])
        counted = cursor.fetchall()
    is_complete = all(read_count <= MAX_COUNTED for *_, read_count in counted)
    rows = [(user_team, used_team, count) for user_team, used_team, count, _ in counted if user_team != used_team]
    slugs = {slug for row in rows for slug in row[:2]}
    return rows, dict(Team.objects.filter(slug__in=slugs).values_list("slug", "name")), is_complete


_PARTS = """
    SELECT json_build_object(
        'parties', ARRAY(SELECT json_build_array(role, system_slug, team_slug)
            FROM registry_indexedparty WHERE revision_id = asked ORDER BY id),
        'contracts', ARRAY(SELECT json_build_array(
                protocol, consumer_slug, provider_slug, written_by, through_slug, protocol_name, name)
            FROM registry_indexedcontract WHERE revision_id = asked ORDER BY id),
        'topics', ARRAY(SELECT json_build_array(name, broker)
            FROM registry_indexedtopic WHERE revision_id = asked ORDER BY id),
        'events', ARRAY(SELECT json_build_array(name, publisher_slug, consumer_slugs, topic, type)
            FROM registry_indexedevent WHERE revision_id = asked ORDER BY id),
        'needs', ARRAY(SELECT json_build_array(section, role, system, needed, subject)
            FROM registry_indexedsystem WHERE revision_id = asked AND section IN ('topics', 'saga')
                AND (needed <> '' OR subject <> '') ORDER BY id),
        'environments', ARRAY(SELECT json_build_array(environment.id, name, is_production)
            FROM registry_liveperiod JOIN registry_environment environment ON environment.id = environment_id
            WHERE revision_id = asked AND ended_at IS NULL ORDER BY position, slug))::text
    FROM (SELECT {} AS asked) version"""
_EXPECTED_LOADS = """
    SELECT coalesce(json_object_agg(contract ->> 'name', contract -> 'expected_requests_per_minute'),
        json_build_object())::text
    FROM jsonb_array_elements({} -> 'contracts') contract WHERE contract ->> 'name' IS NOT NULL"""
COLUMNS = (
    "integration__slug",
    "integration__name",
    "integration__state",
    "criticality",
    "type",
    "pk",
    "is_unsigned",
    Sql(_PARTS, "pk", output_field=JSONField()),
)


def _build_agreements(rows: list[Any]) -> list[Agreement]:
    agreements = []
    for slug, name, own_state, criticality, integration_type, revision, is_unsigned, parts in rows:
        state = Integration.State.PROPOSED.value
        if is_unsigned:
            state = UNSIGNED
        elif parts["environments"] or own_state == Integration.State.RETIRED:
            state = own_state
        needs = [Involvement(*values) for values in parts["needs"]]
        agreement = Agreement(
            slug,
            name,
            state,
            criticality,
            parties=tuple(Party(*values) for values in parts["parties"]),
            contracts=tuple(Contract(*values) for values in parts["contracts"]),
            topics=_build_topics(dict(parts["topics"]), needs),
            saga=tuple(need for need in needs if need.section == "saga"),
            events=tuple(_build_event(*values) for values in parts["events"]),
            revision_id=revision,
            type=integration_type,
            environments=tuple(ServingEnvironment(*values) for values in parts["environments"]),
        )
        agreements.append(agreement)
    return agreements


def _build_topics(brokers: dict[str, str], needs: list[Involvement]) -> tuple[Topic, ...]:
    needs_by_topic = defaultdict(list)
    for need in needs:
        if need.section == "topics":
            needs_by_topic[need.subject].append(need)
    topics = []
    for name, own in needs_by_topic.items():
        readers = tuple(need.system for need in own if need.system)
        topics.append(Topic(name, brokers.get(name, ""), own[0].needed, readers, own[0].role != POSSIBLE_READER))
    return tuple(topics)


def _build_event(name: str, publisher: str, consumers: list[str], topic: str, event_type: str) -> Event:
    return Event(name, publisher, tuple(consumers), topic, event_type)


_USES = """
WITH used(revision_id, name, user_slug, used_slug) AS (
    (SELECT revision_id, name, consumer_slug, unnest(array_remove(ARRAY[provider_slug, through_slug], ''))
        FROM registry_indexedcontract
        WHERE revision_id IN ({revision_ids}) AND consumer_slug <> '' AND provider_slug <> '' ORDER BY id)
    UNION ALL
    (SELECT revision_id, name, unnest(consumer_slugs), publisher_slug FROM registry_indexedevent
        WHERE revision_id IN ({revision_ids}) AND publisher_slug <> '' ORDER BY id)
    UNION ALL
    (SELECT revision_id, subject, system, needed FROM registry_indexedsystem need
        WHERE revision_id IN ({revision_ids}) AND section IN ('topics', 'saga') AND system <> '' AND needed <> ''
        AND NOT EXISTS (SELECT FROM registry_indexedsystem other WHERE other.section IN ('contracts', 'events')
            AND (other.revision_id, other.system, other.needed) = (need.revision_id, need.system, need.needed))
        ORDER BY id)
    UNION ALL
    (SELECT revision_id, '', consumer.system_slug, provider.system_slug
        FROM registry_indexedparty consumer JOIN registry_indexedparty provider USING (revision_id)
        WHERE revision_id IN ({revision_ids}) AND consumer.role = 'consumer' AND provider.role = 'provider'
        AND NOT EXISTS (SELECT FROM registry_indexedsystem need
            WHERE need.revision_id = consumer.revision_id AND system <> '' AND needed <> '')
        ORDER BY consumer.id, provider.id)
    LIMIT %s
), teams AS (
    SELECT revision_id, system_slug, min(team_slug) AS team_slug FROM registry_indexedparty
    WHERE revision_id IN (SELECT revision_id FROM used) GROUP BY 1, 2
), known AS (
    SELECT system.slug, team.slug AS team_slug FROM registry_system system
    JOIN registry_team team ON team.id = system.team_id
), counted AS (
    SELECT coalesce(user_known.team_slug, user_named.team_slug, '') AS user_team,
        coalesce(used_known.team_slug, used_named.team_slug, '') AS used_team,
        count(DISTINCT (revision.integration_id, used.name, user_slug, used_slug)) AS uses
    FROM used JOIN registry_revision revision ON revision.id = used.revision_id
    LEFT JOIN known user_known ON user_known.slug = user_slug
    LEFT JOIN known used_known ON used_known.slug = used_slug
    LEFT JOIN teams user_named ON user_named.revision_id = used.revision_id AND user_named.system_slug = user_slug
    LEFT JOIN teams used_named ON used_named.revision_id = used.revision_id AND used_named.system_slug = used_slug
    GROUP BY 1, 2
)
SELECT user_team, used_team, uses, (SELECT count(*) FROM used) FROM counted ORDER BY uses DESC, user_team, used_team
"""
