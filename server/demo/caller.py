"""Calls one contract through the SDK, as one instance of a service would."""

import random
import time
from datetime import UTC, datetime
from typing import Any

import httpx
from integration_registry import CircuitOpen, Integration, LimitReached, NoSettings

from registry.demo.services import Traffic, compute_rate


class Caller:
    def __init__(self, integration: Integration, traffic: Traffic, provider_url: str) -> None:
        self.integration, self.traffic = integration, traffic
        self.client = integration.http(traffic.contract, base_url=provider_url)
        self.last_outcome = "None yet"

    def run(self) -> None:
        while True:
            interval_s = 60 / compute_rate(self.traffic, datetime.now(UTC))
            due_at = time.monotonic() + interval_s * random.uniform(0.7, 1.3)  # noqa: S311 - not all in step
            self.last_outcome = self.call()
            time.sleep(max(due_at - time.monotonic(), 0))

    def call(self) -> str:
        """Make one call, and describe its outcome."""
        try:
            response = self.client.get(self.traffic.integration)
        except NoSettings:
            return "Not sent: no settings"
        except CircuitOpen:
            return "Not sent: the breaker is open"
        except LimitReached:
            return "Not sent: a limit is reached"
        except httpx.TimeoutException:
            return "Timed out"
        except httpx.TransportError:
            return "No answer"
        attempts = response.extensions["integration_registry"].attempts
        return f"{response.status_code} after {attempts} attempt{'' if attempts == 1 else 's'}"

    def describe(self) -> dict[str, Any]:
        """Return this instance's row on the panel."""
        row = {"instance": self.integration.registry.instance, "outcome": self.last_outcome}
        outlet = self.integration.outlet(self.traffic.contract)
        try:
            contract = outlet.contract()
        except NoSettings:
            return row
        breaker, _ = outlet.line.breaker(contract)
        return row | {"release": self.integration.settings.release, "breaker": breaker.replace("_", " ")}
