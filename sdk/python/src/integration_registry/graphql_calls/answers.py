"""Tells from the beginning of an answer with status 200 how the call has ended."""

import json
import re
import zlib
from collections.abc import Collection
from typing import Any

import httpx

from ..calls import GraphqlOutcome
from ..settings import Contract

MAX_ANSWER_BYTES = 1_048_576
_START_BYTES = 128
_ENDLESS_TYPE = re.compile("event-stream|multipart|ndjson|jsonl|json-seq", re.IGNORECASE)
_HAS_DATA_OR_IS_NO_JSON = re.compile(rb'[\s\[]*(?:\{\s*"data"\s*:\s*\{\s*"(?!__)\w+"\s*:\s*[^\sn]|[^\s\[{])')
# The client then sends the whole query. As a failure, this would end each trial of a half-open breaker.
_UNKNOWN_HASH = re.compile("persisted_?query_?not_?(?:found|supported)", re.IGNORECASE)
# What REST answers with 404 or 422.
_CALLERS_FAULT = re.compile("not.?found|bad.?user.?input|validation", re.IGNORECASE)
# What REST answers with 403 or 401.
_REFUSALS = ("FORBIDDEN", "UNAUTHENTICATED")


def should_read(contract: Contract | None, status: int, headers: Any) -> bool:
    if contract is None or contract.graphql_operations is None or status != 200:
        return False
    return not _ENDLESS_TYPE.search(headers.get("Content-Type", ""))


class Answer:
    """The bytes that have arrived, in their `Content-Encoding`."""

    def __init__(self, encoding: str = "", body: bytes = b"") -> None:
        self._encoding = encoding.lower()
        self.parts = [body] if body else []
        self._size = len(body)
        self._start = body[:1_024]

    def add(self, part: bytes) -> None:
        self.parts.append(part)
        self._size += len(part)
        self._start += part[: 1_024 - len(self._start)]

    @property
    def needs_more(self) -> bool:
        if self._size > MAX_ANSWER_BYTES:
            return False
        if self._encoding not in ("", "identity", "gzip"):
            return True
        return not _HAS_DATA_OR_IS_NO_JSON.match(self._decode(self._start, _START_BYTES))

    def judge(self, caller_error_codes: Collection[str]) -> GraphqlOutcome:
        """What can't be read is judged by its status."""
        if not self.needs_more:
            return GraphqlOutcome.SUCCESS
        body = self._decode(b"".join(self.parts), MAX_ANSWER_BYTES)
        try:
            answer = [] if _HAS_DATA_OR_IS_NO_JSON.match(body) else json.loads(body.decode(errors="replace"))
        except ValueError, RecursionError:
            return GraphqlOutcome.SUCCESS
        batch = answer if isinstance(answer, list) else [answer]
        return max((_judge_part(part, caller_error_codes) for part in batch), default=GraphqlOutcome.SUCCESS)

    def _decode(self, body: bytes, max_bytes: int) -> bytes:
        try:
            if self._encoding == "gzip":
                body = zlib.decompressobj(zlib.MAX_WBITS | 16).decompress(body, max_bytes)
            elif self._encoding:
                body = httpx.Response(200, headers={"Content-Encoding": self._encoding}, content=body).content
        except zlib.error, httpx.DecodingError:
            return b""
        return body[:max_bytes]


def _judge_part(answer: object, caller_error_codes: Collection[str]) -> GraphqlOutcome:
    if not isinstance(answer, dict):
        return GraphqlOutcome.SUCCESS
    fields, errors = answer.get("data"), answer.get("errors")
    if not isinstance(errors, list) or not errors or _has_data(fields):
        return GraphqlOutcome.SUCCESS
    codes = _list_codes(errors[0])
    if any(code in _REFUSALS for code in codes):
        return GraphqlOutcome.REFUSAL
    is_callers_fault = any(code in caller_error_codes or _CALLERS_FAULT.fullmatch(code) for code in codes)
    if is_callers_fault or (fields is None and _UNKNOWN_HASH.search(str(errors[0]))):
        return GraphqlOutcome.MISTAKE
    return GraphqlOutcome.FAILURE


def _has_data(fields: object) -> bool:
    if not isinstance(fields, dict):
        return fields is not None
    return any(fields[name] is not None for name in fields if name != "__typename")


def _list_codes(error: object) -> list[str]:
    """Only whole values count, because "getaddrinfo ENOTFOUND" tells of an outage."""
    if not isinstance(error, dict):
        return []
    extensions = error.get("extensions")
    candidates = [*error.values(), *(extensions.values() if isinstance(extensions, dict) else ())]
    return [str(code) for code in candidates if type(code) in (str, int)]
