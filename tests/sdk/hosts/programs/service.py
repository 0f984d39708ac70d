"""Runs the manual's example that EXAMPLE names. Every answer names its worker, and so does every call."""

import importlib
import os
import time
from contextlib import suppress

from integration_registry import CircuitOpen

example = importlib.import_module(os.environ["EXAMPLE"])


def serve(action):
    # A busy worker leaves the next request to another.
    time.sleep(0.05)
    if action == "call":
        with suppress(CircuitOpen):
            if example.__name__ == "function":
                example.handle({"id": os.getpid()}, None)
            else:
                example.payments.get(f"payments/{os.getpid()}")
    return f"worker {os.getpid()}"


def app(environ, start_response):
    answer = serve(environ["QUERY_STRING"].removeprefix("action=")).encode()
    start_response("200 OK", [("Content-Length", str(len(answer)))])
    return [answer]


if example.__name__ == "tasks":
    celery = example.app
    celery.conf.result_backend = os.environ["BROKER_URL"]
    celery.task(name="serve")(serve)
