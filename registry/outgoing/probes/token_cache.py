"""Keeps the tokens of synthetic checks in memory, because some issuers limit how many a tenant gets in a month."""

import hashlib
import threading
import time
from dataclasses import dataclass, field
from functools import lru_cache

from registry.outgoing.probes.access import Access
from registry.outgoing.probes.tokens import TIMEOUT_S, Issuer, fetch_token

MAX_TOKENS = 10_000
MAX_MARGIN_S = 30
"""A token is replaced a little early, so that it doesn't expire on its way to the provider."""


@dataclass(slots=True)
class _Slot:
    token_and_expiry: tuple[str, float] = field(default=("", 0), repr=False)
    lock: threading.Lock = field(default_factory=threading.Lock)


_slots_lock = threading.Lock()


@lru_cache(maxsize=MAX_TOKENS)
def _get_slot(issuer: Issuer, scopes: frozenset[str], secret_hash: bytes) -> _Slot:
    return _Slot()


def obtain_token(issuer: Issuer, scopes: tuple[str, ...], access: Access, *, refused: str = "") -> tuple[str, bool]:
    """Return a token, and whether it was fetched just now. Raises like `fetch_token`."""
    with _slots_lock:
        slot = _get_slot(issuer, frozenset(scopes), hashlib.sha256(access.secret.encode()).digest())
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
