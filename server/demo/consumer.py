"""One consumer of the demo, in a separate process: pays for random orders through the SDK, and reports changes."""

import os
import random
import signal
import sys
import time
from collections import Counter
from dataclasses import asdict
from pathlib import Path
from typing import Any

from integration_registry import Integration, Registry

from server.demo.caller import Caller

CALLS_PER_SECOND = 2
REPORT_EVERY_S = 5


class Consumer(Caller):
    """Makes calls, counts the results, and reports what changed since the previous round."""

    def __init__(self, integration: Integration, contract: str, base_url: str | None) -> None:
        super().__init__(integration, contract, base_url=base_url)
        self.outcomes: Counter[str] = Counter()
        self.seen: dict[str, Any] = {}
        self.breaker = "closed"
        self.last_refusal: str | None = None

    def pay(self) -> None:
        order = f"ord_{random.randbytes(5).hex()}"  # noqa: S311 - a made-up order
        outcome = self.call("POST", "payments", {"orderId": order, "amountCents": 8745})
        self.outcomes[outcome.in_terminal] += 1

    def report_changes(self) -> None:
        """Print changes of the release, of single settings and of the circuit breaker, and refused releases."""
        current = self.integration.held
        assert current
        contract = current.settings.contracts[self.contract]
        flat_settings = {"release": current.settings.release, **flatten(asdict(contract))}
        if self.seen and flat_settings != self.seen:
            names = sorted(
                name for name in {*flat_settings, *self.seen} if flat_settings.get(name) != self.seen.get(name)
            )
            changes = [
                f"{name} {self.seen.get(name)} → {flat_settings.get(name)}" for name in names if name != "release"
            ]
            print(f"uses release {current.settings.release} now: {'; '.join(changes) or 'nothing that matters here'}")
        self.seen = flat_settings
        state = self.get_breaker_state()
        if state != self.breaker:
            print(f"circuit breaker: {self.breaker} → {state}")
            self.breaker = state
        if self.integration.refused != self.last_refusal:
            self.last_refusal = self.integration.refused
            print(
                f"refuses the newest release: {self.last_refusal}"
                if self.last_refusal
                else "accepts the newest release again"
            )

    def report_outcomes(self) -> None:
        """Print one line about the last few seconds."""
        summary = ", ".join(f"{count} × {outcome}" for outcome, count in sorted(self.outcomes.items()))
        print(f"{sum(self.outcomes.values())} calls: {summary}" if summary else "no calls")
        self.outcomes.clear()


def flatten(part: dict[str, Any], prefix: str = "") -> dict[str, str]:
    """Flatten nested settings into names with dots."""
    flattened: dict[str, str] = {}
    for name, value in part.items():
        if isinstance(value, dict):
            flattened |= flatten(value, f"{prefix}{name}.")
        else:
            flattened[prefix + name] = str(value)
    return flattened


def main() -> int:
    url, name, integration_name, contract, cache_dir, *rest = sys.argv[1:]
    for signal_number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(signal_number, signal.default_int_handler)
    try:
        with Registry(url, os.environ["REGISTRY_TOKEN"], instance=name, cache_dir=Path(cache_dir)) as registry:
            integration = registry.integration(integration_name, wait_s=5)
            if not has_settings(integration):
                print(f"the registry serves no settings of {integration_name} to this token; see above")
                return 1
            run(Consumer(integration, contract, rest[0] if rest else None))
    except KeyboardInterrupt:
        return 0
    return 0


def has_settings(integration: Integration) -> bool:
    current = integration.held
    if current is None:
        return False
    print(f"uses release {current.settings.release} of {current.settings.environment}, from the {current.source}")
    return True


def run(consumer: Consumer) -> None:
    reported_at = time.monotonic()
    while True:
        consumer.pay()
        consumer.report_changes()
        if time.monotonic() - reported_at >= REPORT_EVERY_S:
            consumer.report_outcomes()
            reported_at = time.monotonic()
        time.sleep(random.uniform(0.5, 1.5) / CALLS_PER_SECOND)  # noqa: S311 - so that they do not call in step


if __name__ == "__main__":
    sys.exit(main())
