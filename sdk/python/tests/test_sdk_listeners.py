"""Listeners are called for each change, and can't prevent the SDK from following further ones."""

import threading
from collections.abc import Iterator
from typing import Any

import httpx
import pytest
from conftest import Connect, connect_without_threads, list_sdk_logs, poll_now, wait_until
from integration_registry import NoSettings, OfflineRegistry, Settings
from sdk_contract.registry import Registry

NAME = "orders-to-payments"


def test_listener_receives_old_and_new_settings_until_removed(registry: Registry, connect: Connect) -> None:
    registry.publish(1)
    sdk, integration = connect_without_threads(registry, connect)
    changes: list[Any] = []
    remove = integration.on_change(lambda old, new: changes.append((old and old.release, new.release)))
    poll_now(sdk, registry)
    for number in (2, 3):
        registry.publish(number)
        poll_now(sdk, registry)
    wait_until(lambda: len(changes) == 2)
    remove()
    remove()
    registry.publish(4)
    poll_now(sdk, registry)
    assert integration.settings.release == 4 and changes == [(1, 2), (2, 3)]


def test_failing_or_hanging_listener_blocks_nothing(
    registry: Registry, connect: Connect, caplog: pytest.LogCaptureFixture
) -> None:
    registry.publish(1)
    sdk, integration = connect_without_threads(registry, connect)
    go_on, releases = threading.Event(), []

    def hang(old: Settings | None, new: Settings) -> None:
        assert integration.settings.release >= new.release, "no lock is held, and the new settings are in force"
        assert go_on.wait(10)
        raise RuntimeError("the pool is gone")

    integration.on_change(hang)
    integration.on_change(lambda old, new: releases.append(new.release))
    for number in (2, 3):
        registry.publish(number)
        poll_now(sdk, registry)
        assert integration.settings.release == number
    go_on.set()
    wait_until(lambda: releases == [2, 3])
    failures = [record.message for record in list_sdk_logs(caplog) if record.levelname == "ERROR"]
    assert failures == [f"{NAME}: a listener failed on release {n}" for n in (2, 3)]


# --- without a registry ------------------------------------------------------------------------------------------


@pytest.fixture
def offline() -> Iterator[OfflineRegistry]:
    retry = {"max_retries": 2, "delays_ms": [1], "retry_on_statuses": [503]}
    contract = {"endpoint": "http://payments.example/v1", "retry": retry}
    threads = set(threading.enumerate())
    with OfflineRegistry({NAME: {"contracts": {"payments-api": contract}, "topics": {"orders": {}}}}) as registry:
        yield registry
        # Threads of earlier tests may end meanwhile.
        assert set(threading.enumerate()) <= threads


def test_offline_registry_uses_no_thread_or_network(offline: OfflineRegistry, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("socket.socket.connect", lambda *_: pytest.fail("the network was used"))
    answers = iter([503, 503, 200])
    provider = httpx.MockTransport(lambda request: httpx.Response(next(answers), text=str(request.url)))
    integration = offline.integration(NAME)
    with integration.http("payments-api", transport=provider) as client:
        assert client.get("payments/1").text == "http://payments.example/v1/payments/1"
    assert integration.topic("orders") and integration.problem is None
    with pytest.raises(NoSettings, match="this registry is offline, and was given no settings of it"):
        _ = offline.integration("refunds").settings


def test_a_change_can_be_tried_without_a_registry(offline: OfflineRegistry) -> None:
    changes: list[Any] = []
    integration = offline.integration(NAME)
    integration.on_change(lambda old, new: changes.append((old and old.release, new.release)))
    offline.change(NAME, {"contracts": {}})
    offline.change(NAME, {"contracts": {}})
    assert changes == [(0, 1), (1, 2)] and integration.settings.contracts == {}
