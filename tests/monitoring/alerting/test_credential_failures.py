"""Calls that a service can't send for lack of its own credentials have failed, but not at the provider."""

import re
import time
from collections import Counter
from datetime import timedelta
from typing import Any

import pytest
from django.utils import timezone
from integration_registry import BearerToken, Registry
from sdk_contract.provider import Provider

from registry import tasks
from registry.accounts import tokens
from registry.authoring import integrations
from registry.models import Instance, Notice, System, TrafficMinute, TrafficTotal
from registry.releases import instances
from registry.releases.instances import Counters, IntegrationReport
from tests import sample_data, states
from tests.console.browsing import sign_in, text
from tests.console.marks import read, select
from tests.reporting import SLUG

CREDENTIALS = "Order Service can't get its credentials"
PROVIDER = "Calls to Payment Service fail"
PAGES = ("/problems/", f"/integrations/{SLUG}/", "/")


@pytest.fixture
def design_document():
    return sample_data.build_document(sla={"error_rate_percent": 1, "latency_p99_ms": 800})


@pytest.fixture
def report(approved, production, monkeypatch):
    """Each report adds its counts to the totals, a minute after the last one."""
    times = [timezone.now()]
    monkeypatch.setattr(timezone, "now", lambda: times[-1])
    totals: dict[str, Counter[str]] = {}
    system = System.objects.get(slug="order-service")

    def send(slug=SLUG, *, omits_counter=False, **counts):
        times.append(times[-1] + timedelta(minutes=1))
        totals.setdefault(slug, Counter(credential_failures=0)).update(counts)
        sent: dict[str, Any] = dict(totals[slug]) | ({"credential_failures": None} if omits_counter else {})
        instances.report(
            system=system,
            environment=production,
            instance=slug,
            sdk="x",
            started_at=times[0],
            integrations={slug: IntegrationReport(release=1, counters={"payments-api": Counters(**sent)})},
            features=frozenset(),
            now=times[-1],
        )
        tasks.announce_disruptions()

    tasks.announce_disruptions()
    return send


def list_notices(person):
    return list(Notice.objects.filter(person=person, kind__startswith="contract.").order_by("pk"))


def is_level_missed(browser):
    return bool(select(browser.get(f"/integrations/{SLUG}/"), "#promise-list [data-state=attention] [href$=health]"))


@pytest.mark.long("monitoring")
def test_the_outage_names_the_credentials_and_not_the_provider(report, oncall):
    report(calls=100, failures=100, credential_failures=100)
    browser = sign_in(oncall)
    for path in PAGES:
        page = text(browser.get(path))
        assert CREDENTIALS in page and re.search("100 (calls failed )?for lack of credentials", page)
        for untrue in (PROVIDER, "returned errors", "Stop retries", "Open the breaker"):
            assert untrue not in page
    assert read(browser.get("/problems/"), ".outage-contact") == ["Checkout"]
    assert is_level_missed(browser)
    map_page = text(browser.get("/landscape/"))
    assert "No credentials" in map_page and PROVIDER not in map_page


@pytest.mark.long("monitoring")
def test_only_the_callers_team_hears_of_it_and_of_its_end(report, cora, paul):
    report(calls=100, failures=100, credential_failures=100)
    for _ in range(18):
        report(calls=100)
    broken, recovered = list_notices(cora)
    assert broken.title == "Broken: Credentials of Order Service in Production"
    assert "100 for lack of credentials" in broken.text
    assert recovered.title == "Recovered: Credentials of Order Service in Production"
    assert "Few or no calls have failed" in recovered.text
    assert not list_notices(paul)


@pytest.mark.long("monitoring")
def test_a_provider_that_returns_without_its_route_has_not_recovered(report, cora):
    report(calls=100, failures=100, not_found=0)
    for _ in range(18):
        report(calls=100, not_found=100)
    assert [notice.kind for notice in list_notices(cora)] == ["contract.broken"]
    for _ in range(18):
        report(calls=100)
    assert [notice.kind for notice in list_notices(cora)] == ["contract.broken", "contract.recovered"]


@pytest.mark.long("monitoring")
def test_it_is_not_merged_with_another_caller_of_the_provider(report, ann, sign, oncall, paul):
    other = integrations.create(name="Refunds", slug="refunds", document=sample_data.build_document(), by=ann)
    states.approve(states.submit(other.revisions.get(), by=ann), sign)
    report(calls=100, failures=100, credential_failures=100)
    report("refunds", calls=100, failures=100)
    page = text(sign_in(oncall).get("/problems/"))
    assert CREDENTIALS in page and PROVIDER in page and page.count("Stop retries") == 1
    [notice] = list_notices(paul)
    assert notice.title == "Broken: Payment Service in Production" and "credentials" not in notice.text


@pytest.mark.parametrize(
    ("counts", "title", "sentences"),
    [
        ({"failures": 100, "credential_failures": 60}, PROVIDER, [": 60 for lack of credentials", "returned errors"]),
        ({"failures": 100, "credential_failures": 80, "timeouts": 20}, PROVIDER, [": 80 for lack of", "timeout"]),
        ({"failures": 61, "credential_failures": 60}, CREDENTIALS, [": 60 for lack of credentials"]),
        ({"failures": 40, "credential_failures": 500}, CREDENTIALS, ["40 recent failures: 40 for lack of"]),
    ],
)
def test_a_mix_names_the_provider_only_if_the_sent_calls_fail_too(report, oncall, counts, title, sentences):
    report(calls=100, **counts)
    page = text(sign_in(oncall).get("/problems/"))
    assert [known for known in (CREDENTIALS, PROVIDER) if known in page] == [title]
    assert [sentence for sentence in sentences if sentence not in page] == []


@pytest.mark.long("monitoring")
def test_the_latest_failures_decide(report, oncall):
    browser = sign_in(oncall)
    report(calls=100, failures=100)
    report(calls=100, failures=100, credential_failures=100)
    assert CREDENTIALS in text(browser.get("/problems/"))
    report(calls=100, failures=100)
    assert PROVIDER in text(browser.get("/problems/"))


@pytest.mark.long("monitoring")
def test_a_counter_that_was_left_out_catches_up_once(report, oncall):
    report(calls=100, failures=100, credential_failures=100, omits_counter=True)
    report()
    report(omits_counter=True)
    report()
    assert sum(TrafficMinute.objects.values_list("credential_failures", flat=True)) == 100
    assert CREDENTIALS in text(sign_in(oncall).get("/problems/"))


@pytest.mark.long("monitoring")
def test_an_unsent_call_is_no_attempt(report):
    report(calls=100, failures=100, credential_failures=100)
    assert TrafficTotal.objects.values_list("failures", "attempts", "failed_attempts").get() == (100, 0, 0)


@pytest.mark.long("monitoring")
def test_the_python_sdk_reports_a_dead_token_endpoint(transactional_db, live_server, approved, production, ada, oncall):
    def fetch_token():
        raise ConnectionError("The token endpoint is down.")

    system = System.objects.get(slug="order-service")
    _, secret = tokens.issue_service(name="orders", system=system, environment=production, by=ada)
    with Provider() as provider, Registry(live_server.url, secret) as registry:
        integration = registry.integration(SLUG, wait_s=10)
        client = integration.http("payments-api", base_url=provider.url, credentials=BearerToken(fetch_token))
        # The answer to the first report announces the counter.
        deadline = time.monotonic() + 10
        while not Instance.objects.exists() and time.monotonic() < deadline:
            time.sleep(0.1)
        for _ in range(30):
            with pytest.raises(ConnectionError):
                client.get("/")
    assert not provider.seen
    page = text(sign_in(oncall).get(f"/integrations/{SLUG}/"))
    assert CREDENTIALS in page and is_level_missed(sign_in(oncall))
    assert ": 30 for lack of credentials" in page and "Open in" not in page
