"""Receives hints about new releases from Valkey. A missed hint only causes a short delay, because the database is
polled too.
"""

import itertools
import logging
import threading
from collections.abc import Callable

import redis

log = logging.getLogger(__name__)

CHANNEL = "registry:releases"
"""The channel for hints about new releases: {"environment", "integration", "number"}."""
RETRY_AFTER_S = 1.0


class HintListener(threading.Thread):
    """Calls `wake` for each published hint, as long as the process runs."""

    def __init__(self, url: str, wake: Callable[[], None]) -> None:
        super().__init__(name="hints", daemon=True)
        self.url = url
        self.wake = wake
        self.stop_event = threading.Event()

    def run(self) -> None:
        should_log = True
        while not self.stop_event.is_set():
            try:
                self._listen()
            except (redis.RedisError, OSError) as error:
                if should_log:
                    log.warning("no hints of releases: %s. They are found by asking.", type(error).__name__)
                should_log = False
                self.stop_event.wait(RETRY_AFTER_S)
            else:
                should_log = True

    def _listen(self) -> None:
        with redis.Redis.from_url(self.url, socket_connect_timeout=2, socket_timeout=20) as client:
            pubsub = client.pubsub(ignore_subscribe_messages=True)
            pubsub.subscribe(CHANNEL)
            self.wake()
            for quiet_s in itertools.count(1):
                if self.stop_event.is_set():
                    return
                if pubsub.get_message(timeout=1):
                    self.wake()
                elif quiet_s % 15 == 0:
                    # A half-open connection is silent too, so send a ping.
                    pubsub.ping()

    def stop(self) -> None:
        self.stop_event.set()
