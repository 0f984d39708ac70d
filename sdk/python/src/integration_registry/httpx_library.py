"""httpx and httpx2 have one interface, but each accepts only its own streams, and has its own errors."""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from typing import Any

import httpcore
import httpx


@dataclass(frozen=True, slots=True)
class Library:
    """httpx or httpx2."""

    module: Any
    core: Any
    """The module of its connections."""
    own_errors: Mapping[type[Exception], type[Exception]]
    """The subclasses of the SDK's errors that handlers for this library catch too."""

    def build_stream(self, stream_class: type, *arguments: object) -> Any:
        """Create one of the SDK's streams, as an instance of this library's base classes."""
        return _derive_stream_class(stream_class, self.module)(*arguments)

    def convert_error(self, error: Exception) -> Exception:
        """Return one of the SDK's errors as an error of this library."""
        own_class = self.own_errors.get(type(error))
        return own_class(*error.__reduce__()[1]) if own_class else error


HTTPX_LIBRARY = Library(httpx, httpcore, {})


@cache
def _derive_stream_class(stream_class: type, module: Any) -> type:
    if module is httpx:
        return stream_class
    bases = [stream_class]
    for base in (httpx.SyncByteStream, httpx.AsyncByteStream):
        if issubclass(stream_class, base):
            bases.append(getattr(module, base.__name__))
    return type(stream_class.__name__, tuple(bases), {})
