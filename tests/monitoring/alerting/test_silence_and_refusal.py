"""Neither missing data nor refused calls pass as health, as promtool evaluates the rules."""

import json
from dataclasses import replace

import pytest
import yaml

from registry.monitoring.rendering.subject import ServedVersion, build_plan
from tests.registry.monitoring.rendering.subjects import (
    BREAKER,
    ERROR_RATE,
    ERRORS,
    EVERYTHING,
    FAST,
    OPEN,
    build_subject,
)
from tests.registry.monitoring.rendering.tools import assert_firing, assert_tools_accept, format_series, write
from tests.server.alert_tools import promtool

GAP = "stale _x29"
REFUSED = {"name": "integration_calls_refused_percent", "condition": "above", "threshold": "50"}
MISSING = {"name": "integration_call_data_missing", "condition": "equals", "threshold": "1", "lasting": "PT2M"}


def count(name, contract="api"):
    return format_series(f"registry_integration_{name}", contract=contract)


@pytest.mark.long("monitoring")
@pytest.mark.programs
@pytest.mark.parametrize("registry_up", [f"1x9 {GAP} 1x9", "1x9 0x29 1x9"], ids=["process", "database"])
def test_each_firing_alert_outlasts_an_outage_of_the_registry(tmp_path, registry_up):
    gauges = [
        {"name": f"integration_{name}", "condition": "above", "threshold": "0"}
        for name in ("dlq_depth", "consumer_lag")
    ]
    metrics = [BREAKER, ERRORS, REFUSED, *gauges]
    subject = build_subject(sla={"availability_percent": "99.9"}, monitoring={"metrics": metrics})
    values = {
        "registry_database_up": registry_up,
        count("requests_total"): f"0+100x9 {GAP} 1000+100x9",
        count("failures_total"): f"0+30x9 {GAP} 300x9",
        count("refused_total"): f"0+60x9 {GAP} 600x9",
        count("rejected_total"): f"0x9 {GAP} 0x9",
        count("circuit_open", "other"): f"1x9 {GAP} 0x9",
        format_series("registry_dead_letters_waiting", place="dead"): f"1x9 {GAP} 0x9",
        format_series("registry_consumer_lag", topic="orders"): f"1x9 {GAP} 0x9",
        format_series("registry_synthetic_check_up", contract="api"): f"0x9 {GAP} 1x9",
    }
    names = [OPEN, ERROR_RATE, FAST]
    names += [f"Integration{name}" for name in ("DeadLetters", "ConsumerLag", "CheckFailed", "CallsRefused")]
    assert_firing(tmp_path, [subject], values, {f"{minute}m": names for minute in range(9, 42)} | {"45m": []})


@pytest.mark.long("monitoring")
@pytest.mark.programs
def test_missing_data_alerts_in_production_until_an_instance_reports(tmp_path):
    subject = build_subject(monitoring={"metrics": [MISSING, REFUSED], "alert_routes": [EVERYTHING]})
    served = tuple(ServedVersion(place, "1.0", subject.record) for place in ("staging", "production"))
    values = {format_series("registry_integration_instances"): "2 2 stale _ _ _ 1"}
    firing = {"3m": [], "4m": ["production"], "6m": []}
    assert_firing(tmp_path, [replace(subject, served=served)], values, firing, by="environment")
    assert_tools_accept(tmp_path)
    assert (tmp_path / "alertmanager-routes.yml").read_text().count("IntegrationDataMissing") == 3


@pytest.mark.programs
def test_an_alert_says_that_its_breaker_is_forced_open(tmp_path):
    tests = yaml.safe_load(write([build_subject(monitoring={"metrics": [BREAKER]})], tmp_path)["prometheus-rule-tests"])
    test = tests["tests"][0]
    forced = format_series("registry_integration_circuit_forced_open", environment="raised", contract="tested")
    test["input_series"].append({"series": forced, "values": "1x10"})
    summary = "Orders to payments: open circuit breaker, while an override holds the breaker of tested open (raised)"
    test["alert_rule_test"][0]["exp_alerts"][0]["exp_annotations"]["summary"] = summary
    (tmp_path / "test.yml").write_text(json.dumps(tests))
    assert "SUCCESS" in promtool("test", "rules", "test.yml", cwd=tmp_path)


@pytest.mark.parametrize(
    ("name", "threshold", "unit", "meaning"),
    [
        ("latency_p99_ms", "800", "ms", "latency p99 above 800 ms, estimated between 500 and 1000 ms"),
        ("latency_p99_ms", "1", "s", "latency p99 above 1000 ms"),
        ("consumer_lag", "60", "seconds", "consumer lag above 60 messages"),
    ],
)
def test_an_alert_says_what_is_really_compared(name, threshold, unit, meaning):
    metric = {"name": f"integration_{name}", "condition": "above", "threshold": threshold, "unit": unit}
    assert build_plan(build_subject(monitoring={"metrics": [metric]})).alerts[0].meaning == meaning
