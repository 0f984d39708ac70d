"""Names the query parameters that had no effect on an answer, in the header `Registry-Ignored`."""

from collections.abc import Callable, Collection, Sequence
from typing import Any
from urllib.parse import quote

from django.http import HttpRequest, QueryDict
from django.http.response import HttpResponseBase

from api.problems import API_PATHS
from registry.support import shortening

HEADER = "Registry-Ignored"
MAX_HEADER_LENGTH = 1_000
"""Proxies refuse an answer with long headers."""


class WatchedQuery(QueryDict):
    """Notes which parameters are read, so that no endpoint has to list them."""

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        self.read_names: set[str] = set()
        self.names_read_as_lists: set[str] = set()
        self.partly_ignored: list[str] = []
        super().__init__(*args, **kwargs)

    def __getitem__(self, key: str) -> Any:
        self.read_names.add(key)
        return super().__getitem__(key)

    def getlist(self, key: str, default: Any = None) -> Any:
        self.names_read_as_lists.add(key)
        return super().getlist(key, default)

    def list_ignored(self) -> list[str]:
        pairs: list[tuple[str, str]] = []
        for name, texts in self.lists():
            if name not in self.names_read_as_lists:
                pairs += [(name, text) for text in texts]
        return list_ignored(pairs, self.read_names) + self.partly_ignored


class IgnoredParamsMiddleware:
    def __init__(self, get_response: Callable[[HttpRequest], HttpResponseBase]) -> None:
        self.get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponseBase:
        if not request.META.get("QUERY_STRING") or not request.path.startswith(API_PATHS):
            return self.get_response(request)
        query: Any = WatchedQuery(request.GET.urlencode(), encoding=request.GET.encoding)
        request.GET = query
        response = self.get_response(request)
        # `more` asks for longer lists, and only has an effect with one of these values.
        if query.get("more") not in map(str, shortening.STEPS):
            note(request, "more")
        if response.status_code < 400 and (ignored := query.list_ignored()):
            response[HEADER] = format_header(ignored)
        return response


def note(request: HttpRequest, name: str, part: str = "") -> None:
    """Say that a parameter, or this part of its value, has no effect although it was read."""
    query: Any = request.GET
    if not isinstance(query, WatchedQuery):
        return
    if part:
        query.partly_ignored.append(_format_pair(name, part))
    else:
        query.read_names.discard(name)
        query.names_read_as_lists.discard(name)


def list_ignored(pairs: Sequence[tuple[str, str]], read_names: Collection[str]) -> list[str]:
    """Return the names that weren't read, and the values that a later one has replaced."""
    last_texts = dict(pairs)
    ignored = []
    for name, text in pairs:
        if name not in read_names:
            ignored.append(quote(name, safe=""))
        elif text != last_texts[name]:
            ignored.append(_format_pair(name, text))
    return ignored


def format_header(ignored: list[str]) -> str:
    header = ", ".join(dict.fromkeys(ignored))
    return header if len(header) <= MAX_HEADER_LENGTH else f"{header[:MAX_HEADER_LENGTH]}..."


def _format_pair(name: str, text: str) -> str:
    return f"{name}={quote(text, safe='')}"
