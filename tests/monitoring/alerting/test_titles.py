"""The words for an alert on pages."""

import pytest

from registry.design.alerts import signals
from registry.design.alerts.listing import ERROR_ALERTS
from registry.models import Alert

OWN_RULES = {signal.alert for signal in (*signals.SIGNALS.values(), signals.SYNTHETIC_CHECK, signals.CUSTOM)}


def test_each_of_the_registrys_rules_has_a_title_of_its_own() -> None:
    names = OWN_RULES | set(ERROR_ALERTS)
    titles = {Alert(name=name).title for name in names}
    assert len(titles) == len(names)
    assert [title for title in titles if "integration" in title.lower()] == []


@pytest.mark.parametrize(
    ("name", "title"),
    [
        ("IntegrationErrorRate", "Too many calls fail"),
        ("IntegrationCircuitOpen", "A circuit breaker is open"),
        ("KubeAPIErrorsHigh", "Kube API errors high"),
        ("HTTP5xxRate", "HTTP 5xx rate"),
        ("TooManyPVCs", "Too many PVCs"),
        ("HighP99Latency", "High P99 latency"),
        ("EC2InstanceDown", "EC2 instance down"),
        ("disk_almost_full", "Disk almost full"),
        ("Checkout is slow (EU)", "Checkout is slow (EU)"),
        ("ÜberlastZahlung", "ÜberlastZahlung"),
        ("", "An alert without a name"),
    ],
)
def test_a_rules_name_becomes_words(name: str, title: str) -> None:
    assert Alert(name=name).title == title


@pytest.mark.parametrize(
    ("name", "condition"),
    [("IntegrationErrorRate", "error rate below 1 %"), ("IntegrationCircuitOpen", "open circuit breaker equals 0")],
)
def test_a_reversed_condition_does_not_get_the_usual_title(name: str, condition: str) -> None:
    alert = Alert(name=name, summary=f"Orders: {condition} (production)")
    assert (alert.title, alert.detail) == ("A metric is past its limit", condition.capitalize())


def test_only_the_registrys_own_summaries_are_shortened() -> None:
    summary = "Orders: 40 % of calls failed in the last 5 minutes (production)"
    assert Alert(name="IntegrationErrorRate", summary=summary).detail == "40 % of calls failed in the last 5 minutes"
    assert Alert(name="OrdersFail", summary=summary).detail == summary
