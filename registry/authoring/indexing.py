"""Writes the index rows and columns that lists, filters and search use."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import asdict
from datetime import datetime
from typing import Any

from django.db import models

from registry.design import secret_text
from registry.design.definitions.schemas import hash_schema
from registry.design.record import DesignRecord
from registry.design.record.derived_values import list_effective_topics
from registry.design.record.findings import Finding, Severity
from registry.design.record.ordering import Ordering
from registry.design.record.system_names import collect_spellings
from registry.design.rules.across.facts import compute_numbers, compute_overrides
from registry.models import (
    IndexedContract,
    IndexedEvent,
    IndexedFinding,
    IndexedParty,
    IndexedSystem,
    IndexedTopic,
    Integration,
    Revision,
    System,
)
from registry.search import search_entries, system_index

Rows = dict[type[models.Model], list[Any]]
MAX_SEARCH_TEXT_LENGTH = 20_000
CRITICALITIES = ("low", "medium", "high", "critical")
NO_ORDERING = Ordering()
MAX_RANKED = 999
"""The maximum number of findings per severity that affects the order of a list."""


def rewrite(
    integration: Integration, revision: Revision, record: DesignRecord, findings: list[Finding], *, at: datetime
) -> None:
    """Update the index rows of the newest version, and the columns of the integration.

    The caller saves the integration.
    """
    rows = rewrite_rows(revision, record, findings)
    search_entries.rewrite(integration, record, rows[IndexedSystem])
    copy_record_fields(integration, record)
    set_finding_counts(integration, findings, at=at)


def rewrite_rows(revision: Revision, record: DesignRecord, findings: Iterable[Finding]) -> Rows:
    """Replace the index rows of the version, and return them."""
    rows = build_rows(revision, record, findings)
    for model, new_rows in rows.items():
        if model is IndexedSystem and system_index.are_stored(revision, new_rows):
            continue
        model._default_manager.filter(revision=revision).delete()
        model._default_manager.bulk_create(new_rows)
    return rows


def add_rows(drafts: Sequence[Revision]) -> dict[Revision, Rows]:
    """Write the index rows of versions that have none yet, without their findings."""
    systems = System.objects.group_by_spellings([collect_spellings(draft.record) for draft in drafts])
    rows_by_draft = {}
    all_rows: Rows = defaultdict(list)
    for draft, own_systems in zip(drafts, systems, strict=True):
        rows_by_draft[draft] = _build_rows(draft, draft.record, (), own_systems)
        for model, rows in rows_by_draft[draft].items():
            all_rows[model] += rows
    for model, rows in all_rows.items():
        model._default_manager.bulk_create(rows)
    return rows_by_draft


def build_rows(revision: Revision, record: DesignRecord, findings: Iterable[Finding]) -> Rows:
    """Return the unsaved index rows of the version, by table."""
    systems = list(System.objects.with_spellings(collect_spellings(record)).values_list("slug", "name", "id"))
    return _build_rows(revision, record, findings, systems)


def _build_rows(
    revision: Revision, record: DesignRecord, findings: Iterable[Finding], systems: list[tuple[str, str, int]]
) -> Rows:
    return {
        IndexedParty: _build_party_rows(revision, record, {slug: key for slug, _, key in systems}),
        IndexedSystem: system_index.build_rows(revision, record, {slug: name for slug, name, _ in systems}),
        IndexedContract: _build_contract_rows(revision, record),
        IndexedTopic: _build_topic_rows(revision, record),
        IndexedEvent: _build_event_rows(revision, record),
        IndexedFinding: build_finding_rows(revision, findings),
    }


def set_finding_counts(integration: Integration, findings: Iterable[Finding], *, at: datetime) -> None:
    """Update the integration's columns with the number of findings. The caller saves it."""
    counts = Counter(finding.severity for finding in findings)
    integration.errors, integration.warnings = counts[Severity.ERROR], counts[Severity.WARNING]
    # One number that sorts by errors first, and then by warnings.
    integration.findings_rank = min(integration.errors, MAX_RANKED) * 1_000 + min(integration.warnings, MAX_RANKED)
    integration.checked_at = at


def copy_record_fields(integration: Integration, record: DesignRecord) -> None:
    """Update the integration's columns from its record. The caller saves it."""
    integration.project = record.overview.project or ""
    integration.type = record.overview.type or ""
    integration.criticality = record.overview.criticality or ""
    integration.criticality_rank = 1 + CRITICALITIES.index(integration.criticality) if integration.criticality else 0
    integration.purpose = record.overview.purpose or ""
    integration.custom_fields = record.overview.custom_values
    integration.search_text = build_search_text(integration, record)


def build_search_text(integration: Integration, record: DesignRecord) -> str:
    """Return all words by which a list search can find the integration, in lower case."""
    words: list[str | None] = [integration.name, integration.slug, integration.sheet_id, integration.project]
    words += [party.system for party in record.parties] + [party.team for party in record.parties]
    words += [contract.name for contract in record.contracts]
    words += [topic.name for topic in record.topics]
    words += [word for event in record.events for word in (event.name, event.type)]
    words.append(integration.purpose)
    return "\n".join(dict.fromkeys(secret_text.mask_unfinished(word).lower() for word in words if word))[
        :MAX_SEARCH_TEXT_LENGTH
    ]


def _build_party_rows(revision: Revision, record: DesignRecord, system_ids: dict[str, int]) -> list[IndexedParty]:
    return [
        IndexedParty(
            revision=revision,
            role=party.role or "",
            system_slug=party.system or "",
            system_id=system_ids.get(party.system or ""),
            team_slug=party.team or "",
            contact=party.contact or "",
        )
        for party in record.parties
    ]


def _build_contract_rows(revision: Revision, record: DesignRecord) -> list[IndexedContract]:
    integration = revision.integration
    # The rules across integrations see the version in force, or the draft of one that was never approved.
    is_compared = integration.in_force_id in (None, revision.pk) and integration.state != Integration.State.RETIRED
    return [
        IndexedContract(
            revision=revision,
            name=contract.name or "",
            protocol=contract.protocol or "",
            consumer_slug=contract.consumer or "",
            provider_slug=contract.provider or "",
            through_slug=contract.through or "",
            written_by=contract.definition.written_by or "",
            protocol_name=contract.protocol_name or "",
            criticality=contract.criticality or record.overview.criticality or "",
            classification=contract.classification or "",
            **asdict(compute_numbers(contract.policy)),
            environments=compute_overrides(contract.policy),
            is_compared=is_compared,
        )
        for contract in record.contracts
    ]


def _build_topic_rows(revision: Revision, record: DesignRecord) -> list[IndexedTopic]:
    orderings = {ordering.topic: ordering for ordering in record.ordering}
    return [
        IndexedTopic(
            revision=revision,
            name=topic.name or "",
            kind=topic.kind or "",
            broker=topic.broker or "",
            partitions=topic.partitions,
            replication_factor=topic.replication_factor,
            retention=topic.retention or "",
            key=topic.key or "",
            producer=topic.producer or "",
            consumer_groups=list(topic.consumer_groups),
            dead_letter=topic.dead_letter or "",
            ordering=(topic_ordering := orderings.get(topic.name, NO_ORDERING)).guarantee or "",
            ordering_scope=topic_ordering.scope or "",
            deduplication=record.deduplication.strategy or "",
            deduplication_window=record.deduplication.window or "",
        )
        for topic in list_effective_topics(record)
    ]


def _build_event_rows(revision: Revision, record: DesignRecord) -> list[IndexedEvent]:
    return [
        IndexedEvent(
            revision=revision,
            name=event.name or "",
            type=event.type or "",
            publisher_slug=event.published_by or "",
            consumer_slugs=list(event.consumed_by),
            classification=event.classification or "",
            topic=event.topic or "",
            schema_hash=hash_schema(event.data_schema) if event.data_schema else "",
        )
        for event in record.events
    ]


def build_finding_rows(revision: Revision, findings: Iterable[Finding]) -> list[IndexedFinding]:
    counts = Counter((finding.code, str(finding.severity)) for finding in findings)
    return [
        IndexedFinding(revision=revision, code=code, severity=severity, count=count)
        for (code, severity), count in counts.items()
    ]
