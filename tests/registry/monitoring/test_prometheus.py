"""Reading values from Prometheus: what is refused, and what a page shows without an answer."""

from typing import Any

import pytest
from django.core.cache import cache
from django.urls import reverse

from registry.models import Integration, Person
from registry.monitoring import prometheus
from registry.monitoring.promql import ServerError
from server.launching.ports import find_free_port
from tests.console.browsing import sign_in, text
from tests.telemetry import run_canned_server


@pytest.fixture(autouse=True)
def empty_cache() -> None:
    cache.clear()


@pytest.mark.parametrize(
    ("status", "body"),
    [(503, ""), (200, "<html>Sign in</html>"), (200, '{"data": []}'), (200, '{"data": {"result": [{"value": 1}]}}')],
    ids=["status", "sign-in page", "list", "no metric"],
)
def test_malformed_response_raises_no_answer(settings: Any, status: int, body: str) -> None:
    with (
        run_canned_server(lambda _: (status, body.encode())) as (settings.PROMETHEUS_URL, _),
        pytest.raises(ServerError, match=r"responded 503|an unexpected response"),
    ):
        prometheus.fetch_current_values("orders", ["orders_lag"])


def test_only_metrics_of_the_integration_are_asked_for_and_responses_are_cached(settings: Any) -> None:
    series = '{"metric": {"__name__": "lag", "environment": "production"}, "value": [1, "%s"]}'
    queries = []

    def answer(query: str) -> tuple[int, bytes]:
        queries.append(query)
        return 200, f'{{"data": {{"result": [{series % 7}, {series % "NaN"}]}}}}'.encode()

    settings.TELEMETRY_NETWORKS = ()
    settings.PROMETHEUS_TOKEN = "secret"
    with run_canned_server(answer) as (url, requests):
        settings.PROMETHEUS_URL = f"{url}/"
        for _ in range(2):
            assert prometheus.fetch_current_values("orders", ["lag", '"} or up{a="']) == {("lag", "production"): 7}
        assert prometheus.fetch_current_values("orders", ["no metric"]) == {}
    assert queries == ['max by (__name__, environment) ({__name__=~"lag", integration=~"orders|"})']
    assert requests[0]["Authorization"] == "Bearer secret"


def test_a_token_that_cannot_be_sent_is_not_repeated(settings: Any) -> None:
    settings.PROMETHEUS_TOKEN = "secret\n"
    with (
        run_canned_server(lambda _: (200, b"")) as (settings.PROMETHEUS_URL, _),
        pytest.raises(ServerError, match=r"^Prometheus does not respond \(LocalProtocolError\)\.$"),
    ):
        prometheus.fetch_current_values("orders", ["lag"])


def test_the_page_opens_without_an_answer(
    approved: Integration, mallory: Person, settings: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    settings.PROMETHEUS_URL = f"http://127.0.0.1:{find_free_port()}"
    ask = prometheus.fetch_current_values
    monkeypatch.setattr(prometheus, "fetch_current_values", lambda slug, names: ask(slug, ["orders_lag", *names]))
    page = sign_in(mallory).get(reverse("integration", args=[approved.slug]), {"show": "checks", "values": ""})
    assert page.status_code == 200
    assert "Prometheus does not respond" in text(page)


@pytest.mark.parametrize("url", ["prometheus:9090", "prometheus", "http://localhost:port"])
def test_an_invalid_address_is_named_as_the_problem(settings: Any, url: str) -> None:
    settings.PROMETHEUS_URL = url
    with pytest.raises(ServerError, match="PROMETHEUS_URL is not a URL"):
        prometheus.fetch_current_values("orders", ["orders_lag"])
