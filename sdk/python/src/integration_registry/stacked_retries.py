"""Notices a library above the SDK that repeats calls itself, which multiplies the attempts."""

import logging
import time
from collections import deque
from collections.abc import Mapping

from .calls import Answered, Failed
from .line import Line
from .settings import Contract

REMEMBERED_CALLS, REMEMBERED_S = 64, 10

log = logging.getLogger("integration_registry")


class RetryDetector:
    """Watches the requests of one client."""

    def __init__(self) -> None:
        self._failed_calls: deque[tuple[str, float]] = deque(maxlen=REMEMBERED_CALLS)

    def inspect(
        self, method: str, url: object, headers: Mapping[str, str], contract: Contract, line: Line
    ) -> str | None:
        """Warn if the request is a retry. Return what its own retry would have in common with it, if anything."""
        if line.has_warned_of_retries:
            return None
        names = {name.lower() for name in headers}
        if "x-stainless-retry-count" in names and headers["x-stainless-retry-count"] != "0":
            warn_of_retries(line, "a request has the header x-stainless-retry-count")
        key_name = (contract.idempotency_header or "idempotency-key").lower()
        key = headers[key_name] if key_name in names else ""
        # Stripe's libraries don't number their attempts, and send no key with a GET.
        if not key and "x-stripe-client-user-agent" not in names:
            return None
        fingerprint, now = f"{method} {url} {key}", time.monotonic()
        if any(other == fingerprint and now - at < REMEMBERED_S for other, at in list(self._failed_calls)):
            warn_of_retries(line, "a request that had failed came again")
        return fingerprint

    def remember(self, fingerprint: str | None, result: Answered | Failed) -> None:
        if fingerprint and (isinstance(result, Failed) or result.status == 429 or result.status >= 500):
            self._failed_calls.append((fingerprint, time.monotonic()))


def warn_of_retries(line: Line, sign: str) -> None:
    """Warn once for each contract."""
    if not line.has_warned_of_retries:
        line.has_warned_of_retries = True
        advice = "This multiplies the attempts that the settings allow: switch its retries off"
        log.warning("%s: the client retries by itself (%s). %s", line.name, sign, advice)
