"""Metrics: their values, and who may read them."""

import os
import re
import subprocess
import sys
import time
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest
from django.core.cache import cache
from django.db import connection
from django.test import Client
from django.utils import timezone

from registry import tasks
from registry.background import heartbeats
from registry.dead_letters import ledger
from registry.models import DeadLetterSource, Environment, Integration, LedgerReading, Person, Review
from tests import letters
from tests.api.checked import CheckedClient
from tests.api.conftest import TokenFactory, make_token_client
from tests.api.monitoring.scraping import scrape_metrics
from tests.queries import QueryLimit

pytestmark = pytest.mark.quick


@pytest.mark.slow
def test_metrics_count_integrations_reviews_and_releases(approved: Integration, client: Client) -> None:
    samples = scrape_metrics(client)
    assert {
        name: samples[name] for name in samples if name.startswith(("registry_i", "registry_re", "registry_outbox_w"))
    } == {
        "registry_integrations{state=active}": 1,
        "registry_reviews_open{}": 0,
        "registry_reviews_oldest_open_seconds{}": 0,
        "registry_releases_served{environment=local}": 1,
        "registry_releases_served{environment=staging}": 1,
        "registry_releases_served{environment=production}": 1,
        "registry_release_number{environment=local}": 1,
        "registry_release_number{environment=staging}": 1,
        "registry_release_number{environment=production}": 1,
        "registry_outbox_waiting{}": samples["registry_outbox_waiting{}"],
    }
    assert samples["registry_outbox_waiting{}"] > 0


@pytest.mark.slow
def test_an_open_review_has_an_age(review: Review, client: Client) -> None:
    samples = scrape_metrics(client)
    assert samples["registry_reviews_open{}"] == 1
    assert 0 < samples["registry_reviews_oldest_open_seconds{}"] <= time.time() - review.submitted_at.timestamp()


@pytest.mark.long("monitoring")
def test_metrics_report_dead_letters_and_ledger_imbalance(approved: Integration, ops: Person, client: Client) -> None:
    broker = letters.create_broker(Environment.objects.get(slug="production"))
    source = letters.create_source(approved, broker, by=ops, place="orders.dead", depth=7, looked_at=timezone.now())
    source.oldest_at = timezone.now() - timedelta(hours=1)
    source.trouble = "RabbitMQ does not answer."
    source.save()
    letters.create_letter(source)
    ledger.check()
    samples = scrape_metrics(client)
    labels = "environment=production,integration=orders-to-payments"
    assert samples["registry_ledger_imbalance{}"] == 0
    assert samples[f"registry_dead_letters{{{labels},state=open}}"] == 1
    assert samples[f"registry_dead_letter_depth{{{labels},place=orders.dead}}"] == 7
    assert samples[f"registry_dead_letter_oldest_seconds{{{labels},place=orders.dead}}"] == pytest.approx(3_600, abs=60)
    assert samples[f"registry_dead_letter_source_up{{{labels},place=orders.dead}}"] == 0
    DeadLetterSource.objects.update(harvested=3)
    assert ledger.check() == 2
    assert scrape_metrics(client)["registry_ledger_imbalance{}"] == 2


@pytest.mark.long("monitoring")
def test_metrics_report_the_age_of_the_ledger_check(approved: Integration, ops: Person, client: Client) -> None:
    hour_ago = timezone.now() - timedelta(hours=1)
    broker = letters.create_broker(Environment.objects.get(slug="production"))
    source = letters.create_source(approved, broker, by=ops, created_at=hour_ago)
    assert scrape_metrics(client)["registry_ledger_checked_seconds{}"] == pytest.approx(3_600, abs=60)
    ledger.check()
    assert scrape_metrics(client)["registry_ledger_checked_seconds{}"] < 60
    # Without new checks, the last result is returned together with its age.
    letters.create_letter(source)
    LedgerReading.objects.update(at=hour_ago)
    samples = scrape_metrics(client)
    assert samples["registry_ledger_checked_seconds{}"] == pytest.approx(3_600, abs=60)
    assert not [name for name in samples if name.startswith("registry_dead_letters{")]


@pytest.mark.slow
def test_scrape_does_not_query_dead_letter_tables(approved: Integration, client: Client) -> None:
    with QueryLimit(28) as statements:
        client.get("/metrics")
    sql = " ".join(statements)
    assert not re.search(r"registry_(deadletter|ledger)\b", sql)


@pytest.mark.long("monitoring")
def test_reads_of_settings_are_counted_by_result(
    approved: Integration, client: Client, issue_service_token: TokenFactory
) -> None:
    before = scrape_metrics(client)
    service = make_token_client(issue_service_token("order-service", "production")[1])
    etag = service.get("/api/v1/settings/orders-to-payments")["ETag"]
    service.get("/api/v1/settings/orders-to-payments", headers={"If-None-Match": etag})
    service.get("/api/v1/settings/other")
    CheckedClient().get("/api/v1/settings")
    after = scrape_metrics(client)
    grown = {
        result: after[key] - before.get(key, 0)
        for result in ("sent", "not_modified", "not_found", "token_refused")
        for key in [f"registry_settings_requests_total{{result={result}}}"]
    }
    assert grown == {"sent": 1, "not_modified": 1, "not_found": 1, "token_refused": 1}


@pytest.mark.slow
def test_requests_are_counted_by_route_and_never_by_address(db: None, client: Client) -> None:
    for number in range(5):
        client.get(f"/api/v1/integrations/some-{number}")
    client.generic("BREW", "/healthz/live")
    samples = scrape_metrics(client)
    key = "registry_http_requests_total{method=GET,route=api/v1/integrations/<name:slug>,status=401}"
    assert samples[key] >= 5
    assert not any("some-1" in name for name in samples)
    assert any("method=other" in name for name in samples)


@pytest.mark.parametrize(
    ("address", "headers", "status"),
    [
        ("127.0.0.1", {}, 200),
        ("::1", {}, 200),
        ("10.0.0.7", {}, 403),
        ("127.0.0.1", {"X-Forwarded-For": "10.0.0.7"}, 403),
        ("127.0.0.1", {"X-Real-IP": "10.0.0.7"}, 403),
        ("127.0.0.1", {"Via": "1.1 proxy"}, 403),
    ],
)
def test_metrics_are_local_only_by_default(
    db: None, client: Client, address: str, headers: dict[str, str], status: int
) -> None:
    assert client.get("/metrics", REMOTE_ADDR=address, headers=headers).status_code == status


def test_metrics_token_is_required_when_configured(db: None, client: Client, settings: Any) -> None:
    settings.METRICS_TOKEN = "let-me-see"
    for header, status in [("Bearer let-me-see", 200), ("Bearer other", 403), ("Bearer é", 403)]:
        assert client.get("/metrics", headers={"Authorization": header}).status_code == status
    assert client.get("/metrics").status_code == 403


def test_metrics_can_be_made_public(db: None, client: Client, settings: Any) -> None:
    settings.METRICS_OPEN = True
    assert client.get("/metrics", REMOTE_ADDR="10.0.0.7").status_code == 200


def test_request_metrics_are_served_while_the_database_is_down(
    db: None, client: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    from django.db import OperationalError

    def refuse(*args: Any) -> None:
        raise OperationalError("gone")

    with monkeypatch.context() as patch:
        patch.setattr(connection, "cursor", refuse)
        text = client.get("/metrics").content.decode()
    assert "registry_http_requests_total" in text
    assert "registry_database_up 0.0" in text.splitlines()


@pytest.mark.long("monitoring")
def test_counts_of_several_processes_are_summed(tmp_path: Path) -> None:
    script = "from api.monitoring.request_metrics import SETTINGS; SETTINGS.labels('sent').inc(2)"
    read = "from api.monitoring.request_metrics import render_request_metrics; print(render_request_metrics().decode())"
    environment = {**os.environ, "PROMETHEUS_MULTIPROC_DIR": str(tmp_path), "DJANGO_SETTINGS_MODULE": "server.settings"}
    for _ in range(2):
        subprocess.run([sys.executable, "-c", script], env=environment, check=True)
    process = subprocess.run([sys.executable, "-c", read], env=environment, check=True, capture_output=True, text=True)
    assert 'registry_settings_requests_total{result="sent"} 4.0' in process.stdout


@pytest.mark.long("monitoring")
def test_metrics_report_worker_silence(db: None, client: Client) -> None:
    cache.set(heartbeats.TASKS, time.time() - 90, None)
    assert 90 <= scrape_metrics(client)["registry_worker_silent_seconds{}"] < 120
    tasks.keep_time()
    assert scrape_metrics(client)["registry_worker_silent_seconds{}"] < 30
