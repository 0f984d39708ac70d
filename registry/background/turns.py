"""Lets one task at a time do a piece of work, so that a server that hangs occupies one process and no more.

This only saves processes. The work itself must be safe to do twice at once, because Valkey can lose a lock.
"""

import functools
import threading
from collections.abc import Callable
from contextlib import suppress

import redis
from django.conf import settings
from redis.lock import Lock

LOCK_S = 15
"""How long the lock of a killed worker lasts. A living worker renews it."""


def run_alone(name: str, work: Callable[[], object]) -> bool:
    """Do the work, unless another task is doing it. Return whether it was requested again in the meantime."""
    client = _get_client(settings.REDIS_URL)
    request_key = f"registry:requested:{name}"
    lock = client.lock(f"registry:running:{name}", timeout=LOCK_S, blocking=False, thread_local=False)
    # Before asking for the lock, because its holder looks for requests after releasing it.
    client.set(request_key, 1, ex=600)
    if not lock.acquire():
        return False
    has_ended = threading.Event()
    renewer = threading.Thread(target=_renew, args=(lock, has_ended), daemon=True)
    renewer.start()
    try:
        client.delete(request_key)
        work()
    finally:
        has_ended.set()
        renewer.join()
        with suppress(redis.RedisError):
            lock.release()
    return bool(client.exists(request_key))


def _renew(lock: Lock, has_ended: threading.Event) -> None:
    while not has_ended.wait(LOCK_S / 3):
        with suppress(redis.RedisError):
            lock.reacquire()


@functools.cache
def _get_client(url: str) -> redis.Redis:
    return redis.Redis.from_url(url, socket_timeout=2, socket_connect_timeout=2)
