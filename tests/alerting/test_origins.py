"""An alert with production's label only rolls production back if production has that trouble."""

from datetime import timedelta

import pytest
from django.utils import timezone
from model_bakery import baker

from registry.design.alerts.signals import CUSTOM, MISSING_DATA, SIGNALS, SYNTHETIC_CHECK
from registry.formats.monitoring.inputs import INPUTS
from registry.models import (
    Alert,
    ConsumerLag,
    Environment,
    FileFeed,
    FileRun,
    IndexedTopic,
    Integration,
    Release,
    RuleReading,
    SyntheticCheck,
)
from registry.services.live.instances import Breaker, Counters
from registry.services.monitoring import alerts
from registry.services.monitoring.alert_origins.measures import MEASURES
from tests import letters
from tests.alerting import versions
from tests.alerting.versions import Design
from tests.overviews.transfers import build_contract
from tests.registry.services.live.safeguarded import report
from tests.reporting import send_report

THRESHOLDS = {
    "requests_total": 500,
    "latency_p99_ms": 500,
    "dlq_depth": 5,
    "consumer_lag": 5,
    "calls_refused_percent": 9,
    "scheduled_file_missing": 0,
}


@pytest.fixture
def watched(approved, ann, sign):
    document = Design().build_document()
    metric = {"type": "gauge", "condition": "above", "severity": "critical", "lasting": "PT2M"}
    for name, threshold in THRESHOLDS.items():
        document["monitoring"]["metrics"].append(metric | {"name": f"integration_{name}", "threshold": str(threshold)})
    document["monitoring"]["roll_back_on_alert"] = True
    calls = document["contracts"][0]
    files = build_contract("file", calls["consumer"], calls["provider"], written_by="provider")
    files["definition"] |= {"schedule": "daily at 02:00 UTC", "deadline": "04:00 UTC"}
    document["contracts"].append(files | {"name": "daily", "authentication": calls["authentication"]})
    revision = versions.approve(document, ann, sign)
    baker.make(IndexedTopic, revision=revision, name="orders", broker="streams", consumer_groups=["billing"])
    send_report("calm", counters={"payments-api": Counters(300, 6, latency=(300, *[0] * 13))})


def break_everything(slug):
    environment, integration, now = Environment.objects.get(slug=slug), Integration.objects.get(), timezone.now()
    counters = Counters(9_000, 4_000, refused=4_000, latency=(*[0] * 10, 9_000, 0, 0, 0))
    send_report(environment=slug, counters={"payments-api": counters}, breakers={"payments-api": Breaker("open", now)})
    broker = letters.create_broker(environment, slug="streams")
    letters.create_source(integration, broker, mode="counts", depth=9)
    baker.make(ConsumerLag, broker=broker, topic="orders", consumer_group="billing", messages=9)
    baker.make(SyntheticCheck, integration=integration, environment=environment, outcome="failed", due_at=now)
    feed = baker.make(FileFeed, integration=integration, environment=environment, contract="daily", reported_since=now)
    baker.make(FileRun, feed=feed, due_at=now, outcome="missing", is_watched=True)


def list_rolled_back():
    return list(Release.objects.filter(kind=Release.Kind.ROLLED_BACK).values_list("environment__slug", flat=True))


def test_each_kind_of_alert_names_its_input_and_can_be_measured():
    signals = {*SIGNALS.values(), SYNTHETIC_CHECK, CUSTOM}
    assert all(INPUTS[signal] for signal in signals)
    assert signals - MEASURES.keys() == {CUSTOM, MISSING_DATA}


@pytest.mark.slow
@pytest.mark.parametrize("label", ["production", "prod"])
def test_every_kind_of_alert_counts_where_its_trouble_is(watched, oncall, label):
    break_everything("staging")
    for minutes, signal in enumerate(MEASURES):
        report(oncall, name=signal.alert, minutes=minutes, environment=label)
    assert dict(Alert.objects.values_list("name", "environment__slug")) == {
        signal.alert: "staging" for signal in MEASURES
    }
    alerts.review_moved()
    assert list_rolled_back() == []
    break_everything("production")
    for minutes, signal in enumerate(MEASURES, start=15):
        report(oncall, name=signal.alert, minutes=minutes, environment=label, severity="high")
    names = Alert.objects.filter(environment__slug="production").values_list("name", flat=True)
    assert set(names) == {signal.alert for signal in MEASURES}
    report(oncall, minutes=29, environment=label)
    assert list_rolled_back() == ["production"]


@pytest.mark.slow
def test_trouble_that_spreads_to_production_counts_after_the_signed_time(watched, oncall, monkeypatch):
    break_everything("staging")
    report(oncall, name="IntegrationLatency", minutes=-60)
    break_everything("production")
    alerts.review_moved()
    assert list_rolled_back() == []
    later = timezone.now() + timedelta(minutes=2)
    monkeypatch.setattr(timezone, "now", lambda: later)
    alerts.review_moved()
    assert list_rolled_back() == ["production"]


@pytest.mark.slow
def test_what_prometheus_says_of_its_labels_decides_doubtful_cases(watched, oncall):
    RuleReading.objects.create(read_at=timezone.now(), scrapes_registry=True, overwritten_at=timezone.now())
    report(oncall)
    assert (Alert.objects.get().environment, list_rolled_back()) == (None, [])
    RuleReading.objects.update(overwritten_at=None)
    break_everything("staging")
    report(oncall, minutes=5)
    assert list_rolled_back() == ["production"]
