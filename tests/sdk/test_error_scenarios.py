"""The five error scenarios of the design document, with settings that are approved while services run.

Each scenario uses a provider (or a broker) that really fails, first with the settings of 1.0 and then with others,
which must take effect within a second of the last signature.
"""

import os
import signal
import subprocess
import sys
import textwrap
import time
from collections.abc import Callable, Iterator
from datetime import timedelta
from pathlib import Path
from typing import Any

import httpx
import integration_registry
import psycopg
import pytest
import redis
from django.conf import settings
from integration_registry import BearerToken, CircuitOpen, Integration, schema
from sdk_contract.provider import Provider, Reply

from registry.models import Environment, Instance
from registry.releases import overrides
from tests import sample_data
from tests.database import owner_url
from tests.sdk.conftest import ENVIRONMENT, SLUG, Change, wait_until

pytestmark = pytest.mark.long("sdks")

AppliedCheck = Callable[[float], float]


def get_breaker_state(integration: Integration) -> str:
    """Return the state of the circuit breaker."""
    contract = integration.settings.contracts["payments-api"]
    return integration.outlet("payments-api").line.breaker(contract)[0]


def test_provider_returns_500_and_the_breaker_opens_after_the_threshold(
    sdk_integration: Integration, provider: Provider, change: Change, assert_applied: AppliedCheck
) -> None:
    provider.default_reply = Reply(500)
    with sdk_integration.http("payments-api") as client:
        for _ in range(3):
            assert client.post("payments").status_code == 500
        assert len(provider.seen) == 9 and get_breaker_state(sdk_integration) == "closed"
        assert client.post("payments").status_code == 500
        assert len(provider.seen) == 10 and get_breaker_state(sdk_integration) == "open", (
            "ten calls, half of which failed, and no sooner"
        )
        with pytest.raises(CircuitOpen):
            client.post("payments")
        wait_until(lambda: get_reported_breaker(sdk_integration) == "open")

        assert_applied(change(circuit_breaker={"open_seconds": 1, "minimum_calls": 2}))
        wait_until(lambda: get_breaker_state(sdk_integration) == "half_open", 1.5)
        provider.default_reply = Reply(201)
        assert client.post("payments").status_code == 201
        assert get_breaker_state(sdk_integration) == "closed"
        provider.default_reply = Reply(500)
        client.post("payments")
        assert get_breaker_state(sdk_integration) == "open" and len(provider.seen) == 13, "now two are enough"
        wait_until(lambda: get_reported_breaker(sdk_integration) == "open")


def test_provider_times_out_and_the_retry_policy_kicks_in(
    sdk_integration: Integration, provider: Provider, change: Change, assert_applied: AppliedCheck
) -> None:
    assert_applied(
        change(retry={"attempt_timeout_ms": 400}, timeouts={"read_ms": 300, "connect_ms": 200, "total_ms": 3_000})
    )
    provider.will(Reply(after_s=1), Reply(after_s=1), 201)
    with sdk_integration.http("payments-api") as client:
        assert client.post("payments").status_code == 201
        gaps = [later.at - earlier.at for earlier, later in zip(provider.seen, provider.seen[1:], strict=False)]
        assert 0.3 <= gaps[0] < 0.5 and 0.3 <= gaps[1] < 0.5, "the first byte is waited for, then the delay"
        assert len({request.headers["idempotency-key"] for request in provider.seen}) == 1

        assert_applied(change(retry={"max_retries": 0}))
        provider.forget()
        provider.default_reply = Reply(after_s=1)
        with pytest.raises(httpx.ReadTimeout):
            client.post("payments")
        assert len(provider.seen) == 1


def test_expired_auth_token_is_refreshed(
    sdk_integration: Integration, provider: Provider, change: Change, assert_applied: AppliedCheck
) -> None:
    issued = iter(["first", "second", "third"])
    provider.tokens = {"first"}
    with sdk_integration.http("payments-api", credentials=BearerToken(lambda: next(issued))) as client:
        assert client.post("payments").status_code == 200
        provider.tokens = {"second"}
        assert client.post("payments").status_code == 200
        assert [request.headers["authorization"] for request in provider.seen[1:]] == ["Bearer first", "Bearer second"]

        assert_applied(change(errors=[{"status": "401", "code": "UNAUTHORIZED", "action": "alert_and_stop"}]))
        provider.tokens = {"third"}
        assert client.post("payments").status_code == 401
        assert len(provider.seen) == 4, "now nobody asks for another"


def test_client_backs_off_after_429_and_follows_the_rate_limit(
    sdk_integration: Integration, provider: Provider, change: Change, assert_applied: AppliedCheck
) -> None:
    provider.will(Reply(429, {"Retry-After": "1"}), 201)
    with sdk_integration.http("payments-api") as client:
        assert client.post("payments").status_code == 201
        assert 1.0 <= provider.seen[1].at - provider.seen[0].at < 1.6
        assert get_breaker_state(sdk_integration) == "closed"

        assert_applied(change(rate_limit={"burst_per_second": 1, "burst_action": "wait"}))
        provider.forget()
        assert [client.post("payments").status_code for _ in range(2)] == [200, 200]
        assert 0.95 <= provider.seen[1].at - provider.seen[0].at < 1.6, "now we keep to a pace of our own"


CONSUMER = """
    import os, sys
    import psycopg, redis
    from integration_registry import Message, OfflineRegistry

    name, dies = sys.argv[3:]
    broker, database = redis.Redis.from_url(sys.argv[1]), psycopg.connect(sys.argv[2])

    consumer = OfflineRegistry({}).integration("shop").consumer("payers", ["orders"], table="demo_processed_events")

    def pay(connection):
        connection.execute("INSERT INTO demo_payments (order_id) VALUES (%s)", (order,))
        if dies == "before the commit":
            os.kill(os.getpid(), 9)

    _, claimed, _ = broker.xautoclaim("orders.events", "payers", name, min_idle_time=0)
    new = broker.xreadgroup("payers", name, {"orders.events": ">"}, count=100) or [(None, [])]
    for entry, fields in [*claimed, *new[0][1]]:
        event, order = fields[b"id"].decode(), fields[b"order"].decode()
        print(consumer.receive(database, Message("orders", {}, message_id=event), pay).reason, event, flush=True)
        if dies == "before the acknowledgement":
            os.kill(os.getpid(), 9)
        broker.xack("orders.events", "payers", entry)
"""


@pytest.fixture
def broker(database: None) -> Iterator[Any]:
    with (
        redis.Redis.from_url(settings.REDIS_URL) as client,
        psycopg.connect(owner_url(), autocommit=True) as sql,
    ):
        sql.execute(schema("demo_processed_events"))
        sql.execute("CREATE TABLE IF NOT EXISTS demo_payments (order_id text)")
        client.delete("orders.events")
        client.xgroup_create("orders.events", "payers", mkstream=True)
        yield client
        client.delete("orders.events")
        sql.execute("DROP TABLE demo_processed_events; DROP TABLE demo_payments")


def run_consumer(name: str, dies: str = "") -> list[str]:
    """Return the output of a consumer process until it ended or was killed."""
    source = str(Path(integration_registry.__file__).parents[1])
    command = [sys.executable, "-c", textwrap.dedent(CONSUMER), settings.REDIS_URL, owner_url(), name, dies]
    process = subprocess.run(
        command, env=os.environ | {"PYTHONPATH": source}, stdout=subprocess.PIPE, text=True, timeout=30, check=False
    )
    assert process.returncode == (-signal.SIGKILL if dies else 0)
    return process.stdout.splitlines()


def list_paid_orders() -> list[tuple[str]]:
    with psycopg.connect(owner_url()) as database:
        return database.execute("SELECT order_id FROM demo_payments ORDER BY order_id").fetchall()


def test_a_duplicate_event_is_consumed_and_processed_once(broker: Any) -> None:
    """A broker delivers messages at least once: if a consumer is killed before it acknowledges one, the next consumer
    gets it again.
    """
    for event, order in (("e-1", "o-1"), ("e-2", "o-2"), ("e-1", "o-1")):
        broker.xadd("orders.events", {"id": event, "order": order})
    assert run_consumer("first", dies="before the commit") == []
    assert list_paid_orders() == []
    assert run_consumer("second", dies="before the acknowledgement") == ["done e-1"]
    assert run_consumer("third", dies="before the acknowledgement") == ["duplicate e-1"]
    assert run_consumer("fourth") == ["duplicate e-1", "done e-2", "duplicate e-1"]
    assert list_paid_orders() == [("o-1",), ("o-2",)]
    assert broker.xpending("orders.events", "payers")["pending"] == 0


def test_approved_deduplication_window_is_applied(
    sdk_integration: Integration, change: Change, assert_applied: AppliedCheck, broker: Any
) -> None:
    assert_applied(change(**build_topic_sections("P7D")))
    assert sdk_integration.topic("orders.events").deduplication_window == timedelta(days=7)
    assert_applied(change(**build_topic_sections("P1D")))
    window = sdk_integration.topic("orders.events").deduplication_window
    assert window == timedelta(days=1)
    with psycopg.connect(owner_url()) as database:
        for event, age in (("old", "2 days"), ("new", "1 hour")):
            statement = (
                "INSERT INTO demo_processed_events VALUES (%s, 'payers', now() AT TIME ZONE 'UTC' - %s::interval)"
            )
            database.execute(statement, (event, age))
        database.commit()
        consumer = sdk_integration.consumer("payers", ["orders.events"], table="demo_processed_events")
        assert consumer.forget(database) == 1
        assert database.execute("SELECT event_id FROM demo_processed_events").fetchall() == [("new",)]


def test_override_forces_the_breaker_open_until_it_ends(
    sdk_integration: Integration, provider: Provider, change: Change, assert_applied: AppliedCheck
) -> None:
    on_call = sample_data.create_person("otto", "Otto Oncall", group="on-call")
    environment = Environment.objects.get(slug=ENVIRONMENT)
    patch = {"contracts": {"payments-api": {"circuit_breaker": {"forced": "open"}}}}
    override = overrides.begin(
        change.integration, environment, patch=patch, reason="The provider asks us to stop", minutes=5, by=on_call
    )
    assert_applied(time.monotonic())
    assert (
        sdk_integration.settings.override and sdk_integration.settings.override.reason == "The provider asks us to stop"
    )
    with sdk_integration.http("payments-api") as client:
        with pytest.raises(CircuitOpen, match="held open by an override"):
            client.post("payments")
        wait_until(lambda: get_reported_breaker(sdk_integration) == "forced_open")
        overrides.end(override, by=on_call)
        assert_applied(time.monotonic())
        assert client.post("payments").status_code == 200


def get_reported_breaker(integration: Integration) -> str | None:
    """Return the reported state of the circuit breaker, or None before the first report."""
    instance = Instance.objects.filter(name=integration.registry.instance).first()
    report = instance and instance.reports.filter(integration__slug=SLUG).first()
    return report.breakers.get("payments-api", {}).get("state") if report else None


def build_topic_sections(window: str) -> dict[str, Any]:
    topic = {
        "name": "orders.events",
        "kind": "topic",
        "broker": "valkey",
        "producer": "payment-service",
        "consumer_groups": ["payers"],
        "partitions": 1,
        "retention": "P7D",
    }
    return {"topics": [topic], "deduplication": {"strategy": "processed_events", "window": window}}
