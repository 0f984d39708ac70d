"""The responses that are served from memory after each change."""

import hashlib
import json
from typing import Any

import pytest

from registry.delivery.snapshot import Change, Snapshot, TokenRow
from registry.delivery.wire import Release, prepare_release
from tests.registry.delivery.sample_releases import build_release

ALL = b"/api/v1/settings"


def build_token(secret: str, system: str, *, ends_at: float = float("inf"), pk: int = 1) -> TokenRow:
    return TokenRow(pk, hashlib.sha256(secret.encode()).hexdigest(), system, "production" if system else "", ends_at)


def build_change(*put: Release, turn: int = 1, **fields: Any) -> Change:
    numbers = {release.environment: release.number for release in put}
    return Change(turn, 100.0, numbers, tuple((release, prepare_release(release)) for release in put), **fields)


@pytest.fixture
def snapshot() -> Snapshot:
    with_tokens = Snapshot()
    with_tokens.apply(
        build_change(
            tokens=(build_token("shop", "shop"), build_token("bank", "bank", pk=2), build_token("ann", "", pk=3))
        )
    )
    return with_tokens


def list_readable(snapshot: Snapshot, system: str) -> dict[bytes, int]:
    scope = snapshot.get_scope(system, "production")
    return {path: answer.number for path, answer in scope.responses.items() if path != ALL}


def test_a_release_is_read_by_its_parties_alone(snapshot: Snapshot) -> None:
    notified = snapshot.apply(
        build_change(build_release("orders", 1, "shop", "bank"), build_release("stock", 2, "shop"))
    )
    assert list_readable(snapshot, "shop") == {b"/api/v1/settings/orders": 1, b"/api/v1/settings/stock": 2}
    assert list_readable(snapshot, "bank") == {b"/api/v1/settings/orders": 1}
    assert sorted((scope.system, ready.number) for scope, ready in notified) == [("bank", 1), ("shop", 1), ("shop", 2)]


def test_removed_party_loses_access(snapshot: Snapshot) -> None:
    snapshot.apply(build_change(build_release("orders", 1, "shop", "bank")))
    notified = snapshot.apply(build_change(build_release("orders", 2, "shop")))
    assert list_readable(snapshot, "bank") == {}
    assert [scope.system for scope, _ in notified] == ["shop"]


def test_removed_integration_is_not_served(snapshot: Snapshot) -> None:
    snapshot.apply(build_change(build_release("orders", 1, "shop", "bank")))
    snapshot.apply(build_change(removed=(("production", "orders"),)))
    assert list_readable(snapshot, "shop") == list_readable(snapshot, "bank") == {}


def test_combined_document_is_rebuilt_after_a_change(snapshot: Snapshot) -> None:
    snapshot.apply(build_change(build_release("orders", 1, "shop"), build_release("stock", 2, "shop")))
    scope = snapshot.get_scope("shop", "production")
    before = scope.find_response(ALL)
    assert before is scope.find_response(ALL)
    assert before is not None and before.number == 2
    snapshot.apply(build_change(build_release("orders", 3, "shop")))
    after = scope.find_response(ALL)
    assert after is not None and after.number == 3
    assert list(json.loads(after.whole.partition(b"\r\n\r\n")[2])["integrations"]) == ["orders", "stock"]


def test_resuming_sends_only_the_newest_release_per_integration(snapshot: Snapshot) -> None:
    snapshot.apply(
        build_change(
            build_release("orders", 1, "shop"), build_release("stock", 2, "shop"), build_release("orders", 3, "shop")
        )
    )
    scope = snapshot.get_scope("shop", "production")
    scope.find_response(ALL)
    assert [answer.number for answer in scope.list_newer_than(0)] == [2, 3]
    assert [answer.number for answer in scope.list_newer_than(2)] == [3]
    assert scope.list_newer_than(3) == []


def test_grant_survives_changes_to_other_tokens(snapshot: Snapshot) -> None:
    digest = hashlib.sha256(b"shop").digest()
    grant = snapshot.grants[digest]
    snapshot.apply(build_change(tokens=(build_token("shop", "shop"), build_token("new", "shop", pk=9))))
    assert snapshot.grants[digest] is grant
    assert len(snapshot.get_scope("shop", "production").grants) == 2
    assert hashlib.sha256(b"bank").digest() not in snapshot.grants


@pytest.mark.parametrize(
    "rows", [(), (build_token("shop", "shop", ends_at=0),), (build_token("shop", "shop", ends_at=50),)]
)
def test_ended_token_disconnects_its_followers(snapshot: Snapshot, rows: tuple[TokenRow, ...]) -> None:
    grant = snapshot.grants[hashlib.sha256(b"shop").digest()]
    grant.followers.add(object())  # type: ignore[arg-type]
    assert snapshot.list_ended_grants(60) == []
    snapshot.apply(build_change(tokens=rows))
    assert snapshot.list_ended_grants(60) == [grant]


def test_staleness_is_reported_only_above_a_threshold(snapshot: Snapshot) -> None:
    assert snapshot.stale_seconds(102.9) == 0
    assert snapshot.stale_seconds(107.2) == 7
