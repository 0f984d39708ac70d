"""When the generated alerts start and end, evaluated by promtool with a controlled clock."""

from pathlib import Path

import pytest
import yaml

from registry.monitoring.rendering.subject import build_plan
from tests.registry.monitoring.rendering.subjects import (
    BREAKER,
    ERROR_RATE,
    ERRORS,
    EVERYTHING,
    FAST,
    OPEN,
    SLOWER,
    SLOWEST,
    build_contract,
    build_payments,
    build_subject,
)
from tests.registry.monitoring.rendering.tools import assert_firing, assert_tools_accept, format_series, write


def simulate_outage(minutes: int, *, total: int) -> dict[str, str]:
    """Return 100 calls a minute, which all fail from minute 10 for some minutes, while the breaker is open."""
    rest = total - 10 - minutes
    return {
        format_series("registry_integration_requests_total", contract="api"): f"0+100x{total}",
        format_series("registry_integration_rejected_total", contract="api"): f"0x{total}",
        format_series(
            "registry_integration_failures_total", contract="api"
        ): f"0x9 100+100x{minutes - 1} {100 * minutes}x{rest}",
        format_series("registry_integration_circuit_open", contract="api"): f"0x9 1x{minutes - 1} 0x{rest}",
    }


@pytest.mark.long("telemetry")
def test_outage_alerts_start_after_the_delay_and_end_with_the_outage(tmp_path: Path) -> None:
    firing = {"11m": [], "12m": [OPEN, FAST], "29m": [OPEN, FAST], "30m": [FAST]}
    quiet: dict[str, list[str]] = {f"{minute}m": [] for minute in range(35, 420, 3)}
    assert_firing(tmp_path, [build_payments(EVERYTHING)], simulate_outage(20, total=420), firing | quiet)


@pytest.mark.long("telemetry")
def test_an_alert_with_receivers_of_its_own_is_not_replaced(tmp_path: Path) -> None:
    of_errors = {"condition": "Error rate", "channel": "slack", "target": "#payments"}
    firing = {"29m": [OPEN, FAST, ERROR_RATE], "31m": [FAST], "35m": []}
    assert_firing(tmp_path, [build_payments(EVERYTHING, of_errors)], simulate_outage(20, total=40), firing)
    of_medium = {"condition": "Medium", "channel": "slack", "target": "#payments"}
    assert_firing(
        tmp_path, [build_payments(EVERYTHING, of_medium)], simulate_outage(20, total=40), {"29m": [OPEN, FAST, SLOWEST]}
    )


@pytest.mark.long("telemetry")
def test_a_slow_loss_of_the_error_budget_still_alerts(tmp_path: Path) -> None:
    values = simulate_outage(1, total=30) | {format_series("registry_integration_circuit_open", contract="api"): "0x30"}
    values[format_series("registry_integration_failures_total", contract="api")] = "0+1x30"
    assert_firing(tmp_path, [build_payments(EVERYTHING)], values, {"30m": [SLOWER]})


@pytest.mark.long("telemetry")
def test_alerts_continue_while_the_registry_restarts(tmp_path: Path) -> None:
    metrics = [
        {"name": f"integration_{name}", "condition": "above", "threshold": "0"}
        for name in ("circuit_open", "dlq_depth", "consumer_lag")
    ]
    gap = "stale _ _ _"
    values = {
        format_series("registry_integration_circuit_open", contract="api"): f"1 1 {gap} 1 0",
        format_series("registry_dead_letters_waiting", place="dead"): f"1 1 {gap} 1 0",
        format_series("registry_consumer_lag", topic="orders"): f"1 1 {gap} 1 0",
        format_series("registry_synthetic_check_up", contract="api"): f"0 0 {gap} 0 1",
    }
    names = [OPEN, "IntegrationDeadLetters", "IntegrationConsumerLag", "IntegrationCheckFailed"]
    firing: dict[str, list[str]] = {f"{minute}m": names for minute in range(7)} | {"7m": []}
    assert_firing(tmp_path, [build_subject(monitoring={"metrics": metrics})], values, firing)


@pytest.mark.long("telemetry")
def test_each_breaker_has_the_delay_of_its_contract_and_environment(tmp_path: Path) -> None:
    contracts = [build_contract("fast", 20), build_contract("slow.v1", 240, staging=120)]
    design = build_subject(contracts=contracts, monitoring={"metrics": [BREAKER | {"lasting": "PT1M"}]})
    gauge = "registry_integration_circuit_open"
    values = {format_series(gauge, contract=name): "1x5" for name in ("fast", "slow.v1", "removed")}
    firing = {"0m": [], "1m": ["fast", "removed"], "3m": ["fast", "removed"], "4m": ["fast", "removed", "slow.v1"]}
    assert_firing(tmp_path, [design], values, firing, by="contract")
    values = {format_series(gauge, contract="slow.v1", environment="staging"): "1x5"}
    assert_firing(tmp_path, [design], values, {"1m": [], "2m": [OPEN]})
    assert_tools_accept(tmp_path)


def test_a_delay_without_a_breaker_metric_is_reported() -> None:
    left_out = build_plan(build_subject(contracts=[build_contract("api", 20)])).left_out
    assert "alert of open circuit breakers" in [problem.what for problem in left_out]


@pytest.mark.long("telemetry")
def test_integrations_that_share_metric_names_only_alert_on_their_own_values(tmp_path: Path) -> None:
    metrics = [
        {"name": "integration_consumer_lag", "condition": "above", "threshold": "500"},
        {"name": "queue_length", "condition": "above", "threshold": "500"},
        {"name": "wait_seconds", "type": "histogram", "condition": "above", "threshold": "1"},
    ]
    subjects = [build_subject(slug, monitoring={"metrics": metrics}) for slug in ("orders-to-payments", "other")]
    values = {
        format_series("registry_consumer_lag"): "900x5",
        format_series("registry_consumer_lag", integration="other"): "0 0 0 0 900",
        format_series("queue_length"): "900x5",
        format_series("wait_seconds_bucket", le="2"): "0+0x5",
        format_series("wait_seconds_bucket", le="+Inf"): "0+9x5",
    }
    firing = {"3m": ["orders-to-payments"], "4m": ["orders-to-payments", "other"]}
    assert_firing(tmp_path, subjects, values, firing, by="integration")


@pytest.mark.long("telemetry")
def test_a_service_reports_dead_letters_only_where_the_registry_has_no_source(tmp_path: Path) -> None:
    metric = {"name": "integration_dlq_depth", "condition": "above", "threshold": "0"}
    values = {
        format_series("registry_dead_letters_waiting", place="dead"): "3 0",
        format_series("integration_dlq_depth", job="service"): "3 3",
        format_series("integration_dlq_depth", job="service", integration="", environment="staging"): "0 3",
    }
    firing = {"0m": ["production"], "1m": ["staging"]}
    assert_firing(tmp_path, [build_subject(monitoring={"metrics": [metric]})], values, firing, by="environment")


def test_the_urgent_alerts_of_an_outage_are_one_group(tmp_path: Path) -> None:
    configuration = yaml.safe_load(write([build_payments(EVERYTHING)], tmp_path)["alertmanager"])
    _, integration, *_ = configuration["route"]["routes"]
    assert [(route["matchers"][:2], route.get("group_by")) for route in integration["routes"][:-1]] == [
        (
            [
                'metric=~"error_budget|integration_circuit_open|integration_error_rate|synthetic_check"',
                'severity=~"critical|high"',
            ],
            ["integration", "environment"],
        ),
        (['metric=~"error_budget"', 'severity=~"medium"'], None),
    ]


@pytest.mark.long("telemetry")
@pytest.mark.parametrize(("failures", "names"), [("0x9 1x30", []), ("0x9 1+1x30", [ERROR_RATE, FAST])])
def test_at_one_call_a_minute_an_outage_alerts_and_one_failure_does_not(tmp_path, failures, names):
    design = build_subject(sla={"availability_percent": "99.9"}, monitoring={"metrics": [ERRORS | {"lasting": None}]})
    totals = {"requests": "0+1x40", "rejected": "0x40", "failures": failures}
    values = {format_series(f"registry_integration_{name}_total", contract="api"): totals[name] for name in totals}
    assert_firing(tmp_path, [design], values, {"10m": [], "12m": [], "16m": names, "40m": names})


def test_a_route_about_dead_letters_covers_no_other_alerts():
    plan = build_plan(build_payments({"condition": "DLQ depth > 0", "channel": "slack", "target": "#payments"}))
    assert plan.routes == () and plan.unrouted[0].reason == "The record has no such alert."


@pytest.mark.long("telemetry")
@pytest.mark.parametrize("has_own_receiver", [False, True])
@pytest.mark.parametrize("percent", [0, 4, 25])
def test_after_a_breaker_closes_only_the_calls_since_then_count(tmp_path, percent, has_own_receiver):
    routes = [EVERYTHING, *[{"condition": "Error rate", "channel": "slack", "target": "#payments"}] * has_own_receiver]
    metrics = [ERRORS | {"threshold": "5", "lasting": "PT1M"}, BREAKER]
    # The report that says "closed" still has failures from before.
    failures = f"0x9 100+100x4 580+{percent}x15"
    values = simulate_outage(5, total=30)
    values[format_series("registry_integration_failures_total", contract="api")] = failures
    expected = [ERROR_RATE] if percent > 5 else []
    firing = {"15m": [ERROR_RATE], "16m": expected} if has_own_receiver else {"15m": [], "16m": []}
    firing |= {f"{minute}m": expected for minute in range(17, 30)}
    assert_firing(tmp_path, [build_subject(monitoring={"metrics": metrics, "alert_routes": routes})], values, firing)


@pytest.mark.long("telemetry")
@pytest.mark.parametrize(("fast_calls", "names"), [(100, []), (70, ["IntegrationLatency"])])
def test_calls_that_stay_slow_after_a_breaker_closes_alert(tmp_path, fast_calls, names):
    latency = {"name": "integration_latency_p99_ms", "condition": "above", "threshold": "500", "severity": "high"}
    values = simulate_outage(5, total=30)
    for limit, counts in (("500", f"0+100x9 900x4 900+{fast_calls}x15"), ("5000", "0+100x30"), ("+Inf", "0+100x30")):
        values[format_series("registry_integration_latency_ms_bucket", contract="api", le=limit)] = counts
    firing = {f"{minute}m": names for minute in range(16, 30)}
    assert_firing(tmp_path, [build_subject(monitoring={"metrics": [BREAKER, latency]})], values, firing)
