"""One integration: its current settings, and the clients and consumers that follow them."""

import itertools
import logging
import os
import threading
import time
from collections import deque
from collections.abc import Callable, Container
from datetime import UTC, datetime, timedelta
from typing import Any, Protocol

import httpx

from . import forks
from .acceptance import Held
from .call_state import CallState
from .calls import Answered, Failed
from .client import AsyncClient, Client, async_connections, connections
from .credentials import Credentials
from .durations import Durations
from .errors import NoSettings
from .follower import Follower
from .line import Line, UnservedContract
from .listeners import Listener, Listeners
from .message_counts import MessageCounts
from .modes import Mode
from .own_url import OwnUrl
from .policy import Policy
from .remote import Remote
from .settings import NO_TRACING, Contract, ErrorRow, Settings, Topic, Tracing
from .stats import Stats
from .transport import AsyncPolicyTransport, PolicyTransport
from .wrapping import wrap_client

MOST_RESOLVED, MAX_RESOLVED_PER_REQUEST, DIGITS = 10_000, 1_000, 15
MAX_REPORTED_CONTRACTS, MAX_CONTRACT_NAME_LENGTH = 50, 100
_REFRESH_TOKEN = ErrorRow("401", None, "refresh_credentials_and_retry_once")
"""Without any error table, a client with `credentials` would keep an expired token for ever."""

log = logging.getLogger("integration_registry")


class Connection(Protocol):
    """What an integration needs of the registry that follows its settings."""

    caught_up_process_id: int

    @property
    def mode(self) -> Mode: ...
    def start(self) -> None: ...
    def catch_up(self) -> None: ...
    def report_soon(self) -> None: ...
    def wait_for(self, follower: Follower, event: threading.Event, wait_s: float) -> bool: ...


class Outlet:
    """One contract of an integration, as used by its clients."""

    def __init__(self, integration: Integration, name: str, clock: Callable[[], float]) -> None:
        self.integration, self.name = integration, name
        self.reset_counts(clock)
        self.own_url = OwnUrl()
        self.mode = integration.registry.mode
        self._blank_contract = Contract(name, errors=(_REFRESH_TOKEN,))
        self._has_warned_of_name = False
        self._unserved_contract = UnservedContract(name, errors=(_REFRESH_TOKEN,))

    def reset_counts(self, clock: Callable[[], float]) -> None:
        self.line = Line(self.name, clock, self.integration.registry.report_soon)
        self.stats = Stats(clock)
        self._durations, self._unserved_durations = Durations(), Durations()
        self.has_unserved_calls = False

    @property
    def is_unserved(self) -> bool:
        return self.mode == "signed" and self.name not in self.integration._follower.known_contracts

    def contract(self) -> Contract:
        """Return the contract's current settings."""
        if settings := self._find_signed_settings():
            return settings.contracts[self.name]
        return self._unserved_contract if self.is_unserved else self._blank_contract

    def tracing(self) -> Tracing:
        settings = self._find_signed_settings()
        return settings.tracing if settings else NO_TRACING

    def _find_signed_settings(self) -> Settings | None:
        """Return the settings if they apply to this contract. If there are none, the follower has logged why."""
        held = self.integration.held
        if held is None or self.mode == "off":
            return None
        if self.name in held.settings.contracts:
            return held.settings
        if not self._has_warned_of_name:
            self._has_warned_of_name = True
            log.warning("%s has no contract %r, so its calls pass unchanged", self.integration.name, self.name)
        return None

    def endpoint(self) -> str:
        """The URL for this environment in the settings. It is empty if they have none."""
        return self.contract().endpoint or ""

    def choose_base_url(self, base_url: object) -> str:
        """Return the program's own URL, or the endpoint. A forked process catches up before the call begins."""
        if base_url is None:
            return self.endpoint()
        self.own_url.has_own_base = True
        registry = self.integration.registry
        if registry.caught_up_process_id != os.getpid():
            registry.catch_up()
        return str(base_url)

    def observe(self, call: CallState) -> None:
        """Count a call that has ended."""
        if call.contract is None:
            return
        durations = self._durations
        if isinstance(call.contract, UnservedContract):
            durations = self._unserved_durations
            if not self.has_unserved_calls:
                self.has_unserved_calls = True
                self.integration.registry.report_soon()
        if call.lacks_credentials:
            self._count_credential_failure(call, durations)
            return
        if call.is_rejected:
            self.line.count_rejection(call.contract)
        elif call.last_result is None:
            durations.add_unfinished_call(call)
        if call.last_result is None:
            self.stats.note("not_sent", failed=True, seconds=None)
            return
        failed = call.has_failed
        now = time.monotonic()
        outcome = str(call.last_result.status) if isinstance(call.last_result, Answered) else call.last_result.problem
        refused = isinstance(call.last_result, Answered) and call.last_result.is_refusal
        succeeded = not failed and isinstance(call.last_result, Answered) and call.last_result.is_success
        self.line.count_call(
            call.contract, failed=failed, succeeded=succeeded, refused=refused, not_found=outcome == "404"
        )
        durations.add_call(call, now, failed=failed, succeeded=succeeded)
        self.stats.note(outcome, failed=failed or outcome == "429", seconds=now - call.started_at)

    def count_missing_url(self) -> None:
        """Count a call that its library refuses before the policy sees it."""
        if self.mode != "off":
            self.observe(CallState("", contract=self.contract(), last_result=Failed("unreachable")))

    def _count_credential_failure(self, call: CallState, durations: Durations) -> None:
        assert call.contract
        now = time.monotonic()
        self.line.count_credential_failure(call.contract)
        durations.add_call(call, now, failed=True)
        if call.last_result == Failed("timeout"):
            self.stats.note("timeout", failed=True, seconds=now - call.started_at)
        else:
            self.stats.note("not_sent", failed=True, seconds=None)

    def report_breaker(self, contract: Contract) -> dict[str, Any]:
        state, seconds = self.line.breaker(contract)
        breaker: dict[str, Any] = {"state": state, "since": iso(datetime.now(UTC) - timedelta(seconds=seconds))}
        timeout_ms = self.line.report_caller_timeout_ms()
        if timeout_ms is not None:
            breaker["caller_timeout_ms"] = timeout_ms
        return breaker

    def report_counters(self, *, is_last: bool, unserved: bool = False) -> dict[str, Any]:
        """Durations are read before the calls, so that a call that ends meanwhile can't make them too many."""
        durations = self._unserved_durations if unserved else self._durations
        whole_calls, latency = durations.report_whole_calls(is_last=is_last), durations.report_latency()
        body_problems = durations.report_body_problems()
        counters = self.line.report_counters(unserved=unserved)
        for name, count in body_problems.items():
            counters[name] += count
        return {**counters, "whole_calls": whole_calls, "latency": latency}


class Integration:
    """One integration with its current settings."""

    def __init__(
        self, registry: Connection, follower: Follower, listeners: Listeners, clock: Callable[[], float]
    ) -> None:
        self.registry, self.name, self.listeners = registry, follower.integration, listeners
        self._follower, self._clock = follower, clock
        self._outlets: dict[str, Outlet] = {}
        self._lock = threading.Lock()
        self._resolved: deque[tuple[int, str]] = deque(maxlen=MOST_RESOLVED)
        self.message_counts = MessageCounts(registry.report_soon)

    @property
    def settings(self) -> Settings:
        """The current settings, always from a single release. Raises NoSettings if there are none."""
        current = self.held
        if current is None:
            reason = self.problem or "no answer of the registry so far"
            raise NoSettings(f"nothing is known of {self.name} yet: no default, no file; {reason}")
        return current.settings

    @property
    def held(self) -> Held | None:
        """The current settings with their source, or None if there are none."""
        if self.registry.caught_up_process_id != os.getpid():
            self.registry.catch_up()
        return self._follower.held

    @property
    def refused(self) -> str | None:
        """Why the newest release was refused, or None if it is in use."""
        return self._follower.refusal.reason if self._follower.refusal else None

    @property
    def problem(self) -> str | None:
        """Why the last request to the registry failed, such as "401: …", or None if it returned settings."""
        return self._follower.problem

    def on_change(self, listener: Listener) -> Callable[[], None]:
        """Call `listener(old, new)` after each change of the settings. Returns a function that removes the listener.

        Listeners run in a separate thread, one change after another. `old` is None if there were no settings before.
        """
        self.registry.start()
        return self.listeners.add(listener)

    def confirmed_seconds_ago(self) -> float | None:
        """Return the seconds since the registry last answered a request for these settings, or None if it never has."""
        self.registry.catch_up()
        at = self._follower.last_answer_at
        return None if at is None else self._clock() - at

    def http(
        self,
        contract: str,
        *,
        base_url: str | httpx.URL | None = None,
        credentials: Credentials | None = None,
        transport: httpx.BaseTransport | None = None,
        quoted_keys: bool = False,
        **options: Any,
    ) -> Client:
        """Return an httpx.Client for this contract. `options` are those of httpx, such as headers, auth, proxy and
        verify.

        With `quoted_keys`, generated idempotency keys are sent as quoted strings, as in the IETF draft.
        """
        outlet = self.outlet(contract)
        policy = Policy(outlet, credentials, quoted_keys=quoted_keys)
        policy_transport = PolicyTransport(policy, connections(options, transport))
        return Client(_build_endpoint_getter(outlet, base_url), outlet, policy_transport, **options)

    def async_http(
        self,
        contract: str,
        *,
        base_url: str | httpx.URL | None = None,
        credentials: Credentials | None = None,
        transport: httpx.AsyncBaseTransport | None = None,
        quoted_keys: bool = False,
        **options: Any,
    ) -> AsyncClient:
        """Return an httpx.AsyncClient for this contract. It shares its circuit breaker and rate limits with `http`."""
        outlet = self.outlet(contract)
        policy = Policy(outlet, credentials, quoted_keys=quoted_keys)
        policy_transport = AsyncPolicyTransport(policy, async_connections(options, transport))
        return AsyncClient(_build_endpoint_getter(outlet, base_url), outlet, policy_transport, **options)

    def wrap[HttpxClient](self, contract: str, client: HttpxClient, *, quoted_keys: bool = False) -> HttpxClient:
        """Make a client of httpx or httpx2 follow this contract's settings, and return the same client.

        It keeps its base URL, headers, timeouts, redirects and pool. Wrap it before its first call.
        """
        outlet = self.outlet(contract)
        wrap_client(client, Policy(outlet, None, quoted_keys=quoted_keys), outlet.choose_base_url)
        return client

    def topic(self, name: str) -> Topic:
        """Return the settings of a topic: its dead letters, ordering and deduplication window. Raises NoSettings."""
        topic = self.settings.topics.get(name)
        if topic is None:
            raise NoSettings(f"{self.name} has no topic {name!r}")
        return topic

    def outlet(self, contract: str) -> Outlet:
        """Return the circuit breaker, rate limits and counters of a contract."""
        forks.reset_if_forked()
        with self._lock:
            if contract not in self._outlets:
                self._outlets[contract] = Outlet(self, contract, self._clock)
            return self._outlets[contract]

    def resolve_for_group(self, attempt: object, group: str) -> None:
        """Add a redriven message that the group has finished to the next report. Anyone can write its header."""
        text = attempt.decode("ascii", "replace") if isinstance(attempt, bytes) else str(attempt)
        if text.isascii() and text.isdigit() and len(text) <= DIGITS:
            self.registry.start()
            self._resolved.append((int(text), group))
            self.registry.report_soon()

    def tell_resolved(self, remote: Remote) -> None:
        """Send the reported results to the registry. Those that it does not receive are sent again later."""
        while self._resolved:
            batch = list(itertools.islice(self._resolved, MAX_RESOLVED_PER_REQUEST))
            for group in dict.fromkeys(group for _, group in batch):
                remote.resolved(self.name, [attempt for attempt, reporter in batch if reporter == group], group)
            for _ in batch:
                self._resolved.popleft()

    def outlets(self) -> list[Outlet]:
        with self._lock:
            return list(self._outlets.values())

    def begin_anew(self) -> None:
        """Reset the locks and counters in a forked process, because they belong to the parent process."""
        self._lock = threading.Lock()
        self._resolved.clear()  # the parent process reports these
        self.message_counts = MessageCounts(self.registry.report_soon)
        for outlet in self._outlets.values():
            outlet.reset_counts(self._clock)

    def wait_for_answer(self, seconds: float) -> bool:
        """Wait for the first response or failure of the registry, and return whether it came in time."""
        self.registry.start()
        return self.registry.wait_for(self._follower, self._follower.answered, seconds)

    def wait_for_settings(self, seconds: float) -> bool:
        """Wait for settings, and return whether there are any. If the token is refused, return at once."""
        self.registry.start()
        self.registry.wait_for(self._follower, self._follower.ready, seconds)
        return self._follower.held is not None

    @property
    def is_served(self) -> bool:
        """Whether the registry serves this integration to the token. Others are only reported as `unserved`."""
        return self._follower.last_answer_at is not None

    def report(self, *, is_last: bool = False) -> dict[str, Any]:
        """Return this integration's part of the report."""
        follower = self._follower
        current = follower.held
        settings = current.settings if current and current.settings.release else None
        contracts = current.settings.contracts if current else {}
        breakers, shares, own_urls = {}, {}, {}
        outlets = self._list_reported_outlets(contracts)
        for outlet in outlets:
            if outlet.name in contracts:
                breakers[outlet.name] = outlet.report_breaker(contracts[outlet.name])
                if own_url := outlet.own_url.report(contracts[outlet.name].endpoint):
                    own_urls[outlet.name] = own_url
                if contracts[outlet.name].has_shared_limits:
                    shares[outlet.name] = outlet.line.report_share(contracts[outlet.name]) | {"is_last": is_last}
        message_totals = self.message_counts.report()
        return {
            "release": settings.release if settings else None,
            "content_hash": settings.content_hash if settings else None,
            "applied_at": iso(follower.applied_at) if settings and follower.applied_at else None,
            "refused": follower.refusal and {"release": follower.refusal.release, "reason": follower.refusal.reason},
            "breakers": breakers,
            "counters": {
                outlet.name: outlet.report_counters(is_last=is_last) for outlet in outlets if not outlet.is_unserved
            },
            **({"own_urls": own_urls} if own_urls else {}),
            **({"shares": shares} if shares else {}),
            **({"messages": message_totals} if message_totals else {}),
        }

    def _list_reported_outlets(self, contracts: Container[str]) -> list[Outlet]:
        """The registry refuses a whole report for too many names, or for one that is too long."""
        outlets = [outlet for outlet in self.outlets() if 0 < len(outlet.name) <= MAX_CONTRACT_NAME_LENGTH]
        return sorted(outlets, key=lambda outlet: outlet.name not in contracts)[:MAX_REPORTED_CONTRACTS]

    def accept_shares(self, answers: object) -> None:
        """Use the shares that the registry returned for this integration's contracts."""
        for outlet in self.outlets():
            answer = answers.get(outlet.name) if isinstance(answers, dict) else None
            if isinstance(answer, dict):
                outlet.line.accept_share(answer)


def _build_endpoint_getter(outlet: Outlet, base_url: str | httpx.URL | None) -> Callable[[], str]:
    return outlet.endpoint if base_url is None else lambda: outlet.choose_base_url(base_url)


def iso(moment: datetime) -> str:
    return moment.isoformat(timespec="milliseconds")
