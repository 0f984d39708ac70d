"""Scopes, rotation and rate limits of tokens."""

from datetime import timedelta

import pytest
from django.test import Client
from django.utils import timezone

from registry.accounts import delegations, tokens
from registry.models import Event, Person, Token
from registry.support.errors import Conflict, NotAllowed
from tests import sample_data, states

LIST, SETTINGS = "/api/v1/integrations", "/api/v1/settings/orders-to-payments"
DAY = timedelta(days=1)


def make_bearer_client(secret):
    return Client(headers={"Authorization": f"Bearer {secret}"})


def issue_personal_token(person, **options):
    return tokens.issue_personal(name="ci", person=person, by=person, **options)


def read_and_write(secret):
    client = make_bearer_client(secret)
    return client.get(LIST).status_code, client.post(LIST, {"name": "A", "slug": "a"}, "application/json").status_code


@pytest.fixture
def service(approved, catalog, ada):
    place = {"system": catalog.systems["order-service"], "environment": catalog.environments["production"]}
    return tokens.issue_service(name="orders", **place, by=ada)


@pytest.mark.parametrize(("ticked", "statuses"), [({"personal-is_read_only": "on"}, (200, 403)), ({}, (200, 201))])
def test_only_read_only_tokens_are_refused_writes(ann, client, ticked, statuses):
    client.force_login(ann)
    issued = client.post("/account/tokens/personal/", {"personal-name": "ci", "personal-days": 30, **ticked})
    assert read_and_write(issued.context["plain"]) == statuses


def test_the_token_of_an_auditor_only_reads(ann):
    ann.groups.add(sample_data.get_group("auditors"))
    assert read_and_write(issue_personal_token(ann)[1]) == (200, 403)


def test_both_tokens_work_during_the_overlap(service, ada, client):
    old, secret = service
    client.force_login(ada)
    assert client.post(f"/account/tokens/{old.pk}/rotate/", {"hours": "-1"}).status_code == 400
    context = client.post(f"/account/tokens/{old.pk}/rotate/", {"hours": "24"}).context
    assert [
        make_bearer_client(token_secret).get(SETTINGS).status_code for token_secret in (secret, context["plain"])
    ] == [200, 200]
    old.refresh_from_db()
    assert (old.expires_at - old.rotated_at, context["issued"].expires_at) == (DAY, None)
    assert Event.objects.get(kind="token.rotated").details["replaced_by"] == context["issued"].prefix
    with pytest.raises(Conflict):
        tokens.rotate(old, overlap=DAY, by=ada)


def test_rotation_without_overlap_ends_old_token_and_keeps_scope(ann):
    old, secret = issue_personal_token(ann, is_read_only=True)
    _, new = tokens.rotate(old, overlap=timedelta(), by=ann)
    assert (read_and_write(secret), read_and_write(new)) == ((401, 401), (200, 403))


def test_rotation_keeps_the_lifetime_and_never_extends_the_old_token(ann):
    ends_at = timezone.now() + DAY
    old, _ = issue_personal_token(ann, expires_at=ends_at)
    Token.objects.update(created_at=ends_at - 30 * DAY)
    new, _ = tokens.rotate(old, overlap=7 * DAY, by=ann)
    old.refresh_from_db()
    assert (old.expires_at, new.expires_at) == (ends_at, old.rotated_at + 30 * DAY)


def test_administrator_cannot_rotate_another_users_personal_token(ann, ada):
    old, _ = issue_personal_token(ann)
    with pytest.raises(NotAllowed):
        tokens.rotate(old, overlap=DAY, by=ada)
    assert Token.objects.get().can_be_rotated


def test_each_personal_token_has_a_rate_limit_and_services_have_none(ann, service, settings):
    states.forget_caches()
    settings.API_REQUESTS_PER_MINUTE = 2
    busy = make_bearer_client(issue_personal_token(ann)[1])
    *allowed, throttled = (busy.get(LIST) for _ in range(3))
    assert [response.status_code for response in allowed] == [200, 200]
    assert (throttled.status_code, throttled.json()["type"]) == (429, "/api/problems/too-many")
    assert 1 <= int(throttled["Retry-After"]) <= 61
    assert make_bearer_client(issue_personal_token(ann)[1]).get(LIST).status_code == 200
    reports = [make_bearer_client(service[1]).post("/api/v1/instances", {}, "application/json") for _ in range(3)]
    assert {response.status_code for response in reports} == {422}


def test_without_the_cache_nothing_is_limited(ann, settings, tmp_path):
    settings.API_REQUESTS_PER_MINUTE = 1
    settings.CACHES = {"default": settings.CACHES["default"] | {"LOCATION": f"unix://{tmp_path}/none.sock"}}
    client = make_bearer_client(issue_personal_token(ann)[1])
    assert [client.get(LIST).status_code for _ in range(2)] == [200, 200]


def test_an_auditor_changes_only_their_own_tokens_even_as_administrator(service, ada, client):
    token, own_token = service[0], issue_personal_token(ada)[0]
    ada.groups.add(sample_data.get_group("auditors"))
    client.force_login(ada)
    for action in ("rotate", "revoke"):
        assert client.post(f"/account/tokens/{token.pk}/{action}/", {"hours": "24"}).status_code == 403
    with pytest.raises(NotAllowed):
        tokens.issue_service(
            name="more", system=token.system, environment=token.environment, by=Person.objects.get(pk=ada.pk)
        )
    assert client.post(f"/account/tokens/{own_token.pk}/revoke/").status_code == 302


def test_an_auditor_does_not_delegate_even_as_lead(cora, paul):
    cora.groups.add(sample_data.get_group("auditors"))
    with pytest.raises(NotAllowed):
        delegations.delegate(to=paul, starts_at=timezone.now(), ends_at=timezone.now() + DAY, reason="Away", by=cora)


def test_read_only_token_can_plan_but_not_apply(ann):
    client, body = (
        make_bearer_client(issue_personal_token(ann, is_read_only=True)[1]),
        {"files": {"a.yaml": "overview: {project: A}"}},
    )
    assert [client.post(f"/api/v1/{action}", body, "application/json").status_code for action in ("plan", "apply")] == [
        200,
        403,
    ]
