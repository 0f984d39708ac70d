"""The SDK follows new settings whatever the registry does, and never replaces its settings with worse ones."""

import json
import time
from collections.abc import Callable
from dataclasses import replace
from itertools import pairwise
from pathlib import Path
from random import Random
from typing import Any

import pytest
from conftest import Clock, Connect, ShortestWait, connect_without_threads, poll_now, wait_until
from integration_registry import Integration, NoSettings
from integration_registry import Registry as Sdk
from integration_registry.remote import Away, Remote
from integration_registry.stats import BUCKETS_MS
from integration_registry.store import read_stored
from sdk_contract.registry import INTEGRATION, TOKEN, Key, Registry, Release

DAY_S = 86_400


def test_change_is_applied_after_a_hint(registry: Registry, connect: Connect) -> None:
    registry.publish(1)
    integration = connect().integration(INTEGRATION)
    wait_until(lambda: is_listening(integration))
    for number in range(2, 6):
        newest = registry.publish(number)
        wait_until(lambda etag=newest.etag: (current := integration.held) and current.etag == etag)  # type: ignore[misc]


def test_change_arrives_by_polling_without_a_stream(registry: Registry, connect: Connect) -> None:
    registry.has_stream = False
    registry.publish(1)
    clock = Clock()
    sdk = connect(clock=clock, report=False)
    integration = sdk.integration(INTEGRATION)
    registry.publish(2)
    sdk._stop.set()
    clock.now += 36
    sdk.turn()
    assert integration.settings.release == 2


@pytest.fixture
def trouble() -> dict[str, Callable[[Release], Release]]:
    forged = Key()
    return {
        "a page of HTML": lambda release: replace(release, body=b"<h1>Welcome</h1>", content_type="text/html"),
        "HTML that says it is JSON": lambda release: replace(release, body=b"<h1>Welcome</h1>"),
        "a body cut short": lambda release: replace(release, truncate=True),
        "a wrong hash": lambda release: replace(release, body=release.body.replace(b"5000", b"5001")),
        "a wrong signature": lambda release: replace(release, signature=forged.sign(release.body)),
        "an unknown key": lambda release: replace(release, key_id=forged.id, signature=forged.sign(release.body)),
        "no signature": lambda release: replace(release, signature=""),
        "an error": lambda release: replace(release, status=500),
        "an empty answer": lambda release: replace(release, body=b""),
    }


KINDS = (
    "a page of HTML",
    "HTML that says it is JSON",
    "a body cut short",
    "a wrong hash",
    "a wrong signature",
    "an unknown key",
    "no signature",
    "an error",
    "an empty answer",
)


@pytest.mark.parametrize("kind", KINDS)
def test_invalid_response_is_ignored_and_the_next_release_is_applied(
    registry: Registry, connect: Connect, trouble: dict[str, Callable[[Release], Release]], kind: str
) -> None:
    registry.publish(1)
    sdk, integration = connect_without_threads(registry, connect)
    registry.serve(trouble[kind](registry.release(2)))
    poll_now(sdk, registry)
    assert integration.settings.release == 1
    assert get_stored_release(sdk, INTEGRATION) == 1
    registry.publish(3)
    poll_now(sdk, registry)
    assert (integration.settings.release, integration.refused, get_stored_release(sdk, INTEGRATION)) == (3, None, 3)


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"retry": {"max_retries": 99}}, "contracts.payments-api.retry.max_retries is 99; it must be from 0 to 10"),
        ({"timeouts": {"total_ms": 0}}, "contracts.payments-api.timeouts.total_ms is 0"),
        ({"epoch": 1, "number": 1}, "release 1 is before 5, which is held"),
    ],
)
def test_a_refused_release_is_reported_with_its_reason(
    registry: Registry, connect: Connect, changes: dict[str, Any], reason: str
) -> None:
    registry.publish(5)
    integration = connect().integration(INTEGRATION)
    wait_until(lambda: is_listening(integration))
    registry.publish(**{"number": 6, **changes})
    wait_until(lambda: integration.refused)
    wait_until(lambda: get_last_report(registry)["refused"])
    assert get_last_report(registry)["refused"]["reason"].startswith(reason)
    assert get_last_report(registry)["refused"]["release"] == changes.get("number", 6)
    assert (get_last_report(registry)["release"], integration.settings.release) == (5, 5)


def test_restored_registry_with_a_higher_epoch_is_followed(registry: Registry, connect: Connect) -> None:
    registry.publish(9)
    sdk, integration = connect_without_threads(registry, connect)
    registry.publish(3, epoch=2)
    poll_now(sdk, registry)
    assert (integration.settings.release, get_stored_release(sdk, INTEGRATION)) == (3, 3)


def test_new_key_is_fetched_unless_keys_are_pinned(registry: Registry, connect: Connect) -> None:
    registry.publish(1)
    pinned, before = connect_without_threads(registry, connect, public_keys=dict(registry.keys))
    trusting, after = connect_without_threads(registry, connect)
    new = Key()
    registry.keys[new.id] = new.public
    registry.publish(2, key=new)
    poll_now(pinned, registry)
    poll_now(trusting, registry)
    assert (before.settings.release, after.settings.release) == (1, 2)
    assert "is not known here" in (before.refused or "")


def test_precedence_is_server_then_cache_then_bootstrap_then_defaults(registry: Registry, tmp_path: Path) -> None:
    default = {INTEGRATION: {"contracts": {"payments-api": {"timeouts": {"total_ms": 111}}}}}
    folders = {"bootstrap_dir": tmp_path / "bootstrap", "cache_dir": tmp_path / "kept"}
    port, url = registry.port, registry.url

    def start() -> tuple[str, int, int]:
        with Sdk(url, TOKEN, defaults=default, report=False, **folders) as sdk:  # type: ignore[arg-type]
            integration = sdk.integration(INTEGRATION, wait_s=3)
            current = integration.held
            assert current
            return (
                current.source,
                current.settings.release,
                current.settings.contracts["payments-api"].timeouts.total_ms,
            )

    registry.stop()
    assert start() == ("defaults", 0, 111)
    registry.start()
    registry.publish(2)
    assert start() == ("server", 2, 5_000)
    (tmp_path / "bootstrap").mkdir()
    [cached_file] = (tmp_path / "kept").glob("*.json")
    cached_file.rename(tmp_path / "bootstrap" / f"{INTEGRATION}.json")
    registry.stop()
    assert start() == ("bootstrap", 2, 5_000)
    registry.start()
    registry.publish(3, timeouts={"total_ms": 333})
    assert start() == ("server", 3, 333)
    registry.stop()
    assert start() == ("last known good", 3, 333)
    assert registry.port == port


def test_tampered_cache_file_is_refused(registry: Registry, connect: Connect, tmp_path: Path) -> None:
    registry.publish(1)
    connect_without_threads(registry, connect)
    for path in (tmp_path / "kept").glob("*.json"):
        document = json.loads(path.read_text())
        path.write_text(json.dumps(document | {"body": document["body"].replace("5000", "9000")}))
    registry.stop()
    with pytest.raises(NoSettings, match="nothing is known of orders-to-payments yet"):
        _ = connect().integration(INTEGRATION, wait_s=0.1).settings


@pytest.mark.long("sdks")
def test_registry_that_starts_later_is_found(registry: Registry, connect: Connect) -> None:
    registry.stop()
    sdk = connect(random=ShortestWait())
    integration = sdk.integration(INTEGRATION, wait_s=0.2)
    assert integration.held is None
    registry.publish(4)
    registry.start()
    wait_until(lambda: integration.held, 5)
    assert integration.settings.release == 4


def test_settings_stay_in_use_and_polling_continues_through_a_long_outage(
    registry: Registry, connect: Connect, monkeypatch: pytest.MonkeyPatch
) -> None:
    registry.publish(1)
    clock, attempts = Clock(), []
    sdk, integration = connect_without_threads(registry, connect, clock=clock, random=Random(5))

    def raise_unreachable(*args: object) -> None:
        attempts.append(clock.now)
        raise Away("no answer of the registry")

    started = clock.now
    with monkeypatch.context() as patch:
        patch.setattr(Remote, "settings", raise_unreachable)
        while clock.now - started < DAY_S:
            clock.wait(sdk.turn())
            assert integration.settings.release == 1
    assert max(later - earlier for earlier, later in pairwise(attempts)) <= 60
    assert DAY_S / 60 < len(attempts) < DAY_S / 10
    registry.publish(2)
    clock.wait(61)
    sdk.turn()
    assert integration.settings.release == 2


@pytest.mark.parametrize("status", [401, 403])
def test_refused_token_slows_polling_without_stopping(registry: Registry, connect: Connect, status: int) -> None:
    registry.publish(1)
    clock = Clock()
    sdk, integration = connect_without_threads(registry, connect, clock=clock)
    registry.status = status
    clock.now += 40
    waits = []
    for _ in range(60):
        waits.append(sdk.turn())
        clock.now += waits[-1]
    assert all(240 <= wait <= 360 for wait in waits) and integration.settings.release == 1
    registry.status = None
    registry.publish(2)
    clock.now += 360
    sdk.turn()
    assert integration.settings.release == 2
    assert 24 <= sdk.turn() <= 36


def test_hint_for_the_current_release_causes_no_request(registry: Registry, connect: Connect) -> None:
    release = registry.publish(1)
    integration = connect().integration(INTEGRATION)
    wait_until(lambda: is_listening(integration))
    before = len(registry.asked)
    registry.serve(release)
    registry.serve(registry.release(1, integration="orders-to-stock"), "orders-to-stock")
    time.sleep(0.1)
    assert len(registry.asked) == before and integration.settings.release == 1


@pytest.mark.long("sdks")
def test_resumed_stream_announces_changes_without_extra_requests(registry: Registry, connect: Connect) -> None:
    registry.publish(1)
    integration = connect().integration(INTEGRATION)
    wait_until(lambda: registry.streams == 1)
    registry.publish(2)
    wait_until(lambda: integration.settings.release == 2)
    time.sleep(0.7)  # the first connection may cause one more request, half a second after the last one
    request_count = len(registry.asked)
    registry.cut_streams()
    wait_until(lambda: registry.streams == 2)
    time.sleep(0.5)
    assert len(registry.asked) == request_count
    registry.cut_streams()
    registry.publish(3)
    wait_until(lambda: integration.settings.release == 3, seconds=9)  # the second reconnection may wait up to 8 s
    assert len(registry.asked) == request_count + 1


def test_reconnecting_sends_a_conditional_request(registry: Registry, connect: Connect) -> None:
    release = registry.publish(1)
    integration = connect(random=ShortestWait()).integration(INTEGRATION)
    wait_until(lambda: is_listening(integration))
    before = len(registry.asked)
    registry.cut_streams()
    wait_until(lambda: registry.streams == 2, 5)
    wait_until(lambda: len(registry.asked) > before)
    assert registry.asked[-1][1:] == (release.etag, 304)


def test_an_open_breaker_is_reported_at_once_and_counts_at_the_end(registry: Registry, connect: Connect) -> None:
    registry.publish(1, endpoint="http://127.0.0.1:1", circuit_breaker={"minimum_calls": 3}, retry={"max_retries": 2})
    integration = connect(instance="orders-1").integration(INTEGRATION)
    with integration.http("payments-api") as client:
        with pytest.raises(Exception, match="refused"):
            client.get("/")
        wait_until(lambda: get_last_report(registry)["breakers"].get("payments-api", {}).get("state") == "open")
        with pytest.raises(Exception, match="circuit breaker is open"):
            client.get("/")
    integration.registry.close()  # a rejected call causes no report of its own
    [last] = registry.reports[-1:]
    assert last["instance"] == "orders-1" and last["sdk"].startswith("integration-registry-sdk-python/")
    expected = {"calls": 1, "failures": 1, "retries": 2, "rejected": 1, "timeouts": 0}
    assert get_last_report(registry)["counters"]["payments-api"].items() >= expected.items()


def test_durations_are_reported(registry: Registry, connect: Connect) -> None:
    registry.publish(1, endpoint="http://127.0.0.1:1", retry={"max_retries": 0})
    integration = connect().integration(INTEGRATION)
    wait_until(lambda: registry.reports)
    with integration.http("payments-api") as client, pytest.raises(Exception, match="refused"):
        client.get("/")
    integration.registry.report_soon()
    wait_until(lambda: "latency" in get_last_report(registry)["counters"].get("payments-api", {}))
    latency = get_last_report(registry)["counters"]["payments-api"]["latency"]
    assert (len(latency["buckets"]), sum(latency["buckets"])) == (len(BUCKETS_MS) + 1, 1)


def test_an_override_forces_the_breaker_at_once(registry: Registry, connect: Connect) -> None:
    registry.publish(1, endpoint="http://127.0.0.1:1")
    integration = connect().integration(INTEGRATION)
    wait_until(lambda: registry.streams)
    registry.publish(2, endpoint="http://127.0.0.1:1", circuit_breaker={"forced": "open"})
    wait_until(lambda: integration.settings.release == 2)
    # The first call comes after the report about the release, and needs a report of its own.
    wait_until(lambda: get_last_report(registry)["release"] == 2)
    with pytest.raises(Exception, match="held open by an override"), integration.http("payments-api") as client:
        client.get("/")
    wait_until(lambda: get_last_report(registry)["breakers"].get("payments-api", {}).get("state") == "forced_open")


def is_listening(integration: Integration) -> bool:
    """Return whether the SDK is connected to the stream, and has requested the settings it may have missed."""
    sdk: Sdk = integration.registry
    return sdk._reconnection.is_connected and 20 < integration._follower._cadence.due_at - sdk._clock() < 100


def get_stored_release(sdk: Sdk, integration: str) -> int:
    assert sdk._store
    stored = read_stored(sdk._store.path(integration, sdk._remote.token.fingerprint))
    assert stored
    return int(json.loads(stored.answer.body)["release"])


def get_last_report(registry: Registry) -> dict[str, Any]:
    """Return the integration's part of the last report."""
    last: dict[str, Any] = registry.reports[-1]["integrations"][INTEGRATION] if registry.reports else {}
    return {"refused": None, "breakers": {}, "counters": {}, "release": None} | last
