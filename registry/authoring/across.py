"""Reads related integrations from the index, and applies the rules that compare integrations.

The facts of a version are its calls, topics and events, and their `Owner` is that version. A landscape is the facts of
several integrations together.
"""

import json
from typing import Any

from django.db import connection

from registry.authoring import older_versions
from registry.design.record import DesignRecord, pointers
from registry.design.record.base import to_seconds
from registry.design.record.findings import Finding
from registry.design.record.protocols import list_protocols
from registry.design.rules import (
    Call,
    Event,
    Facts,
    Impact,
    Landscape,
    Numbers,
    Owner,
    Topic,
    assess_impact,
    check_across,
    collect_facts,
)
from registry.design.rules.across.chains import MAX_CHAIN_LENGTH
from registry.models import IndexedContract, IndexedEvent, IndexedTopic, Revision

MAX_REACHED = 1_500
"""The maximum number of systems examined upstream and downstream each, the nearest first. Only extremely connected
systems have more.
"""
MAX_CALLS = 3_000
"""The maximum number of calls between these systems that are examined, the nearest first."""
MAX_SHARING = 1_500
"""The maximum number of contracts with the same providers that are examined: those that declare a limit first, then by
size.
"""
MAX_SAME_NAME = 500
"""The maximum number of topics with the same names, and of events with the same types."""

# `hops` is the length of the call chain, including the integration's own call. UNION removes duplicates, and LIMIT ends
# the recursion.
_NEAR = """
WITH RECURSIVE down(system, hops) AS (
    SELECT unnest(%(providers)s::text[]), 1
    UNION
    SELECT call.provider_slug, down.hops + 1 FROM down
    JOIN registry_indexedcontract call ON call.consumer_slug = down.system AND IS_CALL
    WHERE down.hops < %(longest)s
), up(system, hops) AS (
    SELECT unnest(%(consumers)s::text[]), 1
    UNION
    SELECT call.consumer_slug, up.hops + 1 FROM up
    JOIN registry_indexedcontract call ON call.provider_slug = up.system AND IS_CALL
    WHERE up.hops < %(longest)s
), below AS MATERIALIZED (SELECT system, hops FROM down LIMIT %(reached)s
), above AS MATERIALIZED (SELECT system, hops FROM up LIMIT %(reached)s
), consumers AS (SELECT system, min(hops) AS hops FROM below WHERE hops < %(longest)s GROUP BY system ORDER BY 2, 1
), providers AS (SELECT system, min(hops) AS hops FROM above WHERE hops < %(longest)s GROUP BY system ORDER BY 2, 1
), sharing AS MATERIALIZED (
    SELECT call.id FROM registry_indexedcontract call
    WHERE call.provider_slug = ANY(%(providers)s) AND IS_CALL
    ORDER BY call.provider_requests_per_minute, call.requests_per_minute DESC NULLS LAST, call.id
    LIMIT %(sharing)s
), near(id, hops) AS (
    (SELECT call.id, hops FROM consumers JOIN registry_indexedcontract call ON call.consumer_slug = system AND IS_CALL
        ORDER BY hops, system, call.id LIMIT %(most)s)
    UNION ALL
    (SELECT call.id, hops FROM providers JOIN registry_indexedcontract call ON call.provider_slug = system AND IS_CALL
        ORDER BY hops, system, call.id LIMIT %(most)s)
    UNION ALL
    SELECT id, 0 FROM sharing
), nearest(id) AS MATERIALIZED (SELECT id FROM near GROUP BY id ORDER BY min(hops), id LIMIT %(most)s
)
SELECT integration.slug, revision.major, revision.minor, revision.state, call.criticality,
    call.name, call.consumer_slug, call.provider_slug, call.protocol,
    call.attempts, call.longest_ms, call.total_ms, call.requests_per_minute, call.provider_requests_per_minute,
    call.provider_limit_is_shared, nullif(call.environments, '{}')::text,
    (SELECT count(*) FROM below) < %(reached)s AND (SELECT count(*) FROM above) < %(reached)s
        AND (SELECT count(*) FROM sharing) < %(sharing)s AND (SELECT count(*) FROM nearest) < %(most)s
FROM nearest
JOIN registry_indexedcontract call ON call.id = nearest.id
JOIN registry_revision revision ON revision.id = call.revision_id
JOIN registry_integration integration ON integration.id = revision.integration_id
WHERE integration.slug <> %(own)s
ORDER BY call.id
""".replace(
    "IS_CALL",
    f"call.is_compared AND call.protocol IN {list_protocols(lambda traits: traits.is_call)}"
    " AND '' NOT IN (consumer_slug, provider_slug)",
)
# Matches the condition of the two partial indexes, so that they are used. Contracts without a consumer or provider
# aren't part of a chain.


def list_findings(revision: Revision, record: DesignRecord) -> list[Finding]:
    """Return the findings of the rules that compare this record with other integrations."""
    own_facts = collect_facts(record, Owner(revision.integration.slug, revision.version, revision.state))
    in_force, *with_older = load_landscapes(own_facts)
    findings = check_across(in_force, own_facts, record)
    for landscape in with_older:
        positions = {finding.key: position for position, finding in enumerate(findings)}
        for finding in check_across(landscape, own_facts, record):
            position = positions.get(finding.key)
            if position is None:
                findings.append(older_versions.explain(finding))
            else:
                findings[position] = older_versions.join(findings[position], finding)
    return findings


def compute_impact(revision: Revision, before: DesignRecord | None, after: DesignRecord) -> list[Impact]:
    """Return the effects on other integrations if `after` replaces `before`, with at most three statements."""
    owner = Owner(revision.integration.slug, revision.version, revision.state)
    old, new = collect_facts(before, owner) if before is not None else Facts(owner), collect_facts(after, owner)
    both = Facts(owner, old.calls + new.calls, old.topics + new.topics, old.events + new.events)
    combinations, is_complete = _load_related_facts(both)
    impacts: list[Impact] = []
    for others in combinations:
        impacts += [
            impact for impact in assess_impact(old, new, others, is_complete=is_complete) if impact not in impacts
        ]
    return impacts


def load_landscapes(own_facts: Facts) -> list[Landscape]:
    """Return the facts of a record together with all related ones, with at most three statements.

    The first landscape has the versions in force. Any further ones have older versions that are still live.
    """
    combinations, is_complete = _load_related_facts(own_facts)
    landscapes = []
    for others in combinations:
        calls, topics = [*own_facts.calls, *others.calls], [*own_facts.topics, *others.topics]
        landscapes.append(Landscape(calls, topics, [*own_facts.events, *others.events], is_complete=is_complete))
    return landscapes


def _load_related_facts(own_facts: Facts) -> tuple[list[Facts], bool]:
    """Return the other integrations' facts for each combination of their live versions, and whether they are all."""
    calls, is_complete = load_nearby_calls(own_facts)
    topics, events = _load_same_named(own_facts)
    all_facts: list[Call | Topic | Event] = [*calls, *topics, *events]
    combinations = []
    for keys in older_versions.list_combinations(fact.owner for fact in all_facts):
        own_calls = tuple(call for call in calls if older_versions.get_key(call.owner) in keys)
        own_topics = tuple(topic for topic in topics if older_versions.get_key(topic.owner) in keys)
        own_events = tuple(event for event in events if older_versions.get_key(event.owner) in keys)
        combinations.append(Facts(Owner(""), own_calls, own_topics, own_events))
    return combinations, is_complete


def load_nearby_calls(own_facts: Facts) -> tuple[list[Call], bool]:
    """Return the calls that can form a chain with the record's own calls, and the calls to the same providers. Also
    return whether these are all.
    """
    own_calls = [call for call in own_facts.calls if call.is_call]
    if not own_calls:
        return [], True
    params: dict[str, Any] = {
        "own": own_facts.owner.slug,
        "providers": list({call.provider for call in own_calls}),
        "consumers": list({call.consumer for call in own_calls}),
        "longest": MAX_CHAIN_LENGTH,
        "reached": MAX_REACHED,
        "sharing": MAX_SHARING,
        "most": MAX_CALLS,
    }
    with connection.cursor() as cursor:
        cursor.execute(_NEAR, params)
        rows = cursor.fetchall()
    # The last column says whether the query stayed below all its limits.
    return [build_call(row) for row in rows], not rows or rows[0][-1]


def build_call(row: tuple[Any, ...]) -> Call:
    """Convert an index row to a call: its owner, the contract, its numbers, and those that differ per environment."""
    slug, major, minor, state, criticality, name, consumer, provider, protocol, *numbers, environments = row[:16]
    owner = Owner(slug, f"{major}.{minor}", state, criticality)
    differing = json.loads(environments) if environments else {}
    return Call(owner, _build_path("contracts", name), consumer, provider, protocol, Numbers(*numbers), differing)


def _load_same_named(own_facts: Facts) -> tuple[list[Topic], list[Event]]:
    """Return what other integrations say about the same topics and events."""
    names = {topic.name for topic in own_facts.topics if topic.name}
    types = {event.type for event in own_facts.events if event.type}
    if not (names or types):
        return [], []
    topics = IndexedTopic.objects.compared().filter(name__in=names) if names else IndexedTopic.objects.none()
    events = IndexedEvent.objects.compared().filter(type__in=types) if types else IndexedEvent.objects.none()
    return (
        [build_topic(row) for row in _select_foreign_rows(topics, own_facts, *TOPIC_COLUMNS)],
        [build_event(row) for row in _select_foreign_rows(events, own_facts, *EVENT_COLUMNS)],
    )


OWNER_COLUMNS = [f"revision__{column}" for column in ("integration__slug", "major", "minor", "state")]
CALL_COLUMNS = (
    *OWNER_COLUMNS,
    *("criticality", "name", "consumer_slug", "provider_slug", "protocol"),
    *("attempts", "longest_ms", "total_ms", "requests_per_minute", "provider_requests_per_minute"),
    *("provider_limit_is_shared", "environments"),
)
TOPIC_COLUMNS = ("name", "broker", "kind", "partitions", "key", "retention")
EVENT_COLUMNS = ("name", "type", "schema_hash")


def _select_foreign_rows(queryset: Any, own_facts: Facts, *columns: str) -> Any:
    elsewhere = queryset.exclude(revision__integration__slug=own_facts.owner.slug).order_by("id")
    return elsewhere.values_list(*OWNER_COLUMNS, *columns)[:MAX_SAME_NAME]


def build_topic(row: tuple[Any, ...]) -> Topic:
    """Convert an index row to a topic."""
    slug, major, minor, state, name, broker, kind, partitions, key, retention = row
    retention_seconds = to_seconds(retention) if retention else None
    owner = Owner(slug, f"{major}.{minor}", state)
    return Topic(owner, _build_path("topics", name), name, broker, kind, partitions, key, retention_seconds)


def build_event(row: tuple[Any, ...]) -> Event:
    """Convert an index row to an event."""
    slug, major, minor, state, name, kind, schema_hash = row
    return Event(Owner(slug, f"{major}.{minor}", state), _build_path("events", name), kind, schema_hash)


def _build_path(section: str, name: str) -> str:
    """Return the JSON Pointer of an item by its name, or of the section if it has none."""
    return section + pointers.format_key_step(name) if name else section


def load_all_facts() -> list[Facts]:
    """Return the facts of all integrations for comparison. Of topics and events, only those described by several
    integrations.
    """
    by_version: dict[older_versions.VersionKey, tuple[Owner, list[Call], list[Topic], list[Event]]] = {}

    def get_entry(owner: Owner) -> tuple[Owner, list[Call], list[Topic], list[Event]]:
        return by_version.setdefault(older_versions.get_key(owner), (owner, [], [], []))

    for row in (
        IndexedContract.objects.filter(is_compared=True, protocol__in=list_protocols(lambda traits: traits.is_call))
        .order_by("id")
        .values_list(*CALL_COLUMNS)
    ):
        call = build_call((*row[:-1], json.dumps(row[-1])))
        get_entry(call.owner)[1].append(call)
    for row in IndexedTopic.objects.described_by_several("name").values_list(*OWNER_COLUMNS, *TOPIC_COLUMNS):
        topic = build_topic(row)
        get_entry(topic.owner)[2].append(topic)
    for row in IndexedEvent.objects.described_by_several("type").values_list(*OWNER_COLUMNS, *EVENT_COLUMNS):
        event = build_event(row)
        get_entry(event.owner)[3].append(event)
    return [
        Facts(owner, tuple(calls), tuple(topics), tuple(events)) for owner, calls, topics, events in by_version.values()
    ]
