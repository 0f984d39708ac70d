import pytest
from django.test import Client
from django.utils import timezone

from registry.accounts import tokens
from tests.monitoring.alerting.servers import run_monitoring
from tests.monitoring.alerting.versions import SLUG, Design


@pytest.fixture
def design_document():
    return Design().build_document()


@pytest.fixture
def production(catalog):
    return catalog.environments["production"]


@pytest.fixture
def monitoring(transactional_db, live_server, approved, oncall, settings, tmp_path):
    settings.PUBLIC_URL = live_server.url
    with run_monitoring(tmp_path, live_server.url, oncall) as running:
        yield running


@pytest.fixture
def report_breaker(catalog, production, ada):
    """Returns a function with which an instance in production reports the breaker of the contract that it is served."""
    _, secret = tokens.issue_service(
        name="Orders", system=catalog.systems["order-service"], environment=production, by=ada
    )
    client, started_at = Client(headers={"authorization": f"Bearer {secret}"}), timezone.now().isoformat()

    def report(state):
        served = client.get(f"/api/v1/settings/{SLUG}").json()
        breakers = {name: {"state": state, "since": started_at} for name in served["contracts"]}
        integration = {"release": served["release"], "content_hash": served["content_hash"], "breakers": breakers}
        body = {"instance": "one", "sdk": "python", "started_at": started_at, "integrations": {SLUG: integration}}
        assert client.post("/api/v1/instances", body, content_type="application/json").status_code < 300

    return report
