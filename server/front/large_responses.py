"""Sends large, frequently read responses from files in memory, which saves copying them into each socket."""

import contextlib
import os
import tempfile
from asyncio import WriteTransport
from collections import Counter

from registry.delivery.wire import PreparedResponse

MIN_SIZE = 16 * 1024
MIN_READS = 16
"""How often a response is sent in one second before a file is worth creating."""
MAX_FILES = 32
FOLDER = "/dev/shm"  # noqa: S108 - the files have no name
"""Without this folder, responses are copied as usual."""


class LargeResponses:
    """The files of the current second. They are replaced and never changed, because sockets may still refer to them."""

    def __init__(self) -> None:
        self._preamble = b""
        self._reads: Counter[bytes] = Counter()
        self._files: dict[bytes, int] = {}

    def reset(self, preamble: bytes) -> None:
        """Start again with a new status line and date."""
        self._preamble = preamble
        self._reads.clear()
        while self._files:
            os.close(self._files.popitem()[1])

    def send(self, prepared: PreparedResponse, transport: WriteTransport, socket: int) -> None:
        """Send the response. The transport gets what the socket doesn't take at once, and handles all errors."""
        file = self._files.get(prepared.etag)
        size = len(self._preamble) + len(prepared.whole)
        sent_bytes = 0
        if file is None:
            self._count(prepared)
        elif not transport.get_write_buffer_size():
            try:
                sent_bytes = os.sendfile(socket, file, 0, size)
            except OSError:
                sent_bytes = 0
        if sent_bytes < size:
            transport.write((self._preamble + prepared.whole)[sent_bytes:])

    def _count(self, prepared: PreparedResponse) -> None:
        self._reads[prepared.etag] += 1
        if self._reads[prepared.etag] == MIN_READS and len(self._files) < MAX_FILES:
            with contextlib.suppress(OSError), tempfile.TemporaryFile(dir=FOLDER, buffering=0) as file:
                file.write(self._preamble + prepared.whole)
                self._files[prepared.etag] = os.dup(file.fileno())
