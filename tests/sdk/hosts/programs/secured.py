"""A service with what makes a fork harder: TLS, a slow source of credentials, and a listener."""

import os
import time
from pathlib import Path

from integration_registry import BearerToken, Registry


def fetch_token():
    time.sleep(0.2)
    return "token"


registry = Registry(os.environ["REGISTRY_URL"], os.environ["REGISTRY_TOKEN"], verify="certificate.pem")
integration = registry.integration("orders-to-payments", wait_s=10)
integration.on_change(lambda old, new: Path(f"release-{new.release}-in-{os.getpid()}").touch())
payments = integration.http("payments-api", credentials=BearerToken(fetch_token), verify="certificate.pem")


def app(environ, start_response):
    time.sleep(0.05)
    if environ["QUERY_STRING"] == "action=call":
        payments.get(f"payments/{os.getpid()}")
    answer = f"worker {os.getpid()}".encode()
    start_response("200 OK", [("Content-Length", str(len(answer)))])
    return [answer]
