"""The contracts that traffic is compared with: of the version in force, or else of the newest draft."""

import json
from collections import defaultdict
from dataclasses import dataclass, replace
from datetime import datetime
from urllib.parse import urlsplit

from django.db import connection

from registry.design.record import DesignRecord
from registry.design.record.base import add_scheme
from registry.design.record.protocols import list_protocols
from registry.design.record.upgrades import upgrade
from registry.telemetry.names import Address, parse_address

OTHER_THAN_HTTP = list_protocols(lambda traits: traits.telemetry == "apart")
"""A contract with one of these doesn't explain direct calls between its systems."""
# A new draft of an integration in force counts too, for the contracts that it adds.
_CONTRACTS = """
    SELECT integration.id, integration.state, integration.updated_at,
        revision.id IS NOT DISTINCT FROM integration.in_force_id, revision.approved_at, revision.format,
        coalesce(revision.document -> 'sla', '{}')::text,
        (contract - '{operations,definition,errors,authentication}'::text[])::text, integration.slug
    FROM registry_integration integration
    JOIN registry_revision revision ON revision.id IN (integration.in_force_id, integration.current_id),
        jsonb_array_elements(revision.document -> 'contracts') contract
    WHERE contract ?& '{name,consumer,provider}'
    ORDER BY integration.id
"""
_OLDER_SERVED_CONTRACTS = """
    SELECT period.integration_id, period.environment_id, contract ->> 'name', revision.format,
        coalesce(revision.document -> 'sla', '{}')::text,
        (contract - '{operations,definition,errors,authentication}'::text[])::text
    FROM registry_liveperiod period
    JOIN registry_integration integration ON integration.id = period.integration_id
    JOIN registry_revision revision ON revision.id = period.revision_id,
        jsonb_array_elements(revision.document -> 'contracts') contract
    WHERE period.ended_at IS NULL AND revision.id <> integration.in_force_id
    ORDER BY period.started_at DESC
"""


@dataclass(frozen=True, slots=True)
class Design:
    """One contract. Its record is only parsed if there is traffic to compare."""

    integration_id: int
    state: str
    changed_at: datetime
    is_approved: bool
    approved_at: datetime | None
    name: str
    protocol: str
    stored_format: int
    sla_json: str
    contract_json: str
    slug: str

    @property
    def is_in_force(self) -> bool:
        return self.is_approved and self.state != "retired"

    def list_urls(self, environment: str) -> list[str]:
        base_urls = json.loads(self.contract_json).get("base_urls", ())
        return [
            add_scheme(base_url.get("url", "")) for base_url in base_urls if base_url.get("environment") == environment
        ]

    def parse(self) -> DesignRecord:
        """Return a record with the service levels and this contract."""
        document = {"sla": json.loads(self.sla_json), "contracts": [json.loads(self.contract_json)]}
        return DesignRecord.model_validate(upgrade(document, stored_format=self.stored_format))


class Designs:
    def __init__(self) -> None:
        self.by_pair: dict[tuple[str, str], list[Design]] = defaultdict(list)
        self._providers: dict[tuple[str, str], list[tuple[Address, str]]] = defaultdict(list)
        with connection.cursor() as cursor:
            cursor.execute(_CONTRACTS)
            for *integration, stored_format, sla_json, contract_json, slug in cursor.fetchall():
                contract = json.loads(contract_json)
                design = Design(
                    *integration,
                    contract["name"],
                    contract.get("protocol", ""),
                    stored_format,
                    sla_json,
                    contract_json,
                    slug,
                )  # type: ignore[call-arg]
                self.by_pair[contract["consumer"], contract["provider"]].append(design)
                for base_url in contract.get("base_urls", ()) if design.is_approved else ():
                    place = base_url.get("environment", ""), contract["consumer"]
                    self._providers[place].append((parse_url(base_url.get("url", "")), contract["provider"]))
            cursor.execute(_OLDER_SERVED_CONTRACTS)
            self._older_contracts = {row[:3]: row[3:] for row in cursor.fetchall()}

    def get_served(self, design: Design, environment_id: int) -> Design:
        """Return the contract with the service levels and settings that an environment serves."""
        older = self._older_contracts.get((design.integration_id, environment_id, design.name))
        if older is None:
            return design
        stored_format, sla_json, contract_json = older
        return replace(design, stored_format=stored_format, sla_json=sla_json, contract_json=contract_json)

    def list_addresses(self, environment: str, consumer: str) -> list[tuple[Address, str]]:
        """Return the hosts in the consumer's approved designs, each with its provider."""
        return self._providers.get((environment, consumer), [])


def parse_url(url: str) -> Address:
    try:
        parts = urlsplit(add_scheme(url))
        address = parse_address(parts.hostname or "")
        return address._replace(port=str(parts.port or ""))
    except ValueError:
        return Address("")
