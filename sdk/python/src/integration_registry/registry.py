"""The entry point of the SDK: a registry, and the threads that keep its settings up to date."""

import logging
import os
import secrets
import socket
import threading
import time
from collections.abc import Callable, Iterable, Mapping
from contextlib import ExitStack
from datetime import UTC, datetime
from pathlib import Path
from random import Random, SystemRandom
from typing import Any, Self

import httpx

from . import exits, forks, hosts
from .acceptance import Held
from .cadence import Backoff, Reconnection
from .certificates import Cert, Verify
from .claims import TABLE
from .consumers.consumer import Consumer, GroupTopics
from .consumers.subscriptions import Subscription
from .errors import NoSettings
from .follower import Follower, Keys, Replaced
from .integration import MAX_CONTRACT_NAME_LENGTH, MAX_REPORTED_CONTRACTS, Outlet
from .integration import Integration as BaseIntegration
from .listeners import Listeners
from .modes import choose_mode
from .remote import Away, CaughtUp, Remote, Unauthorized, connecting
from .routes import Proxied
from .settings import parse_defaults
from .store import Store, read_stored
from .tokens import FileState, Token, TokenSource
from .unusable_options import SWITCHED_OFF, NoNetwork, check_access
from .version import SDK

__all__ = ["Integration", "NoSettings", "Outlet", "Registry"]

log = logging.getLogger("integration_registry")
REPORT_S = 30.0
# The seconds to wait before a report, so that several changes are reported together.
GATHER_S = 0.05
AWAY_S = 0.25
"""How often, in seconds, a due report checks whether the registry has answered again."""
CATCH_UP_S = 1.0
"""How long the first calls of a forked process wait for the registry, before they use the parent's settings."""
MAX_NAME_LENGTH = 200
STREAM_WELL_S = 20.0
TOKEN_LOOK_S = 10.0
"""How often, in seconds, to check the token's file for a new token after the old one was refused."""


class Integration(BaseIntegration):
    """One integration with its current settings. Programs reach their whole `Registry` through it."""

    registry: Registry

    def consumer(
        self, group: str, topics: Iterable[str | Subscription], *, table: str = TABLE, is_new_group: bool = False
    ) -> Consumer:
        """Return what handles this group's messages. Name all topics that the group reads, also in other processes.

        With `is_new_group`, a new group on Kafka or Redis also starts if the table only has IDs of other groups.
        """
        group_topics = self.registry._group_topics.setdefault((group, table), set())
        return Consumer(self, group, topics, table, group_topics, is_new_group=is_new_group)


class Registry(forks.ForkAware):
    """A connection to a registry, with the token of one system in one environment.

    Three daemon threads request settings, receive hints about changes, and send reports. They start with the first
    integration, stop with `close` or at exit, and restart in a forked process.
    """

    def __init__(
        self,
        url: str | None = None,
        token: TokenSource | None = None,
        *,
        mode: str | None = None,
        cache_dir: str | Path | None = None,
        bootstrap_dir: str | Path | None = None,
        defaults: Mapping[str, Mapping[str, Any]] | None = None,
        public_keys: Mapping[str, str] | None = None,
        instance: str | None = None,
        report: bool = True,
        proxy: Proxied | None = None,
        verify: Verify = True,
        cert: Cert | None = None,
        trust_env: bool = False,
        clock: Callable[[], float] = time.monotonic,
        random: Random | None = None,
        transport: httpx.BaseTransport | None = None,
    ) -> None:
        self.mode = choose_mode(mode)
        self._instance_option = instance
        self.instance = instance[:MAX_NAME_LENGTH] if instance else _name_process(socket.gethostname())
        self.started_at = datetime.now(UTC)
        self._defaults = {name: parse_defaults(name, document) for name, document in (defaults or {}).items()}
        connect: Callable[[], httpx.BaseTransport] = NoNetwork
        if self.mode == "off":
            access = SWITCHED_OFF
            bootstrap_dir = None
        else:
            access = check_access(url, token, has_transport=transport is not None)
            connect = connecting(access.url, transport, proxy=proxy, verify=verify, cert=cert, trust_env=trust_env)
        self._bootstrap = Store(Path(bootstrap_dir)) if bootstrap_dir is not None else None
        # Only a token says which environment's file is this service's.
        self._store = Store(Path(cache_dir)) if cache_dir is not None and access.has_token else None
        self._access_problem = access.problem
        self._remote = Remote(access.url, Token(access.token), SDK, NoNetwork if access.problem else connect)
        self._keys = Keys(public_keys, self._remote)
        self._clock, self._random = clock, random or SystemRandom()  # differs between forked processes
        self._reports = report
        self._integrations: dict[str, Integration] = {}
        self._followers: dict[str, Follower] = {}
        self._group_topics: dict[tuple[str, str], GroupTopics] = {}
        self._stop = threading.Event()
        self._waits_to_catch_up = False
        self._reset_threads()
        if self._store:
            self._store.sweep()
        forks.watch(self)

    def _reset_threads(self) -> None:
        self._threads: list[threading.Thread] = []
        self._lock = threading.Lock()
        self._first_turn_done = threading.Event()
        self._catch_up_ends_at = 0.0
        self.caught_up_process_id = 0
        """The process that needs no further `catch_up`. Each call compares it with its own."""
        self._wake, self._report_due, self._stream_wake = threading.Event(), threading.Event(), threading.Event()
        self._reconnection = Reconnection(self._random)
        self._refused_stream_token: FileState | None = None
        self._unserved_outlets: list[Outlet] = []
        self._has_warned_of_unserved = False

    def integration(self, name: str, *, wait_s: float = 2.0) -> Integration:
        """Return an integration after the registry's first response or failure, or after `wait_s` seconds.

        Without a response, it has the settings of a file or a default, if there are any.
        """
        integration = self._get_or_create(name)
        self.start()
        self._wake.set()
        integration.wait_for_answer(wait_s)
        return integration

    def integrations(self) -> list[Integration]:
        forks.reset_if_forked()
        with self._lock:
            return list(self._integrations.values())

    def start(self) -> None:
        """Start the threads, unless they are running."""
        forks.reset_if_forked()
        if self._threads or self._stop.is_set() or self._access_problem or hosts.is_loading_in_uwsgi_master():
            return
        with self._lock:
            if not self._threads and self._integrations:
                # A forked worker may have been idle for days, and the registry only trusts the totals of recent starts.
                self.started_at = datetime.now(UTC)
                self._catch_up_ends_at = time.monotonic() + CATCH_UP_S
                work = [self._follow, self._listen, *([self._report] if self._reports else [])]
                self._threads = [
                    threading.Thread(target=target, name=f"registry{target.__name__}", daemon=True) for target in work
                ]
                for thread in self._threads:
                    thread.start()
                if self._reports:
                    exits.watch(self._threads[-1], self._stop_threads)

    def catch_up(self) -> None:
        """In a forked process, start the threads and wait briefly for them. It may have been idle for days."""
        self.start()
        if self._waits_to_catch_up and self._threads:
            self._first_turn_done.wait(max(0.0, self._catch_up_ends_at - time.monotonic()))
        if not hosts.is_loading_in_uwsgi_master():
            self.caught_up_process_id = os.getpid()

    def close(self) -> None:
        """Send a last report within two seconds, and stop updating the settings. Clients keep the current ones."""
        self.close_within(exits.LAST_REPORT_S + 1)

    def close_within(self, wait_s: float) -> None:
        """Like `close`, but wait at most this long for the report and for the threads."""
        forks.reset_if_forked()
        ends_at = time.monotonic() + wait_s
        self._stop_threads()
        if self._reports and self._threads:
            self._threads[-1].join(timeout=min(wait_s, exits.LAST_REPORT_S))
            exits.forget(self._threads[-1])
        self._remote.close()
        ends_at = min(ends_at, time.monotonic() + 1)
        for thread in self._threads:
            thread.join(timeout=max(0.0, ends_at - time.monotonic()))

    def _stop_threads(self) -> None:
        self._stop.set()
        for event in (self._wake, self._report_due, self._stream_wake):
            event.set()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def report_soon(self) -> None:
        """Send a report soon, because something changed."""
        self._report_due.set()

    def report_document(self) -> dict[str, Any]:
        """Return the report about this process."""
        integrations = [integration for integration in self.integrations() if integration.is_served]
        unserved = self._report_unserved()
        return {
            "instance": self.instance,
            "sdk": SDK,
            "started_at": self.started_at.isoformat(),
            "integrations": {
                integration.name: integration.report(is_last=self._stop.is_set()) for integration in integrations
            },
            **({"unserved": unserved} if unserved else {}),
        }

    def _list_unserved_outlets(self) -> list[Outlet]:
        outlets = [outlet for integration in self.integrations() for outlet in integration.outlets()]
        return [outlet for outlet in outlets if outlet.has_unserved_calls]

    def _report_unserved(self) -> dict[str, dict[str, Any]]:
        unserved: dict[str, dict[str, Any]] = {}
        for outlet in filter(self._admit_unserved, self._list_unserved_outlets()):
            unserved.setdefault(outlet.integration.name, {})[outlet.name] = outlet.report_counters(
                is_last=self._stop.is_set(),
                unserved=True,
            )
        return unserved

    def _admit_unserved(self, outlet: Outlet) -> bool:
        """Return whether reports have room for these names. Those that were reported once keep their place."""
        if outlet in self._unserved_outlets:
            return True
        name = outlet.integration.name
        is_short = max(len(name), len(outlet.name)) <= MAX_CONTRACT_NAME_LENGTH
        if name and is_short and len(self._unserved_outlets) < MAX_REPORTED_CONTRACTS:
            self._unserved_outlets.append(outlet)
            return True
        if not self._has_warned_of_unserved:
            self._has_warned_of_unserved = True
            log.warning("some calls without settings are not reported: their names are too many, too long or empty")
        return False

    def turn(self) -> float:
        """Send all requests that are due, and return the seconds until the next one. Called in a loop."""
        followers = self._list_followers()
        if self._refused_stream_token and self._remote.token.has_changed_since(self._refused_stream_token):
            self._refused_stream_token = None
            self._reconnection.now()
        with ExitStack() as watches:
            for follower in followers:
                watches.enter_context(follower.watch_override(self._clock))
            # A request that hangs must not postpone what is due for an earlier integration.
            due_at = min((follower.turn(self._clock) + self._clock() for follower in followers), default=None)
        wait_s = 1.0 if due_at is None else max(0.0, due_at - self._clock())
        if self._is_away():
            self._reconnection.record_outage(self._clock())
        else:
            self._reconnection.record_recovery(self._clock())
        self._stream_wake.set()
        return wait_s

    def begin_anew(self) -> None:
        """Reset threads and locks in a forked process, because they belong to the parent. A closed registry stays
        closed.
        """
        was_closed, self._stop = self._stop.is_set(), threading.Event()
        if was_closed:
            self._stop.set()
        self._reset_threads()
        is_unreachable = any(
            follower.is_unreachable(self._clock(), CATCH_UP_S) for follower in self._followers.values()
        )
        uses_settings = any(follower.held for follower in self._followers.values())
        self._waits_to_catch_up = uses_settings and not is_unreachable
        self.instance = _name_process(self._instance_option or socket.gethostname())
        for follower in self._followers.values():
            follower.begin_anew(self.instance)
        for integration in self._integrations.values():
            integration.begin_anew()

    def go_on(self) -> None:
        """Restart the threads if there are listeners, because listeners do not access the settings themselves."""
        if any(integration.listeners for integration in self._integrations.values()):
            self.start()

    def wait_for(self, follower: Follower, event: threading.Event, wait_s: float) -> bool:
        """Wait for an event of a follower. In uWSGI's master, a thread runs only for that long."""
        if self._threads or not hosts.is_loading_in_uwsgi_master():
            return event.wait(wait_s)
        ends_at = time.monotonic() + wait_s

        def load() -> None:
            while not event.is_set() and not self._stop.is_set() and time.monotonic() < ends_at:
                pause_s = follower.turn(self._clock)
                event.wait(min(pause_s, ends_at - time.monotonic()))

        loader = threading.Thread(target=load, name="registry_load", daemon=True)
        loader.start()
        loader.join(wait_s)
        return event.is_set()

    def _get_or_create(self, name: str) -> Integration:
        forks.reset_if_forked()
        with self._lock:
            if name not in self._integrations:
                listeners = self._listeners(name)
                follower = self._create_follower(name, listeners.notify)
                self._integrations[name] = Integration(self, follower, listeners, self._clock)
                self._followers[name] = follower
            return self._integrations[name]

    def _listeners(self, name: str) -> Listeners:
        return Listeners(name)

    def _list_followers(self) -> list[Follower]:
        with self._lock:
            return list(self._followers.values())

    def _is_away(self) -> bool:
        """Whether the registry does not respond to any request."""
        followers = self._list_followers()
        return bool(followers) and all(follower.is_away for follower in followers)

    def _create_follower(self, name: str, replaced: Replaced) -> Follower:
        default = self._defaults.get(name)
        follower = Follower(
            name,
            remote=self._remote,
            keys=self._keys,
            store=self._store,
            held=Held(default, None, "defaults") if default else None,
            random=self._random,
            changed=self.report_soon,
            replaced=replaced,
            instance=self.instance,
        )
        if self._access_problem:
            follower.give_up(self._access_problem)
        if self._bootstrap and (stored := read_stored(self._bootstrap.path(name))):
            follower.load_stored(stored, "bootstrap", self._clock())
        follower.load_cache(self._clock())
        return follower

    def _follow(self) -> None:
        while not self._stop.is_set():
            try:
                wait_s = self.turn()
            except Exception:
                # No response may end the thread that updates the settings.
                log.exception("an answer of the registry could not be handled")
                wait_s = 5.0
            self._first_turn_done.set()
            if any(follower.is_refused for follower in self._list_followers()):
                wait_s = min(wait_s, TOKEN_LOOK_S)
            self._wake.wait(wait_s)
            self._wake.clear()

    def _listen(self) -> None:
        """Receive hints, so that changes arrive immediately, and not only with the next regular request."""
        while not self._stop.is_set():
            self._stream_wake.clear()
            wait_s = self._reconnection.due_at - self._clock()
            if wait_s > 0:
                self._stream_wake.wait(min(wait_s, threading.TIMEOUT_MAX))
            else:
                self._read_stream()

    def _read_stream(self) -> None:
        """Receive hints over one connection until it ends."""
        started, retry_after_s = self._clock(), None
        token_file_state = self._remote.token.read_file_state()
        try:
            for message in self._remote.hints(self._handle_connected):
                if isinstance(message, CaughtUp):
                    self._confirm()
                else:
                    self._hint(message.integration, message.etag)
        except Unauthorized:
            self._reconnection.record_unauthorized(self._clock())
            self._refused_stream_token = token_file_state
            return
        except Away as error:
            retry_after_s = error.retry_after_s
        except Exception:
            if not self._stop.is_set():
                log.exception("the stream of hints could not be read")
        now = self._clock()
        until = self._reconnection.broke(
            now,
            was_healthy=now - started >= STREAM_WELL_S,
            retry_after_s=retry_after_s,
            reconnect_after_s=self._remote.reconnect_after_s,
        )
        self._postpone_polls(until)

    def _postpone_polls(self, until: float) -> None:
        """Postpone regular requests until the next stream is open, since it will report any changes."""
        for follower in self._list_followers():
            follower.postpone(until)

    def _handle_connected(self, is_resumed: bool) -> None:
        """Request all settings, unless the stream continues the last one and so reports missed changes itself."""
        if not is_resumed:
            for follower in self._list_followers():
                follower.hint("", self._clock(), self._reconnection.spread_s)
            self._wake.set()
        self._reconnection.connected()

    def _confirm(self) -> None:
        """Mark all settings as up to date, after the stream has reported every change."""
        for follower in self._list_followers():
            follower.confirm(self._clock())

    def _hint(self, integration: str, etag: str) -> None:
        with self._lock:
            follower = self._followers.get(integration)
        if follower:
            follower.hint(etag, self._clock())
            self._wake.set()

    def _report(self) -> None:
        every_s, backoff = REPORT_S, Backoff(self._random)
        while not self._stop.is_set():
            self._report_due.wait(every_s * self._random.uniform(0.8, 1))
            if self._stop.wait(GATHER_S):
                break
            if self._is_away() or not self._can_report():
                self._stop.wait(AWAY_S)
                continue
            self._report_due.clear()
            retry_after_s = None
            try:
                every_s = self._send_report()
                backoff.record_success()
                continue
            except Away as error:
                retry_after_s = error.retry_after_s
                log.info("the report was not taken: %s", error)
            except Unauthorized as error:
                log.info("the report was not taken: %s", error)
            except Exception:
                log.exception("the report could not be made")
            self._report_due.set()  # repeat what the registry did not receive
            self._stop.wait(backoff.record_failure(retry_after_s))
        self._send_last_report()

    def _can_report(self) -> bool:
        """A process to which nothing is served reports too, once the registry has answered and accepts its token."""
        return any(integration.is_served for integration in self.integrations()) or any(
            follower.answered.is_set() and not follower.is_away and not follower.is_refused
            for follower in self._list_followers()
        )

    def _send_report(self) -> float:
        """Return the seconds until the next report."""
        has_ended = self._stop.is_set() and not exits.has_crashed()
        every_s = self._remote.report(self.report_document(), has_ended=has_ended)
        for integration in self.integrations():
            integration.accept_shares(self._remote.shares.get(integration.name))
            integration.tell_resolved(self._remote)
        return every_s

    def _send_last_report(self) -> None:
        if not self._can_report():
            return
        try:
            self._send_report()
        except Exception as error:
            log.warning("the last report was not taken, so the latest calls are not counted: %s", error)


def _name_process(prefix: str) -> str:
    """Return a name that no other process has. Rollouts choose instances by name."""
    suffix = f"-{os.getpid()}-{secrets.token_hex(3)}"
    return prefix[: MAX_NAME_LENGTH - len(suffix)] + suffix
