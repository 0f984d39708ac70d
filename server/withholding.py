"""Middleware that hides withheld text from every route, and says who withheld it and why (ADR 49)."""

import re
from collections.abc import Iterator
from typing import Any

from anyascii import anyascii
from django.conf import settings
from django.http import HttpRequest, HttpResponse, StreamingHttpResponse
from django.http.response import HttpResponseBase
from django.template.loader import render_to_string
from rest_framework.permissions import SAFE_METHODS

from console.withholding.withholdings import list_opened_numbers
from registry.access import withholding
from registry.design.withheld_text import MARKER, WithheldText
from registry.models import Person
from server.middleware import GetResponse

UNMASKED_PATHS = ("/api/v1/settings", "/spring/", "/ofrep/", "/v3/", "/withheld/")
"""Served settings, and the pages on which a withholding that went too far is reversed."""
NOTICE_SLOT = "<!-- withheld -->"
MAX_IN_HEADER = 10
_TEXT_TYPE = re.compile(r"text/|application/(?:problem\+)?(?:json|yaml)")
_MARKED_TEXT = re.compile(r"(<(?:ins|del|mark)\b[^>]*>)([^<]+)")
_WORD = re.compile(r"[^\W_]{3,}")


class WithholdingMiddleware:
    """Handles users with a session. `api.auth` admits those with a token."""

    def __init__(self, get_response: GetResponse) -> None:
        self.get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponseBase:
        if request.path_info.startswith(UNMASKED_PATHS):
            return self.get_response(request)
        reading = withholding.Reading(masks_rows=request.method in SAFE_METHODS)
        with reading.activate():
            response = self.get_response(request)
        if not reading.hidden_texts:
            return response
        if isinstance(response, StreamingHttpResponse):
            response.streaming_content = _stream(reading, iter(response))
        elif isinstance(response, HttpResponse) and _TEXT_TYPE.match(response.get("Content-Type", "")):
            if reading.has_read_originals:
                _mask_answer(response, reading.hidden_texts)
            if b"withheld-text-" in response.content:
                _explain_markers(response, reading.hidden_texts)
        return response

    def process_view(self, request: HttpRequest, *_: Any) -> None:
        if settings.SESSION_COOKIE_NAME in request.COOKIES and isinstance(request.user, Person):
            withholding.admit(request.user, list_opened_numbers(request))


def _stream(reading: withholding.Reading, chunks: Iterator[bytes]) -> Iterator[bytes]:
    while True:
        with reading.activate():
            chunk = next(chunks, None)
        if chunk is None:
            return
        yield chunk


def _mask_answer(response: HttpResponse, texts: list[WithheldText]) -> None:
    answer = response.content.decode(errors="surrogateescape")
    lower_answer = answer.lower()
    for withheld in texts:
        if any(clue in lower_answer for clue in withheld.clues):
            answer = _mask_marked_words(withheld.replace(answer, withheld.short_marker), withheld)
    response.content = answer.encode(errors="surrogateescape")


def _mask_marked_words(answer: str, withheld: WithheldText) -> str:
    """A comparison may have put tags between the words of the text."""
    words = set(_WORD.findall(withheld.text.lower()))
    lower_answer = answer.lower()
    if not all(word in lower_answer for word in words):
        return answer

    def mask(marked: re.Match[str]) -> str:
        if words.intersection(_WORD.findall(marked[2].lower())):
            return marked[1] + withheld.short_marker
        return marked[0]

    return _MARKED_TEXT.sub(mask, answer)


def _explain_markers(response: HttpResponse, texts: list[WithheldText]) -> None:
    answer = response.content.decode(errors="surrogateescape")
    numbers = set(map(int, MARKER.findall(answer)))
    marked_texts = [withheld for withheld in texts if withheld.number in numbers]
    if not marked_texts:
        return
    markers = " ".join(withheld.marker for withheld in marked_texts[:MAX_IN_HEADER])
    response["Registry-Withheld"] = anyascii(markers)
    if response["Content-Type"].startswith("text/html"):
        notice = render_to_string("console/withholding/withheld_notice.html", {"texts": marked_texts})
        response.content = answer.replace(NOTICE_SLOT, notice, 1).encode(errors="surrogateescape")
