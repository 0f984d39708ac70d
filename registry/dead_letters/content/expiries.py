"""Tells an expiry that sent a message to its dead-letter queue from a wait before a retry.

RabbitMQ records both alike. A consumer may let a message expire in refunds.wait, fail on it again in refunds, and
publish it to refunds.parked. Its headers then only say "expired in refunds.wait", which is neither cause nor origin.
"""

from dataclasses import replace

from registry.dead_letters.failure_headers import Failure
from registry.models import DeadLetterSource
from registry.models.dead_letters.letters import EXPIRED


def is_confirmed(source: DeadLetterSource, queue: str) -> bool:
    """Whether the design or the broker says that this queue's dead letters go to the source."""
    return queue == source.topic or queue in source.expiring_queues


def is_reason_guessed(source: DeadLetterSource, failure: Failure) -> bool:
    return failure.reason == EXPIRED and _has_unconfirmed_expiry(source, failure)


def is_origin_guessed(source: DeadLetterSource, failure: Failure) -> bool:
    return failure.origin == failure.expired_in and _has_unconfirmed_expiry(source, failure)


def drop_guesses(source: DeadLetterSource, failure: Failure) -> Failure:
    """Return the failure as pages show it."""
    if not _has_unconfirmed_expiry(source, failure):
        return failure
    reason = "" if is_reason_guessed(source, failure) else failure.reason
    origin = "" if is_origin_guessed(source, failure) else failure.origin
    return replace(failure, reason=reason, origin=origin, route="")


def _has_unconfirmed_expiry(source: DeadLetterSource, failure: Failure) -> bool:
    return bool(failure.expired_in) and not is_confirmed(source, failure.expired_in)
