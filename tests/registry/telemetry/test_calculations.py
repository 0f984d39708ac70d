"""Summaries, names and estimates, without a database."""

import math

import pytest

from registry.design.record import documents
from registry.telemetry.estimates import list_estimates
from registry.telemetry.names import Matcher
from registry.telemetry.outcomes import Outcomes
from registry.telemetry.readings import PairReading, Rates, SourceReading
from registry.telemetry.summary import Summary
from registry.telemetry.wording import format_p99
from tests import sample_data

MATCHER = Matcher(
    [
        ("payment-service", "Payment service"),
        ("ledger", "General ledger"),
        ("stock-api", "Stock"),
        ("stock-app", "Shelf"),
    ],
)


@pytest.mark.parametrize(
    ("name", "system", "suggestion"),
    [
        ("payment-service.shop.svc.cluster.local:8080", "payment-service", "payment-service"),
        ("shop/Payment_Service", "payment-service", "payment-service"),
        ("General Ledger", "ledger", ""),
        ("10.0.0.7", "", ""),
        ("api.payments.example.com", "", "payment-service"),
        ("ledger.partner.example", "", "ledger"),
        ("stock-v2", "", ""),
        ("支付", "", ""),
    ],
)
def test_only_certain_names_are_matched(name, system, suggestion):
    assert (MATCHER.find_system(name), MATCHER.suggest_system(name)) == (system, suggestion)


@pytest.mark.parametrize(
    ("rates", "buckets"),
    [
        ([("1", 1), ("1.0", 1), ("2", 3), ("+Inf", 4)], {(0, 1_000): 2, (1_000, 2_000): 1, (2_000, math.inf): 1}),
        ([("1", 4.1), ("2", 4), ("+Inf", 4)], {(0, 1_000): 4.1}),
        ([("1", 3), ("2", 1), ("+Inf", 4)], {}),
        ([("1", math.nan), ("+Inf", 4)], {}),
        ([("soon", 1), ("+Inf", 4)], {}),
        ([("1", 1)], {}),
        ([("+Inf", 4)], {}),
    ],
)
def test_only_a_consistent_histogram_gives_latencies(rates, buckets):
    reading, labels = SourceReading(["client"], ["server"]), {"client": "a", "server": "b"}
    reading.add_calls("window", [(labels, 4)], Outcomes().classify)
    reading.add_latency([(labels | {"le": limit}, rate) for limit, rate in rates], 1_000)
    assert reading.pairs["a", "b"].buckets == buckets


def test_estimates_say_what_settings_would_have_done_and_how_coarse_they_are():
    summary, buckets = Summary(), {(0.0, 1_000.0): 0.96, (1_000.0, 3_000.0): 0.04}
    for minute in range(100):
        rate = 20 if minute == 99 else 1
        rates = {limits: rate * share for limits, share in buckets.items()}
        summary.add(PairReading("", "", Rates(rate), Rates(rate), busiest_instance=rate, buckets=rates).summarize(60))
    [contract] = documents.parse(sample_data.build_document()).contracts
    estimates = {
        estimate.label: estimate
        for estimate in list_estimates(contract, "production", Summary.from_json(summary.to_json()))
    }
    p99 = summary.estimate_p99_ms()
    assert p99 and format_p99(p99) == "p99 1 to 3 s"
    assert summary.estimate_share_slower(2_000) == pytest.approx((0, 0.02, 0.04))
    assert estimates["Limit"].measured == "At most 1,200 a minute from one instance"
    assert estimates["Expected load"].measured == "Usually 60 a minute, at most 1,200"
