"""Calls one contract through the SDK, as one instance of a service would."""

import random
import time
from datetime import UTC, datetime
from typing import Any, NamedTuple

import httpx
from integration_registry import CircuitOpen, Integration, LimitReached
from integration_registry.wire import DeadlineTransport

from registry.demo.services import Traffic, compute_rate


class Outcome(NamedTuple):
    on_panel: str
    in_terminal: str
    """The outcome as it is printed, in the same words as the Java and Node.js consumers use."""


class StandInTransport(DeadlineTransport):
    """The made-up company's hosts don't exist, so this sends every call to the demo's provider, as a proxy would."""

    def __init__(self, provider_url: str) -> None:
        super().__init__()
        self._provider_url = httpx.URL(provider_url)

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        request.url = self._provider_url.join(request.url.path.rpartition("/")[2])
        return super().handle_request(request)


class Caller:
    def __init__(self, integration: Integration, contract: str, **client_options: Any) -> None:
        self.integration, self.contract = integration, contract
        self.client = integration.http(contract, **client_options)
        self.last_outcome = "None yet"

    def keep_calling(self, traffic: Traffic) -> None:
        self.call_stand_in(traffic)
        self.integration.registry.report_soon()  # `make run` waits for it
        while True:
            interval_s = 60 / compute_rate(traffic, datetime.now(UTC))
            due_at = time.monotonic() + interval_s * random.uniform(0.7, 1.3)  # noqa: S311 - not all in step
            self.last_outcome = self.call_stand_in(traffic).on_panel
            time.sleep(max(due_at - time.monotonic(), 0))

    def call_stand_in(self, traffic: Traffic) -> Outcome:
        """A contract that isn't HTTP has no endpoint, and is played over HTTP all the same."""
        has_endpoint = self.integration.outlet(self.contract).endpoint()
        return self.call("GET", traffic.integration if has_endpoint else f"http://localhost/{traffic.integration}")

    def call(self, method: str, path: str, body: object = None) -> Outcome:
        try:
            response = self.client.request(method, path, json=body)
        except CircuitOpen:
            return Outcome("Not sent: the breaker is open", "not sent, circuit open")
        except LimitReached as error:
            return Outcome("Not sent: a limit is reached", f"not sent, {error.limit} reached")
        except httpx.TimeoutException:
            return Outcome("Timed out", "timed out")
        except httpx.TransportError:
            return Outcome("No answer", "no answer")
        attempts = response.extensions["integration_registry"].attempts
        if attempts == 1:
            return Outcome(f"{response.status_code} after 1 attempt", str(response.status_code))
        summary = f"{response.status_code} after {attempts} attempts"
        return Outcome(summary, summary)

    def get_breaker_state(self) -> str:
        outlet = self.integration.outlet(self.contract)
        state, _ = outlet.line.breaker(outlet.contract())
        return state

    def describe(self) -> dict[str, Any]:
        """Return this instance's row on the panel."""
        row = {"instance": self.integration.registry.instance, "outcome": self.last_outcome}
        if self.integration.held is None:
            return row
        breaker = self.get_breaker_state()
        row["retries"] = str(self.integration.outlet(self.contract).contract().retry.max_retries)
        return row | {"version": self.integration.settings.revision, "breaker": breaker.replace("_", " ")}
