"""Keeps the tokens of synthetic checks in memory, because some issuers limit how many a tenant gets in a month."""

import hashlib
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import lru_cache

from registry.design.synthetic_requests import SyntheticRequest
from registry.file_deliveries.folders import Files
from registry.monitoring.probes.access import Access, RefusedError
from registry.monitoring.probes.tokens import TIMEOUT_S, Issuer, fetch_token

MAX_TOKENS = 10_000
MAX_MARGIN_S = 30
"""A token is replaced a little early, so that it doesn't expire on its way to the provider."""
MAX_PAUSE_S = 3_600
"""The longest time that a URL which refuses new tokens waits for another."""


@dataclass(frozen=True, slots=True)
class _Refusal:
    """A URL refuses even new tokens, as it does for a missing scope."""

    since_s: float
    next_token_s: float


@dataclass(slots=True)
class _Slot:
    """The token of one issuer, set of scopes and secret."""

    token_and_expiry: tuple[str, float] = field(default=("", 0), repr=False)
    lock: threading.Lock = field(default_factory=threading.Lock)
    refusals_by_url: dict[str, _Refusal] = field(default_factory=dict)


_slots_lock = threading.Lock()


@lru_cache(maxsize=MAX_TOKENS)
def _get_slot(issuer: Issuer, scopes: frozenset[str], secret_hash: bytes) -> _Slot:
    """Return the same slot for the same arguments, which are only the key of the cache."""
    return _Slot()


def send_with_token(
    send: Callable[[Access], Files | None], request: SyntheticRequest, issuer: Issuer, access: Access
) -> Files | None:
    """Send the request. If a kept token is refused, try a new one, because an issuer can revoke tokens."""
    with _slots_lock:
        slot = _get_slot(issuer, frozenset(request.scopes), hashlib.sha256(access.secret.encode()).digest())
    token, is_new = _obtain_token(slot, issuer, request.scopes, access)
    while True:
        try:
            files = send(replace(access, secret="", token=token))
        except RefusedError:
            now_s = time.monotonic()
            refusal = slot.refusals_by_url.get(request.url, _Refusal(now_s, now_s))
            if is_new:
                # The pause grows with the refusal, so a short one ends soon after its cause.
                pause_s = min(now_s - refusal.since_s, MAX_PAUSE_S)
                slot.refusals_by_url[request.url] = _Refusal(refusal.since_s, now_s + pause_s)
            if is_new or now_s < refusal.next_token_s:
                raise
            token, _ = _obtain_token(slot, issuer, request.scopes, access, refused=token)
            is_new = True
        else:
            slot.refusals_by_url.pop(request.url, None)
            return files


def _obtain_token(
    slot: _Slot, issuer: Issuer, scopes: tuple[str, ...], access: Access, *, refused: str = ""
) -> tuple[str, bool]:
    """Return a token, and whether it was fetched just now. Raises like `fetch_token`."""
    # Checks that run together wait for one request, but don't queue up behind an issuer that hangs.
    has_lock = slot.lock.acquire(timeout=TIMEOUT_S)
    try:
        kept_token, expires_s = slot.token_and_expiry
        now_s = time.monotonic()
        if kept_token != refused and now_s < expires_s:
            return kept_token, False
        slot.token_and_expiry = "", 0
        token = fetch_token(issuer, scopes, access)
        margin_s = min(MAX_MARGIN_S, token.lifetime_s / 10)
        slot.token_and_expiry = token.text, now_s + token.lifetime_s - margin_s
        return token.text, True
    finally:
        if has_lock:
            slot.lock.release()
