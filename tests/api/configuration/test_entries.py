"""Creating, changing and deleting each kind of entry through the API."""

import ipaddress
from dataclasses import dataclass
from typing import Any

import pytest

from registry.accounts import machines, people
from registry.audit.event_names import LABELS
from registry.configuration.resources import RESOURCES
from registry.models import (
    DeadLetterSource,
    Event,
    Integration,
    Membership,
    OutboxMessage,
    SearchEntry,
    System,
    Webhook,
)
from tests import letters
from tests.api.conftest import make_token_client
from tests.drafts import save_section
from tests.queries import QueryLimit
from tests.sample_data import get_group

pytestmark = pytest.mark.quick

JSON = "application/json"
TWO_SIGNATURES = {"author": 1, "approver": 1}


@dataclass
class Case:
    fields: dict[str, Any]
    change: dict[str, Any]
    events: str


CASES = {
    "environments": Case(
        {"slug": "qa", "name": "QA", "promoted_from": "staging"},
        {"position": 4},
        "environment.added environment.changed environment.deleted",
    ),
    "teams": Case(
        {"slug": "search", "name": "Search", "leads": ["cora"], "members": ["paul"]},
        {"members": ["ivy"]},
        # Each step also changes the teams of two people.
        "person.changed person.changed team.added "
        "person.changed person.changed team.changed "
        "person.changed person.changed team.deleted",
    ),
    "systems": Case(
        {"slug": "stripe", "name": "Stripe", "team": "payments", "is_external": True, "vendor": "Stripe"},
        {"status_page_url": "https://status.example.com"},
        "system.added system.changed system.deleted",
    ),
    "people": Case(
        {"username": "sam@example.com", "name": "Sam Stone", "email": "sam@example.com", "roles": ["approvers"]},
        {"roles": ["architects"]},
        "person.invited person.changed person.deactivated",
    ),
    "approval-rules": Case(
        {"name": "Small", "weight": 5, "minimums": TWO_SIGNATURES, "teams": ["payments"]},
        {"name": "Minor"},
        "approval_rule.added approval_rule.changed approval_rule.deleted",
    ),
    "house-rules": Case(
        {"id": "available", "require": {"sla.availability_percent": {"min": 99.5}}},
        {"severity": "warning"},
        "house_rule.added house_rule.changed house_rule.deleted",
    ),
    "custom-fields": Case(
        {"slug": "hosting", "name": "Hosting", "subject": "system", "kind": "choice", "choices": ["Own", "Cloud"]},
        {"choices": ["Own", "Cloud", "Both"]},
        "custom_field.added custom_field.changed custom_field.deleted",
    ),
    "brokers": Case(
        {"slug": "bus", "environment": "staging", "kind": "rabbitmq", "url": "amqp://127.0.0.1:5672/"},
        {"credentials": "env:BROKER_BUS"},
        "broker.added broker.changed broker.deleted",
    ),
    "webhooks": Case(
        {"name": "Deploy", "url": "https://127.0.0.1/in", "kinds": ["revision.approved"], "team": "payments"},
        {"is_active": False},
        "webhook.added webhook.changed webhook.deleted",
    ),
    "service-tokens": Case(
        {"name": "pods", "system": "order-service", "environment": "staging"},
        {"lifetime_days": None},
        "token.issued token.changed token.revoked",
    ),
    "machine-tokens": Case(
        {"name": "job", "person": "ci", "is_read_only": True},
        {"lifetime_days": 30},
        "token.issued token.changed token.revoked",
    ),
}


@pytest.fixture
def admin(catalog, ada, client_for, settings):
    settings.PUBLIC_URL = "https://registry.example.com"
    settings.WEBHOOK_NETWORKS = [ipaddress.ip_network("127.0.0.1/32")]
    return client_for(ada)


def list_events(after):
    return list(Event.objects.filter(pk__gt=after).order_by("pk").values_list("kind", flat=True))


def get_last_event():
    return Event.objects.latest("pk").pk


def test_every_kind_has_a_case():
    assert {*CASES, "dead-letter-sources"} == set(RESOURCES)


@pytest.mark.slow
@pytest.mark.parametrize("name", CASES)
def test_an_entry_is_created_changed_and_deleted_with_one_event_each(admin, ada, name):
    machines.create(username="ci", name="", owner=ada, access=people.Access(), by=ada)
    case, start = CASES[name], get_last_event()
    created = admin.post(f"/api/v1/{name}", case.fields, JSON)
    assert created.status_code == 201, created.json()
    url, stored = created["Location"], created.json()
    assert bool(stored.pop("secret", "")) == RESOURCES[name].has_secret
    assert case.fields.items() <= stored.items()
    assert stored in admin.get(f"/api/v1/{name}").json()["items"]
    assert admin.patch(url, stored, JSON).json() == stored
    changed = admin.patch(url, case.change, JSON).json()
    assert (case.fields | case.change).items() <= changed.items()
    assert admin.get(url).json() == changed
    assert admin.delete(url).status_code == 204
    assert admin.get(url).status_code == (200 if name == "people" else 404)
    assert list_events(start) == case.events.split()
    assert set(case.events.split()) <= set(LABELS)


@pytest.mark.parametrize("name", CASES)
def test_lists_need_no_query_for_each_entry(admin, ada, name):
    machines.create(username="ci", name="", owner=ada, access=people.Access(), by=ada)
    admin.post(f"/api/v1/{name}", CASES[name].fields, JSON)
    max_queries = {"people": 8}.get(name, 5)
    with QueryLimit(max_queries):
        assert admin.get(f"/api/v1/{name}").status_code == 200


@pytest.mark.parametrize(
    ("name", "fields", "pointer", "fix"),
    [
        ("teams", {"member": []}, "member", "Did you mean members?"),
        ("teams", {"members": ["nobody"]}, "members", "Correct the name, or add the person."),
        ("teams", {"members": "cora"}, "members", "Write it as [first, second], or [] for none."),
        ("teams", {"slug": "Bad Name"}, "slug", "Use lower-case letters"),
        ("environments", {"position": 10**12}, "position", "Write a number from 0 to 1,000."),
        ("people", {"roles": ["approver"]}, "roles", "Did you mean approvers?"),
        ("people", {"username": "CORA"}, "username", "Choose another one."),
        ("people", {"is_machine": True, "email": ""}, "owner", "Name the person who is responsible"),
        ("webhooks", {"kinds": ["revision.approved", "review.sined"]}, "kinds", "Did you mean review.signed?"),
        ("approval-rules", {"minimums": TWO_SIGNATURES | {"platfrom": 1}}, "minimums", "Did you mean platform?"),
        ("approval-rules", {"weight": 10**12}, "weight", "Enter a whole number"),
        ("house-rules", {"require": {"sla.uptime": 1}}, "", "Correct the rule."),
        ("machine-tokens", {"person": "cora"}, "person", "People issue their own tokens"),
    ],
)
def test_invalid_fields_are_named_with_their_fix(admin, name, fields, pointer, fix):
    start = get_last_event()
    [error] = admin.post(f"/api/v1/{name}", CASES[name].fields | fields, JSON).json()["errors"]
    assert error["pointer"] == pointer
    assert error["fix"].startswith(fix)
    assert list_events(start) == []


def test_posting_an_existing_slug_or_changing_one_is_refused(admin):
    assert admin.post("/api/v1/teams", {"slug": "payments", "name": "Other"}, JSON).status_code == 409
    assert admin.patch("/api/v1/teams/payments", {"slug": "pay"}, JSON).json()["detail"] == "slug: can't be changed"


def test_a_patch_clears_a_field_like_a_file(admin):
    admin.post("/api/v1/teams", CASES["teams"].fields | {"contact": "#search"}, JSON)
    team = admin.patch("/api/v1/teams/search", {"members": None, "contact": None}, JSON).json()
    assert (team["leads"], team["members"], team["contact"]) == (["cora"], [], "")


def test_an_architect_adds_a_system_but_changes_none(catalog, ann, client_for):
    client = client_for(ann)
    assert client.post("/api/v1/systems", {"slug": "crm", "name": "CRM"}, JSON).status_code == 201
    assert client.patch("/api/v1/systems/crm", {"name": "Other"}, JSON).status_code == 403
    assert client.delete("/api/v1/systems/crm").status_code == 403


@pytest.mark.parametrize(
    ("entry", "detail"),
    [
        ("teams/payments", "The team Payments is in use by systems: Payment Service."),
        ("systems/order-service", "The system Order Service is in use by integrations: Orders to payments."),
        ("environments/production", "The environment Production is in use by releases of: Orders to payments."),
    ],
)
def test_what_is_in_use_is_not_deleted(approved, admin, entry, detail):
    response = admin.delete(f"/api/v1/{entry}")
    assert (response.status_code, response.json()["detail"]) == (409, detail)


def test_a_system_is_deleted_once_its_tokens_are_revoked(admin):
    token_url = admin.post("/api/v1/service-tokens", CASES["service-tokens"].fields, JSON)["Location"]
    assert admin.delete("/api/v1/systems/order-service").json()["fix"] == "Revoke them first."
    admin.delete(token_url)
    assert admin.delete("/api/v1/systems/order-service").status_code == 204
    assert not System.objects.filter(slug="order-service").exists()
    assert not SearchEntry.objects.filter(pointer="system/order-service").exists()


def test_a_rotated_token_and_its_successor_both_read_settings(approved, admin):
    old = admin.post("/api/v1/service-tokens", CASES["service-tokens"].fields, JSON).json()
    new = admin.post(f"/api/v1/service-tokens/{old['id']}/rotate", {"overlap_hours": 1}, JSON).json()
    assert new["lifetime_days"] == 90
    for token in (old, new):
        assert make_token_client(token["secret"]).get("/api/v1/settings/orders-to-payments").status_code == 200


def test_deactivating_a_person_stops_their_token_and_keeps_their_teams(admin, cora, client_for):
    client = client_for(cora)
    assert admin.patch("/api/v1/people/cora", {"is_active": False}, JSON).json()["is_active"] is False
    assert client.get("/api/v1/teams").status_code == 401
    assert Membership.objects.filter(person=cora, is_lead=True).exists()
    assert admin.delete("/api/v1/people/ada").status_code == 403


def test_an_administrator_corrects_an_invitation_but_not_an_account_in_use(admin):
    url = admin.post("/api/v1/people", CASES["people"].fields, JSON)["Location"]
    mails = OutboxMessage.objects.count()
    assert admin.patch(url, {"email": "stone@example.com"}, JSON).status_code == 200
    assert OutboxMessage.objects.count() == mails + 1
    assert "superuser" in admin.patch("/api/v1/people/cora", {"email": "ada@example.com"}, JSON).json()["detail"]


def test_the_url_of_a_chat_is_never_returned(admin):
    fields = CASES["webhooks"].fields | {"format": "slack", "url": "https://127.0.0.1/secret"}
    created = admin.post("/api/v1/webhooks", fields, JSON)
    assert (created.json()["url"], created.json()["secret"]) == ("https://127.0.0.1/…", "")
    sealed_url = Webhook.objects.get().sealed_url
    admin.patch(created["Location"], fields, JSON)
    assert Webhook.objects.get().sealed_url == sealed_url
    admin.patch(created["Location"], {"url": "https://127.0.0.1/other"}, JSON)
    assert Webhook.objects.get().sealed_url != sealed_url


@pytest.mark.long("authoring")
def test_a_source_is_read_only_by_agreement_and_deleted_only_without_messages(draft, admin, ann):
    topics = [{"name": "orders.events", "kind": "topic"}]
    draft = save_section(draft, "topics", topics, by=ann, if_match=draft.etag)
    Integration.objects.update(in_force=draft)
    broker = {"slug": "bus", "environment": "staging", "kind": "kafka", "url": "kafka://127.0.0.1:9092"}
    broker_url = admin.post("/api/v1/brokers", broker, JSON)["Location"]
    fields = {"integration": "orders-to-payments", "environment": "staging", "broker": "bus", "topic": "orders.events"}
    fields |= {"place": "orders.dead"}
    refusal = admin.post("/api/v1/dead-letter-sources", fields | {"mode": "cursor"}, JSON).json()
    assert refusal["errors"][0]["pointer"] == "agreed"
    assert not DeadLetterSource.objects.exists()
    url = admin.post("/api/v1/dead-letter-sources", fields, JSON)["Location"]
    assert admin.delete(broker_url).json()["detail"] == "The broker bus is in use by dead-letter sources: orders.dead."
    assert admin.delete(url).status_code == 204
    url = admin.post("/api/v1/dead-letter-sources", fields, JSON)["Location"]
    assert admin.patch(url, {"mode": "cursor", "agreed": True, "masked": ["card"]}, JSON).json()["mode"] == "cursor"
    assert admin.patch(url, {"retention_days": 7}, JSON).json()["masked"] == ["card"]
    letters.create_letter(DeadLetterSource.objects.get())
    assert admin.delete(url).json()["fix"] == "Set is_active to false instead."


def test_an_external_architect_cannot_overwrite_a_system_that_they_do_not_see(catalog, mallory, client_for):
    mallory.groups.add(get_group("architects"))
    mallory.is_external = True
    mallory.save()
    response = client_for(mallory).post("/api/v1/systems", {"slug": "order-service", "name": "Mine"}, JSON)
    assert response.status_code == 403
    assert System.objects.get(slug="order-service").name == "Order Service"
