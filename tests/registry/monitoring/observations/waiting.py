"""Waits for real services."""

import time

MAX_SECONDS = 120


def wait_until(is_done, what):
    deadline = time.monotonic() + MAX_SECONDS
    while not is_done():
        assert time.monotonic() < deadline, what
        time.sleep(0.5)
