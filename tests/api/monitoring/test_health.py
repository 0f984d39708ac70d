"""Health checks: `live` checks only the process, `ready` everything it needs."""

from typing import Any

import psycopg
import pytest
from django.core.cache import cache
from django.db import connection
from django.test import Client

from registry.background import heartbeats
from registry.operations import server_probes
from tests import background
from tests.queries import QueryLimit

pytestmark = pytest.mark.quick

ALL_OK = dict.fromkeys(("postgresql", "migrations", "pool", "valkey", "worker", "beat"), "ok")


@pytest.fixture(autouse=True)
def running_processes(empty_cache):
    background.record_heartbeats()


def test_liveness_makes_no_queries(db: None, client: Client) -> None:
    with QueryLimit(0):
        assert client.get("/healthz/live").json() == {"status": "live"}


def test_ready_when_all_checks_pass(db: None, client: Client) -> None:
    response = client.get("/healthz/ready")
    assert response.json() == {"status": "ready", "checks": ALL_OK}
    assert response["Cache-Control"] == "no-store"


def test_readiness_is_degraded_but_200_without_valkey(db: None, client: Client, settings: Any) -> None:
    settings.REDIS_URL = "redis://127.0.0.1:1/0"
    response = client.get("/healthz/ready")
    assert response.status_code == 200
    checks = ALL_OK | {"valkey": "down (ConnectionError)", "worker": "unknown", "beat": "unknown"}
    assert response.json() == {"status": "degraded", "checks": checks}


def test_readiness_is_degraded_but_200_without_beat(db: None, client: Client) -> None:
    cache.set(heartbeats.BEAT, 0)
    response = client.get("/healthz/ready")
    assert response.status_code == 200
    assert response.json() == {"status": "degraded", "checks": ALL_OK | {"beat": "silent"}}


def test_readiness_uses_the_application_connection_options(
    db: None, client: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The test server has no TLS, so these options would also make every page fail."""
    strict = {**connection.get_connection_params(), "sslmode": "require", "host": "127.0.0.1", "port": "1"}
    seen: dict[str, Any] = {}

    def connect(**options: Any) -> None:
        seen.update(options)
        raise psycopg.OperationalError

    monkeypatch.setattr(connection, "get_connection_params", lambda: strict)
    monkeypatch.setattr(psycopg, "connect", connect)
    assert client.get("/healthz/ready").status_code == 503
    assert (seen["sslmode"], "-c role=registry_app" in seen["options"]) == ("require", True)


def test_not_ready_without_postgresql(db: None, client: Client, monkeypatch: pytest.MonkeyPatch) -> None:
    nowhere = {**connection.get_connection_params(), "host": "127.0.0.1", "port": "1"}
    monkeypatch.setattr(connection, "get_connection_params", lambda: nowhere)
    response = client.get("/healthz/ready")
    assert response.status_code == 503
    assert response["Retry-After"] == "5"
    assert response.json()["detail"] == "Not ready: postgresql, migrations."
    assert response.json()["checks"]["postgresql"] == "down (OperationalError)"


def test_not_ready_while_a_migration_is_pending(db: None, client: Client, monkeypatch: pytest.MonkeyPatch) -> None:
    migrations = server_probes.list_known_migrations() | {("registry", "9999_tomorrow")}
    monkeypatch.setattr(server_probes, "list_known_migrations", lambda: migrations)
    response = client.get("/healthz/ready")
    assert response.status_code == 503
    assert response.json()["checks"]["migrations"] == "1 to apply"
