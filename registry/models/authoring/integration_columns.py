"""What a list reads about each integration from other tables, in the same query."""

from typing import NamedTuple

from django.contrib.postgres.fields import ArrayField
from django.db import models

from ..sql import Sql

TAGS = """ARRAY(
    SELECT (SELECT slug FROM registry_tag WHERE id = tag_id) FROM registry_tagging tagging
    WHERE tagging.integration_id = {} ORDER BY 1)"""
SERVED = """ARRAY(
    SELECT jsonb_build_object('environment', environment.name, 'slug', environment.slug,
        'is_rolled_back', newest.revision_id <> {} AND EXISTS(
            SELECT FROM registry_release earlier
            WHERE earlier.integration_id = newest.integration_id AND environment_id = environment.id
                AND (revision_id > newest.revision_id OR (revision_id = newest.revision_id AND kind = 'rolled_back'))),
        'version', (SELECT major || '.' || minor FROM registry_revision WHERE id = newest.revision_id))
    FROM registry_environment environment, LATERAL (
        SELECT integration_id, revision_id FROM registry_release release
        WHERE release.integration_id = {} AND environment_id = environment.id ORDER BY number DESC LIMIT 1) newest
    ORDER BY environment.id)"""
REPORTING = "SELECT count(*) FROM registry_instancereport report WHERE report.integration_id = {} AND reported_at > {}"
_LINKS = """ARRAY(
    SELECT ARRAY[section, protocol, protocol_name, written_by,
        coalesce((SELECT name FROM registry_system WHERE slug = consumer), consumer),
        coalesce((SELECT name FROM registry_system WHERE slug = provider), provider),
        coalesce((SELECT name FROM registry_system WHERE slug = through), through)]::text[]
    FROM (SELECT {} AS id OFFSET 0) version, LATERAL (
        SELECT 'parties', coalesce((SELECT type FROM registry_integration WHERE current_id = version.id), ''), '', '',
            CASE role WHEN 'consumer' THEN system_slug ELSE '' END,
            CASE role WHEN 'provider' THEN system_slug ELSE '' END, CASE role WHEN '' THEN system_slug ELSE '' END
        FROM registry_indexedparty WHERE revision_id = version.id
        UNION SELECT 'contracts', protocol, protocol_name, written_by, consumer_slug, provider_slug, through_slug
        FROM registry_indexedcontract WHERE revision_id = version.id
        UNION SELECT 'events', '', '', '', unnest(consumer_slugs), publisher_slug, ''
        FROM registry_indexedevent WHERE revision_id = version.id
        UNION SELECT CASE WHEN role IN ('possible_reader', 'orchestrator') THEN role ELSE section END,
            '', '', '', system, needed, ''
        FROM registry_indexedsystem WHERE revision_id = version.id AND section IN ('topics', 'saga') AND needed <> ''
            AND (role <> 'possible_reader' OR system IN (
                SELECT system_slug FROM registry_indexedparty WHERE revision_id = version.id AND role = 'consumer'))
    ) link (section, protocol, protocol_name, written_by, consumer, provider, through))"""
_LIVE_PERIODS = """
    FROM registry_liveperiod period JOIN registry_environment environment ON environment.id = period.environment_id
    WHERE period.integration_id = {} AND ended_at IS NULL ORDER BY is_production DESC, position, slug, period.id"""
LIVE = f"""ARRAY(
    SELECT jsonb_build_object('environment', slug, 'name', name, 'revision', revision_id,
        'version', (SELECT major || '.' || minor FROM registry_revision WHERE id = revision_id))
    {_LIVE_PERIODS})"""  # noqa: S608 - made of constants
_MAIN_VERSION = f"coalesce((ARRAY(SELECT revision_id {_LIVE_PERIODS}))[1], {{}})"


class Link(NamedTuple):
    """The names of two systems that a section of the record connects. A party only has the one of its role."""

    section: str
    """Or the role `possible_reader` or `orchestrator`. A link of the section `saga` is a need, but no call."""
    protocol: str
    """For a party of the newest version, the record's type."""
    protocol_name: str
    written_by: str
    consumer: str
    provider: str
    through: str
    """For a party without a role, its own name."""


def select_links(revision: str | Sql) -> Sql:
    """Select what connects the systems of a version. Each row has the values of a `Link`."""
    return Sql(_LINKS, revision, output_field=ArrayField(ArrayField(models.CharField())))


def select_overview_value(revision: str | Sql, name: str) -> Sql:
    """Select a version's type or criticality. That of the newest version is known without reading its document."""
    sql = f"""
        SELECT CASE WHEN own.id = parent.current_id THEN parent.{name}
            ELSE coalesce(own.document -> 'overview' ->> '{name}', '') END
        FROM registry_revision own JOIN registry_integration parent ON parent.id = own.integration_id
        WHERE own.id = {{}}"""  # noqa: S608 - the name of a column
    return Sql(sql, revision, output_field=models.CharField())


def select_main_version() -> Sql:
    """Select the version that is live, in production if possible, or else the newest."""
    return Sql(_MAIN_VERSION, "pk", "current", output_field=models.BigIntegerField())


def select_main_value(name: str) -> Sql:
    """Select an integration's type or criticality, which a draft only decides while nothing is live."""
    return select_overview_value(select_main_version(), name)
