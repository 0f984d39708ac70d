"""The contracts of an environment's release whose calls have to work before a page's header says that it works.

Each tab of an integration asks, so it is one query that reads no document.
"""

import json
from typing import NamedTuple

from registry.design.record.protocols import get_traits
from registry.models import sql
from registry.models.authoring.integrations import Integration
from registry.models.catalog import Environment
from registry.models.monitoring.health import find_window_start

# The order is that of `Environment.distance`.
_SERVED = """
    SELECT place.id, place.name, place.is_production, served.protocols, EXISTS (
        SELECT FROM registry_unservedday unserved
        WHERE integration_name = %(slug)s AND environment_id = place.id AND last_minute > %(after)s AND failures > 0
            AND contract <> '' AND NOT served.protocols ? contract
            AND system_id IN (
                SELECT system_id FROM registry_instance WHERE id IN (
                    SELECT instance_id FROM registry_instancereport
                    WHERE integration_id = %(integration)s AND environment_id = place.id)))
    FROM (
        SELECT id, name, is_production FROM registry_environment
        ORDER BY slug <> %(environment)s, NOT is_production,
            CASE WHEN is_production THEN position ELSE -position END, slug
        LIMIT 1) place,
    LATERAL (
        SELECT coalesce(jsonb_object_agg(name, protocol), '{}') AS protocols FROM registry_indexedcontract
        WHERE revision_id = (
            SELECT revision_id FROM registry_release
            WHERE integration_id = %(integration)s AND environment_id = place.id
            ORDER BY number DESC LIMIT 1)) served"""


class ServedContracts(NamedTuple):
    environment_id: int
    environment_name: str
    is_production: bool
    called_names: set[str]
    do_unknown_names_fail: bool
    """Whether calls fail under a contract's name that the release doesn't have. No reading includes those."""


def load(integration: Integration, environment: Environment | None) -> ServedContracts:
    """Without an environment, take the default one of a page."""
    [(key, name, is_production, protocols, do_unknown_names_fail)] = sql.select(
        _SERVED,
        integration=integration.pk,
        slug=integration.slug,
        environment=environment.slug if environment else "",
        after=find_window_start(),
    )
    called_names = set()
    for contract, protocol in json.loads(protocols).items():
        traits = get_traits(protocol)
        if traits.is_call or not traits.is_indirect:
            called_names.add(contract)
    return ServedContracts(key, name, is_production, called_names, do_unknown_names_fail)
