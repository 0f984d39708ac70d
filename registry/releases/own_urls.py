"""The running instances whose clients have a URL of their own, and so don't follow the signed one. Read-only."""

from collections.abc import Iterable
from dataclasses import dataclass

from django.utils import timezone

from registry.design.diff.matching import match
from registry.design.phrases import join_words, keep_first
from registry.design.record import DesignRecord
from registry.models import Integration, sql
from registry.models.releases.instances import SILENT_AFTER

MAX_NAMED_INSTANCES = 3
_OWN_URLS = """
    SELECT environment.slug AS environment_slug, environment.name AS environment_name, own.key AS contract,
        coalesce(own.value ->> 'origin', '') AS origin, count(*) AS count,
        (array_agg(instance.name ORDER BY instance.name))[:%(named)s] AS names
    FROM registry_instancereport report JOIN registry_instance instance ON instance.id = report.instance_id
    JOIN registry_environment environment ON environment.id = report.environment_id, jsonb_each(report.own_urls) own
    WHERE report.integration_id = %(integration)s AND report.reported_at >= %(since)s
        AND ((own.value ->> 'differs')::bool OR NOT %(only_differing)s)
    GROUP BY environment.id, 3, 4 ORDER BY environment.position, 3, 4
"""


@dataclass(frozen=True, slots=True)
class OwnUrlUsers:
    """The instances in one environment that call one contract at the same origin."""

    environment_slug: str
    environment_name: str
    contract: str
    origin: str
    """Empty if their SDK can't see it."""
    count: int
    names: list[str]
    """Those of the first few."""

    @property
    def label(self) -> str:
        return name_instances(self.names, self.count)

    @property
    def destination(self) -> str:
        own_url = "its own URL" if self.count == 1 else "their own URL"
        return f"{own_url} on {self.origin}" if self.origin else own_url


def name_instances(names: Iterable[str], count: int) -> str:
    return join_words(keep_first(sorted(names), MAX_NAMED_INSTANCES, total=count))


def list_differing(integration: Integration, environment_slug: str) -> list[OwnUrlUsers]:
    """Return those whose calls don't reach the signed URL."""
    return [users for users in _load(integration, only_differing=True) if users.environment_slug == environment_slug]


def list_left_behind(integration: Integration, before: DesignRecord, record: DesignRecord) -> list[OwnUrlUsers]:
    """Return those that won't follow a new URL of this record, even if they call the signed one today."""
    new_places = set()
    for index, old_index in match(before.contracts, record.contracts).items():
        old_contract = before.contracts[old_index]
        old_urls = {row.environment: row.url for row in old_contract.base_urls}
        for row in record.contracts[index].base_urls:
            if row.url and row.url != old_urls.get(row.environment):
                new_places.add((row.environment, old_contract.name))
    if not new_places:
        return []
    all_users = _load(integration, only_differing=False)
    return [users for users in all_users if (users.environment_slug, users.contract) in new_places]


def _load(integration: Integration, *, only_differing: bool) -> list[OwnUrlUsers]:
    rows = sql.select(
        _OWN_URLS,
        integration=integration.pk,
        since=timezone.now() - SILENT_AFTER,
        named=MAX_NAMED_INSTANCES,
        only_differing=only_differing,
    )
    return [OwnUrlUsers(*row) for row in rows]
