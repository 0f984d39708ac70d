"""The requests for one reading of a source, with common limits for their number, size and time."""

import base64
import re
import time
from typing import Any, NoReturn

from registry.design.untrusted import parse_untrusted
from registry.importers.reading.files import MAX_FILE_SIZE, refuse
from registry.importers.reading.folders import in_file
from registry.outgoing import outgoing_http

MAX_REQUESTS = 500
MAX_SECONDS = 90
_WEB_PAGE = re.compile(
    rb"(?:\xef\xbb\xbf)?\s*(?:<\?xml[^>]*>\s*)?<(?:!doctype html|!--|html|head|body|script|meta|form)", re.I
)
TOO_LARGE_FIX = "Follow a zip archive or a bundled file instead, or send the files from CI."


def _is_file(response: outgoing_http.Response) -> bool:
    return response.status == 200 and not _WEB_PAGE.match(response.body[:1_000])


def _is_rate_limited(response: outgoing_http.Response) -> bool:
    """GitHub answers 403 both to a missing right and to too many requests."""
    names_limit = bool(response.retry_after) or b"rate limit" in response.body[:1_000].lower()
    return response.status == 429 or (response.status == 403 and names_limit)


def _refuse_response(response: outgoing_http.Response, name: str) -> NoReturn:
    status = response.status
    if status == 404:
        refuse("was not found (404)", "Check the URL. A private repository needs a token.", name)
    if status in (401, 403):
        refuse(f"access was refused ({status})", "Enter a token that can read it.", name)
    if 300 <= status < 400:
        refuse(f"redirects ({status}), perhaps to a sign-in page", "Enter a token, or the final URL.", name)
    if _WEB_PAGE.match(response.body[:1_000]) and status < 300:
        fix = "Enter a token, or the URL of the raw file."
        refuse("line 1: is a web page, such as a sign-in page, and not the file", fix, name)
    refuse(f"the server answered {status}", "Try again later.", name)


class Client:
    """Sends a token as Bearer, and `user:password` as Basic authentication."""

    def __init__(self, credential: str, allowed: tuple[outgoing_http.Network, ...]) -> None:
        self._allowed = allowed
        self._headers = {"User-Agent": "integration-registry"}
        if ":" in credential:
            self._headers["Authorization"] = f"Basic {base64.b64encode(credential.encode()).decode()}"
        elif credential:
            self._headers["Authorization"] = f"Bearer {credential}"
        self._requests_left = MAX_REQUESTS
        self._bytes_left = MAX_FILE_SIZE
        self._ends_at = time.monotonic() + MAX_SECONDS

    def find(self, url: str, name: str, accept: str = "*/*") -> bytes | None:
        """Return a file, or None if it doesn't exist. Raises InvalidRecord, which calls it `name`."""
        response = self._send(url, name, accept)
        if response.status == 404:
            return None
        if not _is_file(response):
            _refuse_response(response, name)
        return response.body

    def get(self, url: str, name: str, accept: str = "*/*") -> bytes:
        return self.get_first([url], name, accept)[1]

    def get_first(self, urls: list[str], name: str, accept: str = "*/*") -> tuple[str, bytes]:
        """Return the first of several possible URLs that has the file, and the file."""
        refusals = []
        for url in urls:
            response = self._send(url, name, accept)
            if _is_file(response):
                return url, response.body
            refusals.append(response)
        # An API explains itself in JSON. The other answers come from whatever else runs on that host.
        api_refusals = [response for response in refusals if response.body.startswith(b"{")]
        _refuse_response((api_refusals or refusals)[0], name)

    def fetch_json(self, url: str, name: str) -> Any:
        with in_file(name):
            return parse_untrusted(self.get(url, name, "application/json"))

    def _send(self, url: str, name: str, accept: str) -> outgoing_http.Response:
        self._requests_left -= 1
        if self._requests_left < 0 or time.monotonic() > self._ends_at:
            refuse(f"reading takes more than {MAX_REQUESTS} requests or {MAX_SECONDS} seconds", TOO_LARGE_FIX, name)
        headers = self._headers | {"Accept": accept}
        try:
            response = outgoing_http.send(
                "GET", url, b"", headers, allowed=self._allowed, max_size=self._bytes_left + 1, ends_at=self._ends_at
            )
        except outgoing_http.BlockedAddressError as error:
            refuse(str(error), "Ask the operator to add its network to SOURCE_NETWORKS.", name)
        except outgoing_http.RequestError as failure:
            refuse(f"could not be fetched ({failure})", "Check the URL, or try again later.", name)
        if _is_rate_limited(response):
            fix = "Try again later. Requests with a token usually have a higher limit."
            refuse(f"the server's rate limit is reached ({response.status})", fix, name)
        self._bytes_left -= len(response.body)
        if self._bytes_left < 0:
            refuse(f"the files are larger than {MAX_FILE_SIZE:,} bytes", "Leave out what is not needed.", name)
        return response
