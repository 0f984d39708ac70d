"""Staging's outage is Staging's alert in a real Prometheus, whatever labels the scrape job sets."""

from itertools import count

import pytest
from django.utils import timezone
from model_bakery import baker

from registry.design.alerts.signals import CUSTOM, MISSING_DATA
from registry.models import (
    Alert,
    ConsumerLag,
    Environment,
    FileFeed,
    FileRun,
    IndexedTopic,
    Integration,
    SyntheticCheck,
)
from registry.monitoring.rendering.inputs import INPUTS
from registry.releases.instances import Breaker, Counters
from tests import letters
from tests.monitoring.alerting import versions
from tests.monitoring.alerting.servers import wait_for
from tests.monitoring.alerting.versions import Design
from tests.overviews.transfers import build_contract
from tests.reporting import send_report

pytestmark = pytest.mark.long("telemetry")

THRESHOLDS = {
    "requests_total": 500,
    "latency_p99_ms": 500,
    "dlq_depth": 5,
    "consumer_lag": 5,
    "calls_refused_percent": 9,
    "scheduled_file_missing": 0,
    "call_data_missing": 0,
}
ALL_ALERTS = {signal.alert for signal in INPUTS.keys() - {CUSTOM, MISSING_DATA}} | {"IntegrationErrorBudget1h"}
PRODUCTION = {"environment": "production"}
SCRAPES = {
    "no label": ({}, {"honor_labels": False}),
    "honored labels": (PRODUCTION, {"honor_labels": True}),
    "target label": (PRODUCTION, {"honor_labels": False}),
    "relabeled": ({}, {"metric_relabel_configs": [{"target_label": "environment", "replacement": "production"}]}),
}
"""The labels of the target, and the settings of the job."""


@pytest.fixture
def watched(approved, ann, sign):
    document = Design().build_document()
    metric = {"type": "gauge", "condition": "above", "severity": "critical", "lasting": "PT0S"}
    for name, threshold in THRESHOLDS.items():
        document["monitoring"]["metrics"].append(metric | {"name": f"integration_{name}", "threshold": str(threshold)})
    # The breaker's alert would replace those that have no receiver of their own.
    route = {"condition": "Latency", "channel": "webhook", "target": "https://example.com/platform"}
    document["monitoring"]["alert_routes"].append(route)
    document["sla"]["availability_percent"] = "99.9"
    calls = document["contracts"][0]
    files = build_contract("file", calls["consumer"], calls["provider"], written_by="provider")
    files["definition"] |= {"schedule": "daily at 02:00 UTC", "deadline": "04:00 UTC"}
    document["contracts"].append(files | {"name": "daily", "authentication": calls["authentication"]})
    revision = versions.approve(document, ann, sign)
    baker.make(IndexedTopic, revision=revision, name="orders", broker="streams", consumer_groups=["billing"])


def break_all_but_calls(slug):
    environment, integration, now = Environment.objects.get(slug=slug), Integration.objects.get(), timezone.now()
    broker = letters.create_broker(environment, slug="streams")
    letters.create_source(integration, broker, mode="counts", depth=9)
    baker.make(ConsumerLag, broker=broker, topic="orders", consumer_group="billing", messages=9)
    baker.make(SyntheticCheck, integration=integration, environment=environment, outcome="failed", due_at=now)
    feed = baker.make(FileFeed, integration=integration, environment=environment, contract="daily", reported_since=now)
    baker.make(FileRun, feed=feed, due_at=now, outcome="missing", is_watched=True)


def report_calls(step):
    """All of Production's few calls succeed. Staging has many slow ones, of which many fail."""
    now = timezone.now()
    calm = Counters(step, latency=(step, *[0] * 13))
    send_report("calm", counters={"payments-api": calm}, breakers={"payments-api": Breaker("closed", now)})
    calls, failed = 9_000 * step, 4_000 * step
    failing = Counters(calls, failed, refused=failed, latency=(*[0] * 10, calls, 0, 0, 0))
    breakers = {"payments-api": Breaker("open", now)}
    send_report(environment="staging", counters={"payments-api": failing}, breakers=breakers)


@pytest.mark.parametrize("scrape", SCRAPES)
def test_every_kind_of_alert_names_the_environment_of_its_trouble(monitoring, watched, scrape):
    def change_job(configuration):
        [job] = configuration["scrape_configs"]
        job["static_configs"][0]["labels"], settings = SCRAPES[scrape]
        job |= settings

    def has_all_alerts():
        report_calls(next(steps))
        return set(Alert.objects.values_list("name", flat=True)) >= ALL_ALERTS

    steps = count(1)
    monitoring.edit("prometheus", change_job)
    break_all_but_calls("staging")
    report_calls(next(steps))
    wait_for(lambda: monitoring.query("registry_integration_instances"))
    assert monitoring.sync() == 0
    wait_for(has_all_alerts)
    alerts = {(alert["labels"]["alertname"], alert["labels"]["environment"]) for alert in monitoring.list_alerts()}
    assert alerts == {(name, "staging") for name in ALL_ALERTS}
    wait_for(lambda: monitoring.list_teams(environment="staging") == {"checkout", "payments", "platform"})
