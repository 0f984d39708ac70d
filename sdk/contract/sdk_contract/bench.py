"""Gives each case a scripted registry, a scripted provider and the SDK under test. Also registers the cases."""

import time
from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .harness import Harness
from .provider import Provider
from .registry import INTEGRATION, TOKEN, Registry, Release

WITHIN_S = 1.0
PATIENCE_S = 20.0
"""How long to wait for something whose speed a case doesn't test."""
LATE_S = 1.0
"""The tolerated delay on a busy machine. An SDK that waits wrongly exceeds it."""


@dataclass
class Bench:
    """The environment of a case: both scripted servers, the harness and an empty folder."""

    registry: Registry
    provider: Provider
    harness: Harness
    folder: Path
    options: dict[str, Any]

    def publish(self, number: int = 1, **changes: Any) -> Release:
        return self.registry.publish(number, **{"endpoint": self.provider.url, **changes})

    def start(self, **options: Any) -> dict[str, Any]:
        """Start a new SDK, which has three seconds to become ready."""
        details = {
            "url": self.registry.url,
            "token": TOKEN,
            "integration": INTEGRATION,
            "cache_dir": str(self.folder),
            "instance": "bench-1",
            **self.options,
            **options,
        }
        return self.harness.query("start", **details)

    def obey(self, **changes: Any) -> None:
        """Publish release 1 with these changes, and start an SDK that uses it."""
        self.publish(1, **changes)
        self.start(wait_s=PATIENCE_S)
        assert self.state()["release"] == 1

    def call(self, method: str = "GET", path: str = "/", **details: Any) -> dict[str, Any]:
        return self.harness.query("call", contract="payments-api", method=method, path=path, **details)

    def state(self) -> dict[str, Any]:
        return self.harness.query("state")

    def get_last_report(self) -> dict[str, Any]:
        """Return the integration's part of the last report."""
        reports = self.registry.reports
        return dict(reports[-1]["integrations"].get(INTEGRATION, {})) if reports else {}

    def stop_and_read_counters(self, *, is_unserved: bool = False) -> dict[str, Any]:
        """Stop the SDK, and return the contract's counters in its last report."""
        self.harness.query("stop")
        if is_unserved:
            return dict(self.registry.reports[-1]["unserved"][INTEGRATION]["payments-api"])
        return dict(self.get_last_report()["counters"]["payments-api"])

    def change(self, number: int, **changes: Any) -> None:
        """Publish a release, and wait until the SDK uses it."""
        self.publish(number, **changes)
        self.wait_for_release(number)

    def wait_for_release(self, number: int) -> None:
        self.wait_until(PATIENCE_S, lambda: self.state()["release"] == number, f"release {number}")

    def wait_until(self, seconds: float, condition: Callable[[], object], description: str) -> None:
        deadline = time.monotonic() + seconds
        while not condition():
            assert time.monotonic() < deadline, f"not within {seconds} s: {description}"
            time.sleep(0.02)

    def listening(self) -> None:
        """Wait until the SDK has opened its event stream and sent its first requests."""
        streams = self.registry.streams
        with suppress(AssertionError):
            self.wait_until(2, lambda: self.registry.streams > 0, "the stream is opened")
        if streams or self.registry.streams:
            time.sleep(0.7)


@dataclass(frozen=True)
class Case:
    """A requirement for SDKs."""

    name: str
    about: str
    run: Callable[[Bench], None]
    needs: frozenset[str]


CASES: list[Case] = []


def case(about: str, *needs: str) -> Callable[[Callable[[Bench], None]], Callable[[Bench], None]]:
    def register(run: Callable[[Bench], None]) -> Callable[[Bench], None]:
        CASES.append(Case(run.__name__.replace("_", " "), about, run, frozenset(needs)))
        return run

    return register


def case_per_variant(
    about: str, variants: Iterable[str], *needs: str
) -> Callable[[Callable[[Bench, str], None]], None]:
    """Register one case per variant."""

    def register(run: Callable[[Bench, str], None]) -> None:
        for variant in variants:
            name = f"{run.__name__.replace('_', ' ')}: {variant}"
            CASES.append(Case(name, about, lambda bench, of=variant: run(bench, of), frozenset(needs)))  # type: ignore[misc]

    return register
