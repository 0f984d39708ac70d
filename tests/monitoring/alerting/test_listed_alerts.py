"""A route with a list gets exactly the listed alerts, as amtool judges the files. Words only propose a list."""

import random
import subprocess

import pytest
import yaml

from registry.design.alerts.proposals import propose_alerts
from registry.design.alerts.routes import plan_alerts
from registry.design.record import documents
from registry.design.rules import check
from registry.monitoring.rendering.alertmanager import BUILT_IN_REGISTRY, build_configuration, render_alertmanager
from registry.monitoring.rendering.prometheus_rules import render_prometheus_rules
from registry.monitoring.rendering.proof_rules import TEST_ALERT
from tests.monitoring.alerting.callers import (
    ALL,
    BREAKER,
    BUDGETS,
    CHECK,
    ERRORS,
    FAST,
    LAG,
    LATENCY,
    LETTERS,
    METRICS,
    SLOWER,
    SLOWEST,
    build_caller,
)
from tests.programs import find_program


def check_routing(folder, callers, **other_labels):
    (folder / "alertmanager.yml").write_text("".join(render_alertmanager(callers)))
    command = [find_program("amtool"), "config", "routes", "test", "--config.file=alertmanager.yml"]
    for caller in callers:
        [group] = yaml.safe_load("".join(render_prometheus_rules([caller])))["groups"]
        rules = [rule for rule in group["rules"] if "metric" in rule["labels"]]
        assert len(rules) >= len(ALL)
        for rule in rules:
            labels = rule["labels"] | {"alertname": rule["alert"], "environment": "production"} | other_labels
            answer = subprocess.check_output([*command, *map("=".join, labels.items())], cwd=folder, text=True)
            receivers = [name for name in answer.strip().split(",") if name not in ("unrouted", BUILT_IN_REGISTRY)]
            key = BUDGETS.get(rule["alert"], labels["metric"])
            routes = caller.record.monitoring.alert_routes
            assert sorted(receivers) == [f"slack: {route.target}" for route in routes if key in route.alerts], labels


@pytest.mark.long("monitoring")
@pytest.mark.programs
@pytest.mark.parametrize("seed", range(4))
def test_each_alert_arrives_once_where_it_is_ticked(tmp_path, seed):
    draw = random.Random(seed)
    own_names = ["declined", "error_budget"]
    own_metrics = [{"name": name, "condition": "above", "threshold": "1"} for name in own_names]
    keys = [*sorted(ALL), *own_names]
    common = {team: draw.sample(keys, draw.randint(1, 9)) for team in "abcdefghijkl"}
    callers = []
    for slug in ("one", "two", "three"):
        metrics = [
            metric | {"severity": draw.choice(["critical", "high", "medium"])} for metric in METRICS + own_metrics
        ]
        ticks = {
            team: draw.choice([usual, usual, draw.sample(keys, 5), ["no alerts"]]) for team, usual in common.items()
        }
        callers.append(build_caller(slug, ticks, metrics))
    check_routing(tmp_path, callers)


@pytest.mark.long("monitoring")
@pytest.mark.programs
def test_callers_without_the_slower_budget_still_share_an_outage(tmp_path):
    callers = [build_caller(slug, {"a": [ERRORS, FAST]}) for slug in ("one", "two")]
    check_routing(tmp_path, callers)
    check_routing(tmp_path, callers, alertname=TEST_ALERT)
    assert [route["group_by"] for route in build_configuration(callers).routes] == [["environment"]]


def test_listing_what_the_words_select_changes_no_route():
    by_words, by_list = (build_configuration([build_caller("one", {"a": keys})]) for keys in ([], sorted(ALL)))
    assert by_words == by_list


def list_findings(record):
    return [finding for finding in check(record) if finding.code == "alert-route-misleading"]


@pytest.mark.parametrize(
    ("condition", "meant"),
    [
        ("Error rate > 5%", {ERRORS}),
        ("Error rate > 50%", {ERRORS}),
        ("Provider is down", {BREAKER, ERRORS, CHECK}),
        ("Provider not responding", {BREAKER, ERRORS, CHECK}),
        ("Failed messages", {LETTERS}),
        ("Everything except dead letters", ALL - {LETTERS}),
        ("All but latency and lag", ALL - {LATENCY, LAG}),
        ("Non-critical alerts", ALL - {BREAKER, FAST}),
        ("High or above", ALL - {LATENCY, SLOWEST}),
        ("Certificate expires in 14 days", set()),
        ("High CPU", set()),
        ("Health check failed", {CHECK}),
        ("Error budget burns", {FAST, SLOWER, SLOWEST}),
        ("DLQ depth > 100", {LETTERS}),
        ("Lag below 1000", {LAG}),
        ("Lag > 1000 seconds", {LAG}),
        ("p99 > 2s", {LATENCY}),
        ("Response time above 1 s", {LATENCY}),
        ("Breaker open for 10 minutes", {BREAKER}),
        ("Breaker open > 5 min", {BREAKER}),
    ],
)
def test_misleading_words_need_a_list_which_is_proposed(condition, meant):
    record = build_caller("one", {"a": []}, condition=condition).record
    [finding] = list_findings(record)
    assert finding.severity == "error"
    assert {alert.key for alert in propose_alerts(condition, plan_alerts(record, "one").alerts, "one")} == meant


@pytest.mark.parametrize("condition", ["Anything except latency", "Alles außer latency", "Errors > 5 % and lag > 1000"])
def test_a_guess_is_no_repair(condition):
    [finding] = list_findings(build_caller("one", {"a": []}, condition=condition).record)
    assert finding.repair is None


@pytest.mark.parametrize(
    ("condition", "meant"),
    [
        ("Error rate > 5%", {ERRORS}),
        ("Error rate > 50%", {ERRORS}),
        ("Error budget", {FAST, SLOWER, SLOWEST}),
        ("Lag below 1000", {LAG}),
        ("Breaker open for 10 minutes", {BREAKER}),
        ("Missing files", set()),
    ],
)
def test_understood_words_get_a_repair(condition, meant):
    record = build_caller("one", {"a": []}, condition=condition).record
    [finding] = list_findings(record)
    for pointer, plain in finding.repair.values:
        record = documents.replace_value(record, pointer, plain)
    plan = plan_alerts(record, "one")
    assert {alert.key for alert in plan.alerts if plan.list_receivers(alert)} == meant
    assert list_findings(record) == []


@pytest.mark.parametrize(
    "condition",
    [
        "Circuit breaker open",
        "DLQ depth > 0",
        "Any alert of this integration",
        "Critical alerts",
        "Errors",
        "High latency",
        "p99 > 1 s",
        "Lag > 1,000 or dead letters",
    ],
)
def test_true_words_get_no_finding(condition):
    assert list_findings(build_caller("one", {"a": []}, condition=condition).record) == []
