"""`--late-threads` delays threads at random, as a busy machine does. A test that then fails depends on their order.

A thread is delayed when it starts, when an event wakes it, and before it handles an HTTP request.
"""

import random
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler

import pytest

MAX_DELAY_S = 0.15
DELAYED_SHARE = 0.5
TEST_RUNNERS = ("execnet", "xdist")

# Tests may seed the shared generator, and replace `time.sleep`.
generator = random.SystemRandom()
sleep = time.sleep


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--late-threads", action="store_true", help="delay threads at random, to find races")


def pytest_configure(config: pytest.Config) -> None:
    if config.getoption("--late-threads"):
        threading.settrace(delay_start)
        patch = pytest.MonkeyPatch()
        delay_waking(patch)
        delay_requests(patch)
        config.add_cleanup(patch.undo)


def delay() -> None:
    if generator.random() < DELAYED_SHARE:
        sleep(generator.uniform(0, MAX_DELAY_S))


def delay_start(*_: object) -> None:
    sys.settrace(None)
    delay()


def delay_waking(patch: pytest.MonkeyPatch) -> None:
    wait = threading.Event.wait

    def wait_and_delay(event: threading.Event, timeout: float | None = None) -> bool:
        was_set = event.is_set()
        is_set = wait(event, timeout)
        caller = sys._getframe(1).f_globals["__name__"]
        if is_set and not was_set and not caller.startswith(TEST_RUNNERS):
            delay()
        return is_set

    patch.setattr(threading.Event, "wait", wait_and_delay)


def delay_requests(patch: pytest.MonkeyPatch) -> None:
    parse_request = BaseHTTPRequestHandler.parse_request

    def delay_and_parse(handler: BaseHTTPRequestHandler) -> bool:
        delay()
        return parse_request(handler)

    patch.setattr(BaseHTTPRequestHandler, "parse_request", delay_and_parse)
