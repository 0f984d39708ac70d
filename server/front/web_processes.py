"""The web processes behind the front. Each has its own socket next to WEB_SOCKET while it accepts requests."""

import contextlib
import hashlib
import itertools
import os
import socket
import time
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import httpcore

STARTS_WITHIN_S = 600.0
"""The minimum age, in seconds, of an unresponsive socket from another host before it is considered dead."""


class Web:
    """One web process, and the number of its active responses."""

    def __init__(self, path: Path) -> None:
        # Web processes close connections after 30 idle seconds. The pool drops them earlier, so that it never uses a
        # closing one.
        self.pool = httpcore.AsyncConnectionPool(uds=str(path), max_connections=200, keepalive_expiry=15)
        self.under_way = 0
        self.is_leaving = False

    @contextlib.asynccontextmanager
    async def stream(self, *request: Any, **more: Any) -> AsyncIterator[httpcore.Response]:
        self.under_way += 1
        try:
            async with self.pool.stream(*request, **more) as answer:
                yield answer
        finally:
            self.under_way -= 1
            if self.is_leaving:
                await self.leave()

    async def leave(self) -> None:
        """Stop sending requests, and close the connections after the active responses."""
        self.is_leaving = True
        if not self.under_way:
            await self.pool.aclose()


class Webs:
    """The web processes that accept requests. A stopping process first removes its socket, and then finishes its
    requests.
    """

    def __init__(self, base: Path) -> None:
        self.base = base
        self.known: dict[Path, Web] = {}
        self.turn = itertools.count()

    async def in_turn(self) -> list[Web]:
        """Return all web processes, starting with a different one for each request."""
        found = sockets(self.base)
        # Other requests use the list during every `await`, so it is changed before the first one.
        gone = [self.known.pop(each) for each in self.known.keys() - set(found)]
        for new in set(found) - self.known.keys():
            self.known[new] = Web(new)
        webs = [self.known[each] for each in found]
        for web in gone:
            await web.leave()
        first = next(self.turn) % len(webs) if webs else 0
        return webs[first:] + webs[:first]

    async def aclose(self) -> None:
        for web in list(self.known.values()):
            await web.pool.aclose()


def sockets(base: Path) -> list[Path]:
    """Return the sockets of the web processes that accept requests."""
    return sorted(base.parent.glob(f"{base.stem}*{base.suffix}"))


def own_socket(base: Path, process: int) -> Path:
    """Return the socket of one process. The name includes the host, because containers with a shared folder reuse
    process ids.
    """
    return base.with_name(f"{base.stem}-{_host()}-{process}{base.suffix}")


def of_this_host(base: Path) -> list[Path]:
    return sorted(base.parent.glob(f"{base.stem}-{_host()}-*{base.suffix}"))


def remove_dead(base: Path) -> None:
    """Remove the sockets of killed processes. A starting process has a socket before it responds on it."""
    ours = of_this_host(base)
    for each in sockets(base):
        if _is_gone(each) if each in ours else _is_silent(each):
            each.unlink(missing_ok=True)


def _is_gone(path: Path) -> bool:
    """Whether the process in the socket's name has ended, or had the same id as this process."""
    process = int(path.stem.rpartition("-")[2])
    try:
        os.kill(process, 0)
    except ProcessLookupError:
        return True
    except PermissionError:
        return False
    return process == os.getpid()


def _is_silent(path: Path) -> bool:
    try:
        return time.time() - path.stat().st_mtime > STARTS_WITHIN_S and not _answers(path)
    except FileNotFoundError:
        return False


def _answers(path: Path) -> bool:
    with socket.socket(socket.AF_UNIX) as trial:
        try:
            trial.connect(str(path))
        except (ConnectionRefusedError, FileNotFoundError):
            return False
    return True


def _host() -> str:
    return hashlib.sha256(socket.gethostname().encode()).hexdigest()[:8]
