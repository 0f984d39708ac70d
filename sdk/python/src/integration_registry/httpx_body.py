"""Follows a streamed body of httpx."""

from collections.abc import AsyncIterator, Iterator
from typing import Any

import anyio
import httpx

from .body_progress import BodyProgress
from .errors import OutOfTime
from .graphql_calls.answers import Answer
from .httpx_library import Library


class _Watch:
    def __init__(self, stream: Any, body: BodyProgress, own_timeout_s: float | None, library: Library) -> None:
        self._timeout_class = library.module.TimeoutException
        self._stream, self._body, self._own_timeout_s = stream, body, own_timeout_s

    def __enter__(self) -> None:
        self._body.note_read(is_waiting=True)

    def __exit__(self, _: object, error: BaseException | None, traceback: object) -> None:
        if isinstance(error, Exception):
            own_timeout_s = None if isinstance(error, OutOfTime) else self._own_timeout_s
            self._body.fail(has_timed_out=isinstance(error, self._timeout_class), own_timeout_s=own_timeout_s)
        elif isinstance(error, GeneratorExit):
            self._body.end()
        else:
            self._body.close()


class WatchedStream(_Watch, httpx.SyncByteStream):
    def __iter__(self) -> Iterator[bytes]:
        with self:
            for part in self._stream:
                self._body.note_read()
                yield part
                self._body.note_read(is_waiting=True)

    def close(self) -> None:
        self._body.close()
        self._stream.close()


class AsyncWatchedStream(_Watch, httpx.AsyncByteStream):
    async def __aiter__(self) -> AsyncIterator[bytes]:
        with self:
            async for part in self._stream:
                self._body.note_read()
                yield part
                self._body.note_read(is_waiting=True)

    async def aclose(self) -> None:
        self._body.close()
        await self._stream.aclose()


class ReadAhead(httpx.SyncByteStream):
    """A body whose beginning the SDK reads before the caller does."""

    def __init__(self, stream: Any, answer: Answer) -> None:
        self._stream, self._rest, self._answer = stream, iter(stream), answer

    def fill_answer(self) -> None:
        try:
            while self._answer.needs_more and (part := next(self._rest, None)) is not None:
                self._answer.add(part)
        except BaseException:
            self.close()
            raise

    def __iter__(self) -> Iterator[bytes]:
        yield from self._answer.parts
        yield from self._rest

    def close(self) -> None:
        self._stream.close()


class AsyncReadAhead(httpx.AsyncByteStream):
    def __init__(self, stream: Any, answer: Answer) -> None:
        self._stream, self._rest, self._answer = stream, aiter(stream), answer

    async def fill_answer(self) -> None:
        try:
            while self._answer.needs_more and (part := await anext(self._rest, None)) is not None:
                self._answer.add(part)
        except BaseException:
            with anyio.CancelScope(shield=True):
                await self.aclose()
            raise

    async def __aiter__(self) -> AsyncIterator[bytes]:
        for part in self._answer.parts:
            yield part
        async for part in self._rest:
            yield part

    async def aclose(self) -> None:
        await self._stream.aclose()
