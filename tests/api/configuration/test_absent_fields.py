"""A configuration file changes only what it states. Each field of each list is left out, and then cleared."""

import ipaddress
from typing import Any

import pytest
import yaml
from django.db import transaction

from registry.configuration.resources import RESOURCES
from registry.models import Integration
from tests.drafts import save_section
from tests.sample_data import get_group

JSON = "application/json"
HEADER_FIELDS = [name for name in RESOURCES["dead-letter-sources"].entry.model_fields if name.endswith("_header")]
ENTRIES: dict[str, list[dict[str, Any]]] = yaml.safe_load("""
    environments:
    - {slug: qa, name: QA, position: 7, is_production: true, purpose: Tests, promoted_from: staging,
       second_person: always, second_person_above: 5}
    people:
    - {username: kim, name: Kim Lee, email: kim@example.com, roles: [approvers], is_external: true}
    - {username: ci, is_machine: true, owner: ada}
    - {username: ivy, is_active: false}
    teams:
    - {slug: risk, name: Risk, contact: "#risk", is_platform: true, is_privacy: true, is_security: true,
       leads: [ada], members: [paul]}
    custom-fields:
    - {slug: hosting, name: Hosting, subject: system, kind: choice, choices: [Own, Cloud], description: Where}
    - {slug: budget, name: Budget, is_required: true}
    systems:
    - {slug: crm, name: CRM, description: Customers, team: risk, is_external: true, vendor: Acme, contact: Phone,
       status_page_url: "https://status.example.com", custom_fields: {hosting: Own}}
    approval-rules:
    - {name: Strict, weight: 5, minimums: {author: 1, approver: 2}, criticalities: [high], types: [synchronous],
       touches: [contracts], within: [contracts], systems: [crm], teams: [risk], tags: [pci],
       classifications: [confidential], has_external_party: true, threads_block: false, is_active: false}
    house-rules:
    - {id: retries, severity: warning, message: Fewer, each: contracts, when: {protocol: rest},
       require: {policy.retry.max_retries: {max: 3}}}
    brokers:
    - {slug: bus, environment: qa, kind: rabbitmq, url: "amqps://127.0.0.1:5671/", credentials: "env:BROKER_BUS",
       authority: "file:/run/secrets/ca.pem", client_certificate: "file:/run/secrets/own.pem",
       client_key: "file:/run/secrets/own.key", management_url: "https://127.0.0.1:15671",
       schema_registry_url: "https://127.0.0.1:8081", schema_registry_credentials: "env:BROKER_SCHEMAS"}
    - {slug: log, environment: qa, kind: kafka, url: "kafkas://127.0.0.1:9093?sasl=OAUTHBEARER",
       credentials: "env:BROKER_LOG", token_url: "https://127.0.0.1/token", token_scope: read, is_active: false}
    dead-letter-sources:
    - {team: risk, environment: qa, broker: bus, place: risk.dead, place_kind: stream, mode: cursor, agreed: true,
       masked: [email], searchable: [order], retention_days: 365, max_redrives: 5, unknown_policy: hold,
       returns_within_seconds: 60, destinations: [{origin: risk, consumer: scoring, topic: risk, topic_kind: quorum}],
       original_message_field: body, is_original_base64: true, original_key_field: key, original_headers_field: head,
       removed_headers: [tries], is_active: false}
    - {integration: orders-to-payments, environment: qa, broker: bus, topic: orders, topic_kind: quorum,
       place: orders.dead, place_kind: quorum, origin_aliases: [old-orders]}
    - {team: risk, environment: qa, broker: log, place: log.dead, partitioner: murmur2}
    webhooks:
    - {name: Chat, url: "https://127.0.0.1/secret", kinds: [review.signed], format: slack, team: risk, is_active: false}
    service-tokens:
    - {name: pods, system: crm, environment: qa, lifetime_days: 7}
    machine-tokens:
    - {name: job, person: ci, is_read_only: true, lifetime_days: 7}
""")
"""Between them, the entries of a list give each field another value than its default."""
ENTRIES["dead-letter-sources"][0] |= {name: f"x-{name}" for name in HEADER_FIELDS}


class Registry:
    def __init__(self, client: Any) -> None:
        self.client = client

    def send(self, verb: str, lists: dict[str, Any]) -> Any:
        return self.client.post(f"/api/v1/{verb}", {"configuration": {"a.yaml": yaml.safe_dump(lists)}}, JSON)

    def read(self, name: str) -> list[dict[str, Any]]:
        """Return the stored entries of `ENTRIES`, as the API shows them, without what can only be read."""
        resource = RESOURCES[name]
        keys = [resource.get_key(entry) for entry in ENTRIES[name]]
        entries = self.client.get(f"/api/v1/{name}").json()["items"]
        fields = resource.entry.model_fields
        return [{field: entry[field] for field in fields} for entry in entries if resource.get_key(entry) in keys]

    def try_out(self, name: str, entry: dict[str, Any]) -> tuple[Any, dict[str, Any]]:
        """Return the answer to applying an entry, and the entry as it is then. Nothing stays."""
        get_key = RESOURCES[name].get_key
        with transaction.atomic():
            response = self.send("apply", {name: [entry]})
            [stored] = [stored for stored in self.read(name) if get_key(stored) == get_key(entry)]
            transaction.set_rollback(True)
        return response, stored


@pytest.fixture
def registry(draft, ann, ada, client_for, settings):
    settings.PUBLIC_URL = "https://registry.example.com"
    settings.WEBHOOK_NETWORKS = [ipaddress.ip_network("127.0.0.1/32")]
    settings.BROKER_SECRETS = "/run/secrets"
    Integration.objects.update(
        in_force=save_section(draft, "topics", [{"name": "orders"}], by=ann, if_match=draft.etag)
    )
    ada.groups.add(get_group("on-call"))
    registry = Registry(client_for(ada))
    for name, entries in ENTRIES.items():
        response = registry.send("apply", {name: entries})
        assert response.status_code == 200, response.json()
    return registry


def select_key(name: str, entry: dict[str, Any]) -> dict[str, Any]:
    return {field: entry[field] for field in RESOURCES[name].key}


@pytest.mark.long("authoring")
def test_a_field_that_is_left_out_keeps_its_value(registry):
    failures = []
    for name, resource in RESOURCES.items():
        untried = resource.entry.model_fields.keys() - set(resource.key)
        for stored in registry.read(name):
            for field in sorted(untried):
                if stored[field] == resource.entry.model_fields[field].default:
                    continue
                untried.remove(field)
                response, after = registry.try_out(name, {other: stored[other] for other in stored if other != field})
                if response.status_code != 200 or response.json()["configuration"]["changes"] or after != stored:
                    failures.append(f"{name}.{field}")
        assert not untried, f"Give these fields of {name} a value in ENTRIES."
    assert not failures, " ".join(failures)


@pytest.mark.long("authoring")
def test_null_clears_a_field_or_is_refused_and_the_plan_shows_all_that_changes(registry):
    cleared = set()
    for name, resource in RESOURCES.items():
        for stored in registry.read(name):
            for field in filter(stored.get, stored.keys() - set(resource.key)):
                response, after = registry.try_out(name, select_key(name, stored) | {field: None})
                changed = {other: after[other] for other in after if after[other] != stored[other]}
                if response.status_code != 200:
                    assert (response.status_code, changed) == (422, {})
                    continue
                shown = [change["after"] for change in response.json()["configuration"]["changes"]]
                assert shown == ([changed] if changed else []), f"{name}.{field}"
                if not after[field]:
                    cleared.add(f"{name}.{field}")
    expected = "teams.members teams.contact systems.team systems.custom_fields dead-letter-sources.masked"
    assert cleared >= {*expected.split(), "dead-letter-sources.destinations", "house-rules.when"}
    assert not cleared & {"teams.name", "people.is_external", "dead-letter-sources.retention_days"}


@pytest.mark.long("authoring")
def test_what_was_pulled_is_no_change_and_lacks_nothing(registry):
    texts = registry.client.get("/api/v1/configuration").json()["files"]
    assert not any(empty in text for text in texts.values() for empty in (": []", ": {}", ": ''", ": null"))
    plan = registry.client.post("/api/v1/plan", {"configuration": texts, "prune": True}, JSON).json()["configuration"]
    assert (plan["changes"], plan["problems"], plan["kept"]) == ([], [], [])


@pytest.mark.long("authoring")
def test_one_stated_field_changes_alone_and_the_plan_names_what_is_kept(registry):
    stored = registry.read("dead-letter-sources")[0]
    entry = select_key("dead-letter-sources", stored) | {"max_redrives": 2}
    response, after = registry.try_out("dead-letter-sources", entry)
    assert after == stored | {"max_redrives": 2}
    [kept] = response.json()["configuration"]["kept"]
    assert kept["subject"] == "dead-letter-sources[qa/bus/risk.dead]"
    assert {"masked", "retention_days"} <= set(kept["fields"])
    assert not {"max_redrives", "origin_aliases", "agreed"} & set(kept["fields"])
