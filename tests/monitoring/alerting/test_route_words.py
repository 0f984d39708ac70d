"""A route without a list is only accepted if it gets what its words mean. Each text is built from its meaning."""

import random

import pytest

from registry.design.alerts.routes import plan_alerts
from registry.design.rules import check
from tests.monitoring.alerting.callers import (
    ALL,
    BREAKER,
    CHECK,
    ERRORS,
    FAST,
    LAG,
    LATENCY,
    LETTERS,
    SLOWER,
    SLOWEST,
    build_caller,
)

BUDGET, CRITICAL = {FAST, SLOWER, SLOWEST}, {BREAKER, FAST}
PLAIN = {
    "circuit breaker open": {BREAKER},
    "breaker": {BREAKER},
    "latency": {LATENCY},
    "high latency": {LATENCY},
    "p99 > 1 s": {LATENCY},
    "latency above 1,000 ms": {LATENCY},
    "DLQ depth > 0": {LETTERS},
    "dead letters": {LETTERS},
    "consumer lag above the threshold": {LAG},
    "errors": {ERRORS} | BUDGET,
    "error rate above the threshold": {ERRORS} | BUDGET,
    "synthetic check": {CHECK},
    "critical alerts": CRITICAL,
    "medium": {LATENCY, SLOWEST},
    "any alert of this integration": ALL,
}
OTHERS = {
    "error rate > 5 % for 5 minutes": {ERRORS},
    "error budget": BUDGET,
    "critical errors": {FAST},
    "Latenz": {LATENCY},
    "erreurs": {ERRORS} | BUDGET,
    "遅延": {LATENCY},
    "🔥": CRITICAL,
    "the provider is down": {BREAKER, ERRORS, CHECK},
    # The record has no such alerts.
    "latency > 2 s": set(),
    "latency below 1000 ms": set(),
    "latency > 1000 %": set(),
    "lag > 1000 seconds": set(),
    "lag > 429": set(),
    "breaker open for 10 minutes": set(),
    "breaker closed": set(),
    "database latency": set(),
    "high CPU": set(),
}
NEGATIONS = (
    *("anything except {}", "all but {}", "not {}", "non-{}", "no {}", "never {}", "ignore {}", "{} excluded"),
    *("everything, save {}", "all alerts minus {}", "all - {}", "!{}", "-{}", "≠ {}", "all \\ {}", "{}: no", "~~{}~~"),
    *("alles außer {}", "tout sauf {}", "alles behalve {}", "всё, кроме {}", "{}以外", "{} ❌"),
)
CONDITIONS = ("{} at night", "{} in staging", "{} (only at weekends)", "{} unless planned")


def draw_text(draw):
    """Return a text and the alerts that it means, or None if no list of alerts can do what it says."""
    phrases = draw.sample([*PLAIN.items(), *PLAIN.items(), *OTHERS.items()], draw.choice([1, 1, 2, 3]))
    text = draw.choice([" or ", ", ", " and ", "; "]).join(phrase for phrase, _ in phrases)
    meant = set().union(*(keys for _, keys in phrases))
    form = draw.random()
    if form < 0.4:
        return draw.choice(NEGATIONS).format(text), ALL - meant
    if form < 0.5:
        return draw.choice(CONDITIONS).format(text), None
    return draw.choice([text, text.upper(), f"{text}."]), meant


def judge(condition):
    """Return whether the route can be submitted, and the alerts that it gets."""
    record = build_caller("one", {"a": []}, condition=condition).record
    errors = [finding for finding in check(record) if finding.severity == "error" and "alert_routes" in finding.path]
    plan = plan_alerts(record, "one")
    routed = {alert.key for alert in plan.alerts if plan.list_receivers(alert)}
    return "alert-route-misleading" not in {error.code for error in errors}, routed


@pytest.mark.long("monitoring")
@pytest.mark.parametrize("seed", range(3))
def test_an_accepted_route_gets_what_its_words_mean(seed):
    draw = random.Random(seed)
    accepted: list[object] = []
    wrong: list[object] = []
    for text, meant in (draw_text(draw) for _ in range(150)):
        is_accepted, routed = judge(text)
        if is_accepted:
            (accepted if routed == meant else wrong).append(text)
    assert wrong == []
    assert len(accepted) > 10


@pytest.mark.parametrize("text", PLAIN)
def test_plain_words_need_no_list(text):
    assert judge(text) == (True, PLAIN[text])
