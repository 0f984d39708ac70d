"""An override of the read timeout, judged by what a slow provider receives from the Python SDK."""

import threading
import time
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import httpx
import pytest
from integration_registry import OfflineRegistry

from registry.accounts import tokens
from registry.models import Override, Release
from tests import sample_data
from tests.api.conftest import make_token_client
from tests.console.browsing import sign_in, text

pytestmark = pytest.mark.slow
SLUG = "orders-to-payments"
FORM_URL = f"/integrations/{SLUG}/live/override/?environment=production"
ANSWER_AFTER_S = 0.9


class SlowHandler(BaseHTTPRequestHandler):
    server: SlowProvider

    def do_POST(self):
        self.server.paths.append(self.path)
        time.sleep(ANSWER_AFTER_S)
        with suppress(ConnectionError):
            self.send_response_only(204)
            self.end_headers()


class SlowProvider(ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), SlowHandler)
        self.paths = []

    def receive_call(self):
        """Call with the served settings. Return the number of attempts that arrived, and whether one was answered."""
        self.paths.clear()
        settings = load_settings()
        settings["contracts"]["payments-api"]["endpoint"] = f"http://127.0.0.1:{self.server_port}"
        with OfflineRegistry({SLUG: settings}).integration(SLUG).http("payments-api") as client:
            try:
                client.post("payments")
            except httpx.TimeoutException:
                return len(self.paths), False
        return len(self.paths), True


@pytest.fixture
def provider():
    with SlowProvider() as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def design_document():
    document = sample_data.build_document()
    policy = document["contracts"][0]["policy"]
    policy["retry"]["attempt_timeout_ms"] = 500
    policy["timeouts"] |= {"connect_ms": 400, "read_ms": 500}
    policy["operations"] = [{"operation": "create-payment", "retry": {"max_retries": 1}}]
    return document


def load_settings():
    return Release.objects.in_force().get(environment__slug="production").settings


def override_in_console(person, fields, query=""):
    return sign_in(person).post(FORM_URL + query, fields | {"reason": "Slow", "minutes": 60}, follow=True)


@pytest.mark.long("releases")
@pytest.mark.parametrize("query", ["", "&operation=create-payment"])
def test_a_call_waits_as_long_as_the_form_says(approved, oncall, provider, query):
    assert provider.receive_call() == (2, False)
    override_in_console(oncall, {"timeouts.read_ms": "2 s"}, query)
    assert provider.receive_call() == (1, True)


@pytest.mark.long("releases")
def test_a_call_waits_as_long_as_a_program_says(approved, oncall, provider):
    patch = {"contracts": {"payments-api": {"timeouts": {"read_ms": 2_000}}}}
    body = {"environment": "production", "patch": patch, "reason": "Slow"}
    _, secret = tokens.issue_personal(name="laptop", person=oncall, by=oncall)
    make_token_client(secret).post(f"/api/v1/integrations/{SLUG}/overrides", body, content_type="application/json")
    assert provider.receive_call() == (1, True)


@pytest.mark.long("releases")
def test_a_second_override_raises_the_attempt_timeout_again(approved, oncall, provider):
    override_in_console(oncall, {"timeouts.read_ms": "600 ms"})
    override_in_console(oncall, {"timeouts.read_ms": "2 s"})
    assert provider.receive_call() == (1, True)


@pytest.mark.long("releases")
def test_a_stated_attempt_timeout_stays_and_the_page_says_that_it_ends_the_calls(approved, oncall, provider):
    page = override_in_console(oncall, {"timeouts.read_ms": "2 s", "retry.attempt_timeout_ms": "600 ms"})
    assert provider.receive_call() == (2, False)
    assert "Attempts of payments-api still end at the attempt timeout of 600 ms." in text(page)


def test_a_shorter_read_timeout_leaves_the_attempt_timeout(approved, oncall):
    override_in_console(oncall, {"timeouts.read_ms": "450 ms"})
    assert Override.objects.get().patch == {"contracts": {"payments-api": {"timeouts": {"read_ms": 450}}}}


@pytest.mark.parametrize(
    ("typed", "reason"),
    [
        ("5 s", "more than the total of 10 s"),
        ("20 s", "is longer than the total of 10 s"),
        ("20000", "is longer than the total"),
        ("2 cups", "Is not a time"),
    ],
)
def test_a_refusal_gives_its_real_reason(approved, oncall, typed, reason):
    page = text(override_in_console(oncall, {"timeouts.read_ms": typed}))
    assert reason in page
    assert ("Is not a time" in page) == (typed == "2 cups")
    assert not Override.objects.exists()
