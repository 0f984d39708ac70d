"""The SDK backs off while the registry fails, and doesn't overload it once it has recovered."""

import heapq
from collections import Counter
from collections.abc import Callable
from dataclasses import replace
from itertools import pairwise
from random import Random

import httpx
import pytest
from conftest import Clock, Connect, connect_without_threads
from integration_registry import Registry as Sdk
from integration_registry.acceptance import Answer
from integration_registry.cadence import Cadence
from integration_registry.remote import Away, Remote
from sdk_contract.registry import Key, Registry, Release

FAULTS: dict[str, Callable[[Release], Release | None]] = {
    "503": lambda release: replace(release, status=503),
    "500": lambda release: replace(release, status=500),
    "404": lambda release: None,
    "a bad signature": lambda release: replace(release, signature=Key().sign(release.body)),
    "a page of HTML": lambda release: replace(release, body=b"<h1>Welcome</h1>", content_type="text/html"),
}


@pytest.mark.parametrize("kind", FAULTS)
def test_failing_registry_is_polled_with_backoff(registry: Registry, connect: Connect, kind: str) -> None:
    registry.publish(1)
    clock = Clock()
    sdk, integration = connect_without_threads(registry, connect, clock=clock, random=Random(3))
    faulty = FAULTS[kind](registry.release(2))
    registry.releases = {} if faulty is None else {integration.name: faulty}
    clock.now += 36
    waits = [clock.wait(sdk.turn()) for _ in range(60)]
    assert 1 <= waits[0] <= 2 and waits[1] <= 8
    assert all(1 <= wait <= 60 for wait in waits) and max(waits) > 50
    assert 25 < sum(waits[6:]) / len(waits[6:]) < 36, "full jitter below a minute"

    registry.publish(3)
    assert clock.wait(sdk.turn()) >= 24 and integration.settings.release == 3
    registry.status = 500
    clock.now += 100
    assert sdk.turn() <= 2, "it starts small again"


@pytest.mark.parametrize("status", [429, 503])
def test_retry_after_of_the_registry_is_honored(registry: Registry, connect: Connect, status: int) -> None:
    registry.publish(1)
    clock = Clock()
    sdk, integration = connect_without_threads(registry, connect, clock=clock)
    registry.serve(replace(registry.release(2), status=status, more={"Retry-After": "200"}))
    clock.now += 36
    assert 200 <= sdk.turn() <= 220
    integration._follower.hint("", clock())
    assert sdk.turn() >= 200, "a hint does not undercut it"


def test_huge_retry_after_is_capped() -> None:
    cadence = Cadence(Random(1))
    cadence.record_failure(0.0, 9_999_999)
    assert 3_600 <= cadence.due_at <= 3_960


def test_polling_rate_is_constant_and_hints_are_throttled() -> None:
    cadence, now, asked_at = Cadence(Random(2)), 0.0, []
    while now < 600:
        cadence.hint(now)
        if now >= cadence.due_at:
            cadence.record_request(now)
            cadence.answered(now)
            asked_at.append(now)
        now += 0.01
    assert min(later - earlier for earlier, later in pairwise(asked_at)) >= 0.5 - 1e-6
    quiet = Cadence(Random(2))
    for _ in range(200):
        quiet.record_request(0.0)
        quiet.answered(0.0)
        assert 24 <= quiet.due_at <= 36


def test_first_request_is_never_postponed_for_the_stream() -> None:
    """For example when an integration is first used while the stream is disconnected, or after a fork."""
    cadence = Cadence(Random(2))
    cadence.postpone(60.0)
    cadence.record_confirmation(0.0)
    assert cadence.due_at <= 0
    cadence.record_request(0.0)
    cadence.answered(0.1)
    cadence.postpone(60.0)
    assert cadence.due_at == 60.0
    cadence.now()
    cadence.record_confirmation(1.0)
    assert cadence.due_at <= 1


def test_hint_during_a_request_is_not_lost() -> None:
    cadence = Cadence(Random(2))
    cadence.record_request(10.0)
    cadence.hint(10.1)
    cadence.answered(10.2)
    assert cadence.due_at <= 10.6


CLIENTS, HEALTHY_S, AFTER_S = 1_000, 40, 100


class Crowd:
    """Simulates many processes with one clock. The SDK decides when to send requests. Only the registry's responses are
    simulated.
    """

    def __init__(self, outage_s: float) -> None:
        self.clock = Clock()
        self.ill_at = self.clock.now + HEALTHY_S
        self.back_at = self.ill_at + outage_s
        self.asked_at: list[float] = []
        self.sdks = [self.client(index) for index in range(CLIENTS)]
        self.listening: set[int] = set()
        self.known: set[int] = set()
        """The clients that were connected to the stream before, and resume it."""

    def client(self, index: int) -> Sdk:
        nowhere = httpx.MockTransport(lambda _: httpx.Response(503))
        sdk = Sdk("http://registry.example", "t", transport=nowhere, clock=self.clock, random=Random(index))
        sdk._get_or_create("orders-to-payments")
        return sdk

    @property
    def is_ill(self) -> bool:
        return self.ill_at <= self.clock.now < self.back_at

    def settings(self, integration: str, etag: str | None) -> Answer | None:
        self.asked_at.append(self.clock.now)
        if self.is_ill:
            raise Away("503 from the registry")
        return None

    def live(self) -> None:
        """Let all clients request settings and follow the stream. All connections end when the registry fails."""
        begin = Random(5)
        due = [(self.clock.now + begin.uniform(0, 30), index) for index in range(CLIENTS)]
        heapq.heapify(due)
        while due[0][0] < self.back_at + AFTER_S:
            if self.clock.now < self.ill_at <= due[0][0]:
                self.clock.now = self.ill_at
                for index in self.listening:
                    self.broke(index, was_healthy=True)
                due = [(min(at, self.sdks[index]._reconnection.due_at), index) for at, index in due]
                heapq.heapify(due)
                self.listening.clear()
            self.clock.now, index = heapq.heappop(due)
            heapq.heappush(due, (self.act(index), index))

    def broke(self, index: int, *, was_healthy: bool) -> None:
        """Disconnect a client. The front tells each follower to wait for a random time of up to 60 ms per follower."""
        delay_s = 0.5 + Random(index).uniform(0, CLIENTS * 0.06)
        sdk = self.sdks[index]
        until = sdk._reconnection.broke(self.clock.now, was_healthy=was_healthy, reconnect_after_s=delay_s)
        sdk._postpone_polls(until)

    def act(self, index: int) -> float:
        """Let one client do what is due. Return the time of its next action."""
        sdk = self.sdks[index]
        if index not in self.listening and sdk._reconnection.due_at <= self.clock.now:
            self.asked_at.append(self.clock.now)
            if self.is_ill:
                self.broke(index, was_healthy=False)
            else:
                self.listening.add(index)
                sdk._handle_connected(index in self.known)
                if index in self.known:
                    sdk._confirm()
                self.known.add(index)
        next_at = self.clock.now + sdk.turn()
        return next_at if index in self.listening else min(next_at, sdk._reconnection.due_at)


@pytest.mark.long("sdks")
@pytest.mark.parametrize("outage_s", [1, 5, 20, 60, 300])
def test_thousand_clients_do_not_overload_a_recovered_registry(monkeypatch: pytest.MonkeyPatch, outage_s: int) -> None:
    crowd = Crowd(outage_s)
    monkeypatch.setattr(Remote, "settings", lambda remote, *args: crowd.settings(*args))
    crowd.live()
    by_second = Counter(int(at - crowd.back_at) for at in crowd.asked_at if at >= crowd.back_at)
    busiest = max(sum(by_second[second + offset] for offset in range(10)) / 10 for second in range(AFTER_S - 10))
    print(f"after {outage_s} s: {busiest:.0f} requests a second in the busiest ten, {max(by_second.values())} in one")
    assert busiest <= 50
    assert sum(by_second.values()) > 2 * CLIENTS, "all came back"
