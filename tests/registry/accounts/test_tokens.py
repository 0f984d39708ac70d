"""Tokens are shown once. Only their hash and what they give access to is stored."""

from datetime import timedelta
from typing import Any

import pytest
from django.utils import timezone

from registry.accounts import access, machines, people, tokens
from registry.models import Event, Person, Token
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import sample_data
from tests.queries import QueryLimit

pytestmark = pytest.mark.quick


@pytest.fixture
def speaking_for(catalog: sample_data.Catalog) -> dict[str, Any]:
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


@pytest.mark.parametrize("is_read_only", [True, False])
def test_rotation_keeps_whether_a_token_can_write(ann, is_read_only):
    old, _ = tokens.issue_personal(name="laptop", person=ann, by=ann, is_read_only=is_read_only)
    new, _ = tokens.rotate(old, overlap=timedelta(0), by=ann)
    assert Token.objects.get(pk=new.pk).is_read_only == is_read_only


def test_owning_a_machine_account_is_not_enough_to_issue_its_tokens(ann, ada):
    machine = machines.create(username="pipeline", name="Pipeline", owner=ann, access=people.Access(), by=ada)
    with pytest.raises(NotAllowed, match="Only administrators can issue"):
        tokens.issue_personal(name="deploy", person=machine, by=ann)


def test_only_an_administrator_changes_a_service_token(speaking_for, ada, ann):
    token, _ = tokens.issue_service(name="orders", by=ada, **speaking_for)
    with pytest.raises(NotAllowed, match="Only administrators can issue"):
        tokens.change(token, name="renamed", expires_at=None, by=ann)


def test_an_administrator_cannot_change_a_personal_token(ann, ada):
    token, _ = tokens.issue_personal(name="laptop", person=ann, by=ann)
    with pytest.raises(NotAllowed, match="A personal token can't be changed"):
        tokens.change(token, name="renamed", expires_at=None, by=ada)


def test_a_rotated_token_cannot_be_extended(speaking_for, ada):
    token, secret = tokens.issue_service(name="orders", by=ada, **speaking_for)
    tokens.rotate(token, overlap=timedelta(0), by=ada)
    with pytest.raises(Conflict, match="already revoked or rotated"):
        tokens.change(token, name="orders", expires_at=None, by=ada)
    assert tokens.find(secret) is None


def test_only_an_administrator_sets_when_tokens_pause(ann):
    with pytest.raises(NotAllowed, match="Only administrators can change"):
        access.set_token_days(0, by=ann)


@pytest.mark.parametrize("days", [-1, 3_651])
def test_the_days_until_tokens_pause_are_limited(ada, days):
    with pytest.raises(Invalid, match="days: must be from 0 to 3,650"):
        access.set_token_days(days, by=ada)
