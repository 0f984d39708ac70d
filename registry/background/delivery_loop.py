"""The loop that delivers e-mails and webhooks' events. Their tables are the queues."""

import logging
import time
from dataclasses import dataclass
from datetime import timedelta
from enum import Enum, auto
from typing import Protocol

from celery.exceptions import SoftTimeLimitExceeded
from django.db import transaction

from registry.background import back_off, queues
from registry.support.errors import locate_error

log = logging.getLogger(__name__)

MAX_RUN_S = 20
MAX_ERROR_LENGTH = 500


class Outcome(Enum):
    DELIVERED = auto()
    REFUSED = auto()
    """The destination will never accept this message."""
    FAILED = auto()
    """This message is tried again later. The others go on."""
    UNAVAILABLE = auto()
    """The destination accepts nothing now, so all its messages wait."""


@dataclass(frozen=True, slots=True)
class Attempt:
    outcome: Outcome
    error: str = ""
    status: int | None = None
    requested_delay: timedelta = timedelta()

    @property
    def storable_error(self) -> str:
        text = self.error.encode(errors="replace").decode()
        return text.replace("\x00", "")[:MAX_ERROR_LENGTH]


class Channel[Message](Protocol):
    """The messages for one destination."""

    task: str
    destination: str

    def lock_next(self) -> Message | None:
        """Return the message that has been due the longest, and that no other worker is sending."""

    def send(self, message: Message) -> Attempt: ...

    def record(self, message: Message, attempt: Attempt, duration_ms: int) -> None: ...


def deliver[Message](channel: Channel[Message]) -> int:
    """Send what is due, until the destination fails or the time is up. Return how many messages arrived."""
    deadline = time.monotonic() + MAX_RUN_S
    delivered_count = 0
    while attempt := _deliver_next(channel):
        if attempt.outcome is Outcome.UNAVAILABLE:
            delay_s = attempt.requested_delay.total_seconds()
            back_off.record_failure(channel.destination, attempt.storable_error, at_least_s=delay_s)
            break
        back_off.forget(channel.destination)
        if attempt.outcome is Outcome.DELIVERED:
            delivered_count += 1
        if time.monotonic() > deadline:
            queues.wake_worker(channel.task)
            break
    return delivered_count


@transaction.atomic
def _deliver_next[Message](channel: Channel[Message]) -> Attempt | None:
    message = channel.lock_next()
    if message is None or back_off.find_problem(channel.destination):
        return None
    started_at = time.monotonic()
    attempt = _send_safely(channel, message)
    if attempt.outcome is not Outcome.DELIVERED:
        log.warning("not delivered to %s: %s", channel.destination, attempt.storable_error)
    channel.record(message, attempt, round((time.monotonic() - started_at) * 1_000))
    return attempt


def _send_safely[Message](channel: Channel[Message], message: Message) -> Attempt:
    """Turn any error into an attempt. Otherwise its message would stay first in line for ever."""
    try:
        return channel.send(message)
    except SoftTimeLimitExceeded:
        return Attempt(Outcome.UNAVAILABLE, "The server's answer takes too long.")
    except Exception as error:
        # The error's text can quote a URL with a secret.
        error_type, location = locate_error(error)
        log.error("%s while delivering to %s, at %s", error_type, channel.destination, location)
        return Attempt(Outcome.FAILED, f"{error_type} while sending. See the worker's log.")
