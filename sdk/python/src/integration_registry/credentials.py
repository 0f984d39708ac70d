"""Credentials for the provider, which are refreshed after a 401 response."""

import inspect
import re
import threading
from collections.abc import Awaitable, Callable
from typing import Protocol
from weakref import WeakValueDictionary

import anyio
import anyio.to_thread
import httpx

from . import forks
from .token_pause import TokenPause

Fetch = Callable[[], str | Awaitable[str]]
_FORBIDDEN_IN_HEADERS = re.compile(r"[\0\n\v\f\r]")


class Credentials(Protocol):
    """Adds credentials to a request, and gets new ones after they were refused."""

    def apply(self, request: httpx.Request) -> None: ...
    def refresh(self, refused: httpx.Request) -> bool: ...
    async def apply_async(self, request: httpx.Request) -> None: ...
    async def refresh_async(self, refused: httpx.Request) -> bool: ...


class BearerToken(forks.ForkAware):
    """Sends `Authorization: Bearer …` with the token from `fetch`. If many calls are refused at once, one new token is
    fetched. After three failures in a row, `fetch` is called at most once a second, and other calls get its last error.
    """

    def __init__(self, fetch: Fetch, *, header: str = "Authorization", scheme: str = "Bearer") -> None:
        self._fetch, self._header, self._scheme = fetch, header, scheme
        self._value: str | None = None
        self.begin_anew()
        forks.watch(self)

    def begin_anew(self) -> None:
        self._lock = threading.Lock()
        self._pause = TokenPause()
        # An asynchronous lock works in one event loop only, so each thread has one while its tasks wait for a token.
        self._task_locks: WeakValueDictionary[int, anyio.Lock] = WeakValueDictionary()

    def apply(self, request: httpx.Request) -> None:
        with self._lock:
            self._value = self._value or self._fetch_header()
        request.headers[self._header] = self._value

    def refresh(self, refused: httpx.Request) -> bool:
        with self._lock:
            if self._value == refused.headers.get(self._header):
                self._value = self._fetch_header()
        return True

    async def apply_async(self, request: httpx.Request) -> None:
        if self._value is None:
            await self._renew(None)
        request.headers[self._header] = self._value or ""

    async def refresh_async(self, refused: httpx.Request) -> bool:
        await self._renew(refused.headers.get(self._header))
        return True

    async def _renew(self, rejected_value: str | None) -> None:
        if not inspect.iscoroutinefunction(self._fetch):
            return await anyio.to_thread.run_sync(self._renew_blocking, rejected_value, abandon_on_cancel=True)
        lock = self._task_locks.setdefault(threading.get_ident(), anyio.Lock())
        async with lock:
            if self._value == rejected_value:
                with self._pause.watch_request():
                    self._value = self._format_header(await self._fetch())
        return None

    def _renew_blocking(self, rejected_value: str | None) -> None:
        with self._lock:
            if self._value == rejected_value:
                self._value = self._fetch_header()

    def _fetch_header(self) -> str:
        with self._pause.watch_request():
            token = self._fetch()
            if not isinstance(token, str):
                raise TypeError("an asynchronous fetch works with the asynchronous client only")
            return self._format_header(token)

    def _format_header(self, token: str) -> str:
        text = f"{self._scheme} {token.strip()}".strip()
        if not text.isascii() or _FORBIDDEN_IN_HEADERS.search(text):
            # The error that httpx would raise contains the token.
            raise ValueError("the token holds a character that no header can carry")
        return text
