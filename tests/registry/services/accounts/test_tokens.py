"""Tokens are shown once. Only their hash and what they give access to is stored."""

from datetime import timedelta
from typing import Any

import pytest
from django.utils import timezone

from registry.models import Event, Person, Token
from registry.services.accounts import tokens
from registry.support.errors import Invalid, NotAllowed
from tests import landscape
from tests.queries import QueryLimit


@pytest.fixture
def speaking_for(catalog: landscape.Catalog) -> dict[str, Any]:
    return {"system": catalog.systems["order-service"], "environment": catalog.environments["production"]}


def test_service_token_resolves_to_its_system_and_environment(speaking_for: dict[str, Any], ada: Person) -> None:
    token, secret = tokens.issue_service(name="orders", by=ada, **speaking_for)
    assert secret.startswith(f"reg_{token.prefix}_")
    assert len(secret) == len("reg_12345678_") + 43
    resolved = tokens.find(secret)
    assert resolved == token
    assert (resolved.system, resolved.environment, resolved.person) == (*speaking_for.values(), None)
    stored = {str(value) for value in Token.objects.values().get().values()}
    assert not any(secret.removeprefix(f"reg_{token.prefix}_") in value for value in stored)
    assert secret not in Event.objects.filter(kind="token.issued").get().data


def test_only_an_administrator_issues_service_tokens(speaking_for: dict[str, Any], ann: Person) -> None:
    with pytest.raises(NotAllowed):
        tokens.issue_service(name="orders", by=ann, **speaking_for)


def test_a_personal_token_is_issued_by_its_person(ann: Person, ada: Person) -> None:
    token, secret = tokens.issue_personal(name="laptop", person=ann, by=ann)
    assert tokens.find(secret) == token
    with pytest.raises(NotAllowed):
        tokens.issue_personal(name="laptop", person=ann, by=ada)


@pytest.mark.parametrize(
    "secret", ["", "reg_", "Bearer x", "reg_12345678_" + "x" * 43, "\x00", "reg_12345678_ü", "x" * 9999]
)
@pytest.mark.django_db
def test_malformed_token_is_not_found(secret: str) -> None:
    assert tokens.find(secret) is None


def test_revoked_expired_and_deactivated_tokens_are_not_found(ann: Person) -> None:
    soon = timezone.now() + timedelta(minutes=5)
    token, secret = tokens.issue_personal(name="a", person=ann, by=ann, expires_at=soon)
    assert tokens.find(secret) is not None
    Token.objects.update(expires_at=timezone.now())
    assert tokens.find(secret) is None
    Token.objects.update(expires_at=None)
    Person.objects.update(is_active=False)
    assert tokens.find(secret) is None
    Person.objects.update(is_active=True)
    assert tokens.find(secret) is not None
    assert tokens.revoke(token, by=ann).revoked_at is not None
    assert tokens.find(secret) is None


def test_revoking_again_changes_nothing(ann: Person, mallory: Person) -> None:
    token, _ = tokens.issue_personal(name="a", person=ann, by=ann)
    with pytest.raises(NotAllowed):
        tokens.revoke(token, by=mallory)
    first = tokens.revoke(token, by=ann)
    assert tokens.revoke(token, by=ann).revoked_at == first.revoked_at
    assert Event.objects.filter(kind="token.revoked").count() == 1


def test_last_use_is_recorded_once_a_minute(ann: Person) -> None:
    _, secret = tokens.issue_personal(name="a", person=ann, by=ann)
    with QueryLimit(2):
        tokens.find(secret)
    first_used_at = Token.objects.get().last_used_at
    assert first_used_at
    with QueryLimit(1):
        tokens.find(secret)
    assert Token.objects.get().last_used_at == first_used_at
    Token.objects.update(last_used_at=timezone.now() - timedelta(minutes=2))
    with QueryLimit(2):
        tokens.find(secret)
    assert Token.objects.filter(last_used_at__gt=first_used_at).exists()


def test_token_needs_a_name_and_a_future_expiry(ann: Person) -> None:
    with pytest.raises(Invalid) as refusal:
        tokens.issue_personal(name="\x00", person=ann, by=ann, expires_at=timezone.now())
    assert [problem.path for problem in refusal.value.problems] == ["name", "expires_at"]
