"""Success has to be shown, and every call is accounted for. Both servers read series whose true counts are known."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.models import LeftOutCalls
from registry.monitoring.gates import release_checks
from registry.monitoring.observations import name_rules
from registry.telemetry.instrumentation import SOURCES
from tests import telemetry
from tests.console.browsing import sign_in, text
from tests.console.marks import read_figures
from tests.shapes import NOW, NOW_S, SHOP_HOST, count, graph, istio, opentelemetry

CONSUMER, PROVIDER = "order-service", "payment-service"
HTTP, RPC = "http_client_request_duration_seconds_count", "rpc_client_call_duration_seconds_count"
PAIR = {"job": CONSUMER, "server_address": PROVIDER}
GOOD = PAIR | {"http_response_status_code": 200}
EARLY, LATE = range(-900, -239, 60), range(-180, 1, 60)


def list_cases():
    yield from count(RPC, 60, **PAIR, rpc_outcome="BROKEN", case="other-label")
    yield from count(HTTP, 60, **PAIR, case="no-label")
    yield from count(HTTP, 60, **GOOD, times=EARLY, case="vanished")
    yield from count(RPC, 60, **PAIR, rpc_status_code="OK", times=EARLY, case="lost-after-restart")
    yield from count(RPC, 60, job=CONSUMER, rpc_status_code="UNAVAILABLE", times=LATE, case="lost-after-restart")
    yield from count(HTTP, 3, **GOOD, times=[0], case="first")
    yield from count(HTTP, 1, **PAIR, http_response_status_code=500, times=[0], case="first")
    yield from count(HTTP, 600, **GOOD, case="burst")
    yield from count(HTTP, 1_000, **PAIR, http_response_status_code=500, times=[0], case="burst")
    for times, pod in ((EARLY, "old"), (LATE, "new")):
        yield from count(HTTP, 20, **GOOD, times=times, instance=pod, case="rollout")
    for line in count(HTTP, 60, **GOOD, times=LATE, case="old-total"):
        series, total, at_s = line.split()
        yield f"{series} {float(total) + 5_000_000} {at_s}"
    for times in (range(-900, -134, 15), range(-120, 1, 15)):
        series = next(count(HTTP, 0, **GOOD, case="restart")).split()[0]
        yield from (f"{series} {second - times[0] + 15} {NOW_S + second}" for second in times)
    for status in (200, 401, 404):
        yield from count(HTTP, 60, **PAIR, http_response_status_code=status, case=f"all-{status}")
    yield from count(RPC, 60, **PAIR, rpc_status_code="NOT_FOUND", case="all-NOT_FOUND")
    for status in (200, 404):
        yield from count(HTTP, 60, **PAIR, http_response_status_code=status, case="lookups")
    yield from list_everything()


def list_everything():
    yield from graph("user", "profile", 11, case="all")
    yield from graph("user", "web", 12, connection_type="virtual_node", case="all")
    yield from graph("web", "db", 13, connection_type="database", case="all")
    yield from graph("web", "mailer", 14, connection_type="messaging_system", case="all")
    yield from graph("web", "cart", 1_400, case="all")
    yield from opentelemetry("cart", 10, job="web", case="all")
    yield from istio("web", f"stock{SHOP_HOST}", 900, case="all")
    yield from opentelemetry("stock", 15, job="web", case="all")
    yield from opentelemetry("web", 16, job="web", case="all")
    yield from opentelemetry("logs", 17, job="web", case="all")
    yield from opentelemetry("cart", 18, job="unknown_service:java", case="all")
    yield from count(RPC, 19, job="web", rpc_status_code="UNAVAILABLE", case="all")
    outside = {"reporter": "destination", "source_workload": "unknown", "destination_service": "web"}
    yield from count("istio_requests_total", 20, **outside, response_code=200, case="all")


@pytest.fixture(scope="module", params=[telemetry.run_prometheus, telemetry.run_victoria_metrics])
def server_url(request, tmp_path_factory):
    with request.param(tmp_path_factory.mktemp("server"), past=list_cases()) as url:
        yield url


@pytest.fixture
def observe(server_url, approved, catalog, monkeypatch):
    """Return a function that reads a case, and returns the check of its errors before a release."""
    monkeypatch.setattr(timezone, "now", lambda: NOW)

    def read_case(case):
        telemetry.backdate_releases()
        telemetry.connect(server_url, label_filter=f'case="{case}"')
        for minutes in (4, 2, 0):
            telemetry.run_worker(NOW - timedelta(minutes=minutes, seconds=-1))
        checks = release_checks.check_release(approved, approved.in_force, catalog.environments["production"])
        return next((check for check in checks if check.name == "observed_errors"), None)

    return read_case


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(
    ("case", "state", "word"),
    [
        ("all-200", "passed", "Works"),
        ("lookups", "passed", "Works"),
        ("all-401", "failed", "Calls refused"),
        ("all-404", "failed", "Calls not found"),
        ("all-NOT_FOUND", "failed", "Calls not found"),
    ],
)
def test_calls_that_are_all_refused_or_not_found_do_not_work(observe, ann, case, state, word):
    assert observe(case).state == state
    assert word in text(sign_in(ann).get(f"/systems/{PROVIDER}/"))
    assert ("payments-api" in text(sign_in(ann).get("/problems/"))) == (state == "failed")


@pytest.mark.parametrize("source", [source for source in SOURCES if source.is_exact], ids=lambda source: source.name)
@pytest.mark.parametrize("status", ["", "success", "2xx", "999"])
def test_no_source_takes_an_unknown_status_for_a_success(source, status):
    assert source.outcomes.classify(dict.fromkeys(source.outcomes.labels, status))[0] in ("unknown", "unanswered")


@pytest.mark.long("telemetry")
@pytest.mark.parametrize(
    ("case", "reason"),
    [
        ("other-label", "no known label"),
        ("no-label", "no known label"),
        ("vanished", "metrics have vanished"),
        ("lost-after-restart", "Its calls have stopped, while"),
    ],
)
def test_what_is_not_known_says_why_and_never_passes(observe, approved, ann, case, reason):
    check = observe(case)
    assert check.state == "failed" and reason in check.text
    response = sign_in(ann).get(f"/integrations/{approved.slug}/")
    overview = text(response)
    assert reason in overview and reason in text(sign_in(ann).get("/problems/"))
    assert "calls match" not in overview and "0 % of calls failed" not in overview
    assert read_figures(response)["errors"].value == "Not known"


@pytest.mark.long("telemetry")
@pytest.mark.parametrize(
    ("case", "figure"),
    [
        ("first", "1 of 4 calls failed"),
        ("burst", "25 % of 4,000 calls failed"),
        ("rollout", "0 % of 100 calls failed"),
        ("old-total", "0 % of 180 calls failed"),
        ("restart", "0 % of 300 calls failed"),
    ],
)
def test_new_series_count_from_their_first_call(observe, case, figure):
    assert f": {figure} in Production" in observe(case).text


@pytest.mark.long("telemetry")
def test_each_call_is_in_a_pair_or_listed_as_left_out(observe, ann):
    name_rules.ignore("logs", by=ann)
    assert observe("all") is None, "an integration without telemetry has no such check"
    listed = telemetry.list_entries("undesigned", "consumer", "provider", "calls_per_minute")
    assert listed == [("web", "cart", 1_400), ("web", "stock", 900), ("user", "profile", 11)]
    assert sorted(LeftOutCalls.objects.values_list("calls_per_minute", flat=True)) == [10, *range(12, 21)]
    assert "13 These are queries of a database." in text(sign_in(ann).get("/problems/?source=left-out"))
