"""Errors of a response's body that have two types, because programs catch either one."""

from collections.abc import Iterator
from typing import Any

import requests
import urllib3
from requests.exceptions import ChunkedEncodingError
from urllib3.exceptions import ProtocolError, ReadTimeoutError


class AttemptTimeout(requests.ReadTimeout, requests.ConnectionError):
    """The time was over while a body was on its way. `requests` calls that a ConnectionError."""


class BrokenBody(ChunkedEncodingError, requests.ConnectionError):
    """The connection broke while a body was on its way."""


class RawTimeout(ReadTimeoutError, AttemptTimeout):
    """AttemptTimeout for `response.raw`."""


class BrokenRawBody(ProtocolError, BrokenBody):
    """BrokenBody for `response.raw`."""


def widen_stream_errors(response: requests.Response) -> None:
    """Make a streamed response raise these errors. The classes of a mock or of another adapter are left alone."""
    if type(response) is requests.Response and type(response.raw) is urllib3.HTTPResponse:
        response.__class__ = _StreamedResponse
        response.raw.__class__ = _RawResponse


class _StreamedResponse(requests.Response):
    def iter_content(self, *arguments: Any, **options: Any) -> Iterator[Any]:
        return _convert_errors(super().iter_content(*arguments, **options))


def _convert_errors(parts: Iterator[Any]) -> Iterator[Any]:
    try:
        yield from parts
    except ChunkedEncodingError as error:
        raise BrokenBody(*error.args) from error
    except requests.ConnectionError as error:
        if isinstance(error.__context__, ReadTimeoutError):
            raise AttemptTimeout(*error.args) from error
        raise


class _RawResponse(urllib3.HTTPResponse):
    def read(self, *arguments: Any, **options: Any) -> bytes:
        try:
            return super().read(*arguments, **options)
        except ReadTimeoutError as error:
            raise RawTimeout(error.pool, error.url, "Read timed out.") from error
        except ProtocolError as error:
            if type(error) is ProtocolError:
                raise BrokenRawBody(*error.args) from error
            raise
