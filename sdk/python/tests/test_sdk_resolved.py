"""The SDK reports each redriven message that was processed, and retries until the registry accepts the report."""

import sqlite3
from contextlib import closing

import pytest
from conftest import Connect, ShortestWait, wait_until
from integration_registry import Integration, Message, schema
from sdk_contract.registry import INTEGRATION, Registry


def receive_redrive(integration: Integration, attempt: object) -> None:
    message = Message("orders.events", None, {"ce_id": "1", "x-registry-attempt": attempt})
    with closing(sqlite3.connect(":memory:")) as database:
        database.execute(schema())
        integration.consumer("billing", ["orders.events"]).receive(database, message, id)


def test_resolved_attempts_are_reported(registry: Registry, connect: Connect) -> None:
    registry.publish(1)
    integration = connect().integration(INTEGRATION)
    for header in ("17", b"18", None, "", "x", "9" * 40):
        receive_redrive(integration, header)
    integration.registry.close()
    assert [attempt for report in registry.resolved for attempt in report["attempts"]] == [17, 18]


@pytest.mark.long("sdks")
def test_failed_resolved_report_is_sent_again(registry: Registry, connect: Connect) -> None:
    registry.publish(1)
    registry.resolved_status = 500
    integration = connect(random=ShortestWait()).integration(INTEGRATION)
    receive_redrive(integration, 17)
    wait_until(lambda: registry.resolved)
    registry.resolved_status = 200
    receive_redrive(integration, 18)
    wait_until(
        lambda: {"integration": INTEGRATION, "attempts": [17, 18], "group": "billing"} in registry.resolved, seconds=6
    )
