"""The contracts that traffic is compared with: of the version in force, or else of the newest draft."""

import json
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime
from typing import Any
from urllib.parse import urlsplit

from django.db import connection

from registry.design.record import DesignRecord
from registry.design.record.upgrades import upgrade

OTHER_THAN_HTTP = ("amqp", "database")
"""A contract with one of these doesn't explain direct calls between its systems."""
# A new draft of an integration in force counts too, for the contracts that it adds.
_CONTRACTS = """
    SELECT integration.id, integration.state, integration.updated_at,
        revision.id IS NOT DISTINCT FROM integration.in_force_id, revision.approved_at, revision.format,
        coalesce(revision.document -> 'sla', '{}')::text,
        (contract - '{operations,definition,errors,authentication}'::text[])::text
    FROM registry_integration integration
    JOIN registry_revision revision ON revision.id IN (integration.in_force_id, integration.current_id),
        jsonb_array_elements(revision.document -> 'contracts') contract
    WHERE contract ?& '{name,consumer,provider}'
    ORDER BY integration.id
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

    @property
    def is_in_force(self) -> bool:
        return self.is_approved and self.state != "retired"

    def parse(self) -> DesignRecord:
        """Return a record with the service levels and this contract."""
        document = {"sla": json.loads(self.sla_json), "contracts": [json.loads(self.contract_json)]}
        return DesignRecord.model_validate(upgrade(document, stored_format=self.stored_format))


class Designs:
    def __init__(self) -> None:
        self.by_pair: dict[tuple[str, str], list[Design]] = defaultdict(list)
        self._providers: dict[tuple[str, str, str], set[str]] = defaultdict(set)
        with connection.cursor() as cursor:
            cursor.execute(_CONTRACTS)
            for *integration, stored_format, sla_json, contract_json in cursor.fetchall():
                contract = json.loads(contract_json)
                design = Design(
                    *integration, contract["name"], contract.get("protocol", ""), stored_format, sla_json, contract_json
                )  # type: ignore[call-arg]
                self.by_pair[contract["consumer"], contract["provider"]].append(design)
                for environment, host in _list_hosts(contract) if design.is_approved else ():
                    self._providers[environment, contract["consumer"], host].add(contract["provider"])

    def find_provider(self, environment: str, consumer: str, host: str) -> str:
        """Return the only provider that the consumer's approved designs have at this host, or ""."""
        providers = self._providers.get((environment, consumer, host), set())
        return next(iter(providers)) if len(providers) == 1 else ""


def _list_hosts(contract: dict[str, Any]) -> Iterator[tuple[str, str]]:
    for base_url in contract.get("base_urls", ()):
        try:
            host = urlsplit(base_url.get("url", "")).hostname
        except ValueError:
            continue
        if host:
            yield base_url.get("environment", ""), host
