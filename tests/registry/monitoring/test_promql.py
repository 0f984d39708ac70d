"""A query without a result says why."""

import json
import re
import time

import pytest
from cryptography.fernet import Fernet

from registry.background import back_off
from registry.monitoring import promql
from registry.monitoring.observations import reading
from registry.telemetry.instrumentation import DISCOVERY
from tests import telemetry
from tests.telemetry import answer_with, run_canned_server


@pytest.mark.parametrize(
    ("status", "answer", "message"),
    [
        (200, {"status": "success", "warnings": ["PromQL warning: a mix of histograms and floats"]}, "incomplete"),
        (422, {"status": "error", "error": "too many samples"}, "The server refuses a query: too many samples"),
        (200, {"status": "success", "data": {"resultType": "scalar", "result": [0, "1"]}}, "doesn't return series"),
    ],
)
def test_an_answer_without_series_is_a_problem_of_the_query(catalog, status, answer, message):
    with run_canned_server(lambda _: (status, json.dumps(answer).encode())) as (url, _):
        client = promql.Client(telemetry.connect(url), time.time())
        with pytest.raises(promql.QueryError, match=message):
            client.query("1")


def test_the_text_of_an_error_page_is_not_returned(catalog):
    """The canned server only takes queries, and answers a GET with an error page."""
    with run_canned_server(answer_with()) as (url, _):
        client = promql.Client(telemetry.connect(url), time.time())
        with pytest.raises(promql.ServerError, match="status 501"):
            client.fetch_text("/metrics")


def test_no_query_is_sent_after_the_time_for_a_reading(catalog):
    with run_canned_server(answer_with()) as (url, requests):
        client = promql.Client(telemetry.connect(url), time.time(), timeout_s=0)
        with pytest.raises(promql.ServerError, match="seconds for one reading"):
            client.query("up")
    assert requests == []


def test_the_worker_pauses_a_server_that_did_not_answer(catalog, empty_cache):
    def hang_up(_):
        raise ConnectionResetError

    with run_canned_server(hang_up) as (url, requests), back_off.enforce():
        server = telemetry.connect(url)
        for _ in range(2):
            assert "The server doesn't answer" in promql.find_problem(server)
    assert len(requests) == 1


def test_a_token_has_to_be_entered_again_after_the_secret_key_changed(catalog):
    with run_canned_server(answer_with()) as (url, requests):
        server = telemetry.connect(url)
        server.sealed_secret = Fernet(Fernet.generate_key()).encrypt(b"open-up").decode()
        assert "encrypted with another SECRET_KEY" in promql.find_problem(server)
    assert requests == []


def test_a_password_in_the_url_is_named_as_the_cause_of_a_401(settings):
    with run_canned_server(lambda _: (401, b"")) as (url, requests):
        settings.PROMETHEUS_URL = url.replace("://", "://ann:open-up@")
        with pytest.raises(promql.ServerError, match="A password in PROMETHEUS_URL is not sent"):
            promql.query_prometheus("up")
    assert "Authorization" not in requests[0]


def test_metrics_with_dots_in_their_names_are_not_passed_over_in_silence(catalog):
    name = "http.client.request.duration_seconds_count"
    assert re.fullmatch(DISCOVERY.split('"')[1], name)
    answer = {
        "status": "success",
        "data": {"resultType": "vector", "result": [{"metric": {"__name__": name}, "value": [0, "1"]}]},
    }
    with run_canned_server(lambda _: (200, json.dumps(answer).encode())) as (url, _):
        server = telemetry.connect(url)
        reading.read_due(server.pk)
    server.refresh_from_db()
    assert name in server.sources[0]["problem"]


def test_a_failing_server_is_not_mistaken_for_one_without_the_path(catalog):
    with run_canned_server(answer_with()) as (url, _):  # It does not implement GET.
        client = promql.Client(telemetry.connect(url), time.time())
        with pytest.raises(promql.ServerError, match="answers with status 501"):
            client.fetch("/api/v1/rules")
