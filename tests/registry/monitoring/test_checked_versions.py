"""A synthetic check follows its environment. The judge is what the provider receives."""

from datetime import timedelta
from ipaddress import ip_network

import pytest
from django.urls import reverse
from django.utils import timezone

from registry.authoring import lifecycle
from registry.catalog import entries
from registry.models import Event, Release, SyntheticCheck, SyntheticCheckOutage
from registry.monitoring import synthetic_checks, synthetic_runs
from registry.releases import releases
from tests import sample_data
from tests.console.browsing import sign_in, text
from tests.registry.monitoring.pipeline import API, Pipeline, hold_production, serve

pytestmark = pytest.mark.long("monitoring")
CONTRACT = "payments-api"
OLD, NEW = "/production/health", "/production/new/health"


class Provider:
    def __init__(self):
        self.paths = set()
        self.broken_path = ""

    def respond(self, path):
        self.paths.add(path)
        return 503 if path == self.broken_path else 200, "{}"

    def await_calls(self):
        self.paths.clear()
        SyntheticCheck.objects.exclude(due_at=None).update(due_at=timezone.now())
        synthetic_runs.run_due()
        return self.paths


@pytest.fixture
def provider(settings, monkeypatch):
    settings.CHECK_NETWORKS = [ip_network("127.0.0.1/32")]
    monkeypatch.setattr(synthetic_runs, "SECOND_TRY_AFTER_S", 0)
    return Provider()


@pytest.fixture
def design_document(provider):
    document = sample_data.build_document()
    with serve(provider.respond) as url:
        for base_url in document["contracts"][0]["base_urls"]:
            base_url["url"] = f"{url}/{base_url['environment']}"
        yield document


@pytest.fixture
def production(approved, catalog):
    hold_production()
    environment = catalog.environments["production"]
    environment.refresh_from_db()
    return environment


@pytest.fixture
def pipeline(approved, production, ann, ada, sign):
    synthetic_checks.start(approved, production, CONTRACT, path="/health", by=ada)
    return Pipeline(ann, sign, ada)


def move(document):
    for base_url in document["contracts"][0]["base_urls"]:
        base_url["url"] += "/new"


def rename(document):
    document["contracts"][0]["name"] = "billing-api"


def roll_back(environment, by):
    releases.roll_back(Release.objects.filter(environment=environment).earliest("number"), by=by, reason="It fails.")


def read_check(pipeline, *fields):
    checks = pipeline.client.get(f"{API}/synthetic-checks").json()["checks"]
    [check] = [check for check in checks if (check["environment"], check["contract"]) == ("production", CONTRACT)]
    return [check[field] for field in fields]


@pytest.mark.long("monitoring")
def test_a_check_calls_what_is_served(pipeline, provider, approved, production, catalog, ada, zoe):
    synthetic_checks.start(approved, catalog.environments["staging"], CONTRACT, path="/health", by=ada)
    pipeline.approve(move)
    for provider.broken_path, state in ((NEW, "passed"), (OLD, "failed")):
        assert provider.await_calls() == {OLD, "/staging/new/health"}
        assert pipeline.read_gate("synthetic_checks", version="1.0") == state
    assert read_check(pipeline, "url")[0].endswith(OLD)
    releases.promote(approved, production, by=zoe)
    assert read_check(pipeline, "has_run_lately") == [False]
    assert NEW in provider.await_calls()
    events = Event.objects.filter(kind__in=("check.failed", "check.recovered")).order_by("id")
    assert [(event.kind, event.details["environment"]) for event in events] == [
        ("check.failed", "production"),
        ("check.recovered", "production"),
    ]
    roll_back(production, zoe)
    assert OLD in provider.await_calls()


def test_the_approved_version_is_called_where_nothing_is_served(pipeline, provider, approved, production, ada):
    def add_sandbox(document):
        base_urls = document["contracts"][0]["base_urls"]
        base_urls.append({"environment": "sandbox", "url": base_urls[0]["url"].replace("local", "sandbox")})

    sandbox = entries.save_environment(slug="sandbox", name="Sandbox", position=9, promoted_from=production, by=ada)
    pipeline.approve(add_sandbox)
    synthetic_checks.start(approved, sandbox, CONTRACT, path="/health", by=ada)
    pipeline.approve(move)
    assert not sandbox.releases.exists()
    assert provider.await_calls() == {OLD, "/sandbox/new/health"}


def test_a_check_pauses_while_its_contract_is_not_served(pipeline, provider, approved, production, ada, zoe):
    pipeline.approve(rename)
    assert synthetic_checks.start(approved, production, "billing-api", path="/billing", by=ada).is_paused
    provider.broken_path = OLD
    assert provider.await_calls() == {OLD}
    releases.promote(approved, production, by=zoe)
    assert read_check(pipeline, "is_paused", "outcome") == [True, "not_checked"]
    assert SyntheticCheckOutage.objects.get().ended_at
    assert provider.await_calls() == {"/production/billing"}
    assert pipeline.read_gate("synthetic_checks", require_results="true") == "passed"
    roll_back(production, zoe)
    assert provider.await_calls() == {OLD}


@pytest.mark.long("monitoring")
@pytest.mark.parametrize("way", ["console", "API"])
def test_a_paused_check_can_be_stopped(pipeline, provider, approved, production, ada, zoe, way):
    pipeline.approve(rename)
    releases.promote(approved, production, by=zoe)
    if way == "API":
        assert pipeline.client.delete(f"{API}/synthetic-checks/production/{CONTRACT}").status_code == 200
    else:
        client, stop_url = sign_in(ada), reverse("synthetic-check-stop", args=[approved.slug, "production", CONTRACT])
        page = client.get(reverse("integration", args=[approved.slug]), {"show": "checks"}, follow=True)
        assert "Paused. payments-api isn't live in Production." in text(page)
        assert stop_url in page.text
        client.post(stop_url)
    roll_back(production, zoe)
    assert provider.await_calls() == set()


def test_the_worker_pauses_a_check_that_failed_before_the_upgrade(pipeline, provider):
    SyntheticCheck.objects.update(contract="former-api", outcome="failed", target_hash="")
    assert provider.await_calls() == set()
    assert pipeline.read_gate("synthetic_checks") == "not_checked"


def test_the_check_of_a_retired_integration_does_not_run(pipeline, provider, approved, ann):
    provider.broken_path = OLD
    provider.await_calls()
    lifecycle.retire(approved, by=ann, reason="Replaced.")
    assert provider.await_calls() == set()
    assert read_check(pipeline, "is_running", "outcome") == [False, "not_checked"]
    assert SyntheticCheckOutage.objects.get().ended_at


def test_a_missed_run_keeps_its_outcome_but_is_no_evidence(pipeline, provider, monkeypatch):
    provider.await_calls()
    assert read_check(pipeline, "has_run_lately") == [True]
    later = timezone.now() + timedelta(minutes=20)
    monkeypatch.setattr(timezone, "now", lambda: later)
    assert read_check(pipeline, "outcome", "has_run_lately") == ["passed", False]
    assert pipeline.read_gate("synthetic_checks") == "not_checked"
    assert pipeline.read_gate("synthetic_checks", require_results="true") == "failed"
