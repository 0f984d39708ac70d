"""Breaks one real part at a time. Exactly the promises that depend on it change, and none holds without evidence."""

import secrets
from datetime import timedelta
from ipaddress import ip_network
from typing import Any

import httpx
import pytest
import redis
from django.test import Client
from django.utils import timezone
from sdk_contract.provider import Provider, Reply

from registry.accounts import tokens
from registry.dead_letters.connecting import depths, topic_settings
from registry.models import Integration, ObservedTopic, Person, to_version
from registry.monitoring import promql, sampling, scenario_results, synthetic_checks, synthetic_runs
from registry.monitoring.promises import storing
from registry.monitoring.promises.evidence import load_evidence
from registry.monitoring.promises.listing import check_promises, list_visible
from registry.monitoring.rendering.proof_rules import LOADED_RULES
from registry.releases import overrides
from registry.releases.instances import Breaker, Counters
from tests import letters
from tests.console import browsing
from tests.console.marks import read_rows, select
from tests.monitoring.alerting import versions
from tests.monitoring.alerting.servers import wait_for
from tests.monitoring.alerting.versions import SLUG, Design
from tests.overviews.places import read_agreed
from tests.reporting import send_report

pytestmark = pytest.mark.quick

CONTRACT = "payments-api"
KINDS = {"settings", "service_level", "alert", "synthetic_check", "scenario", "topic", "dead_letter_queue"}


@pytest.fixture
def provider(settings, monkeypatch):
    settings.CHECK_NETWORKS = [ip_network("127.0.0.0/8")]
    monkeypatch.setattr(synthetic_runs, "SECOND_TRY_AFTER_S", 0)
    with Provider() as running:
        yield running


@pytest.fixture
def signed(approved, provider, ann, sign):
    document = Design().build_document()
    for base_url in document["contracts"][0]["base_urls"]:
        if base_url["environment"] == "production":
            base_url["url"] = provider.url
    name = f"orders.{secrets.token_hex(4)}"
    document["topics"] = [
        {"name": name, "broker": "streams", "producer": "order-service", "dead_letter": f"{name}.dead"}
    ]
    document["sla"]["availability_percent"] = "99"
    document["testing"] = {
        "environments": [{"name": "production", "purpose": "Synthetic monitoring", "trigger": "Every 5 minutes"}],
        "scenarios": [{"title": "It works", "kind": "happy", "expected": "A payment"}],
    }
    return versions.approve(document, ann, sign)


def list_promises(environment):
    [evidence] = load_evidence(Integration.objects.filter(slug=SLUG), environment).values()
    return check_promises(evidence.record, evidence, timezone.now())


def find_gaps(environment):
    promises = list_promises(environment)
    assert all(promise.source and promise.observed_at for promise in promises if promise.state == "holds")
    return {promise.kind: promise.state for promise in reversed(promises) if promise.state != "holds"}


@pytest.mark.long("monitoring")
def test_a_topic_that_was_not_found_as_a_queue_is_not_blamed_on_its_broker(signed, production, ann):
    [topic] = signed.record.topics
    broker = letters.create_broker(production, slug="streams", kind="rabbitmq")
    reason = "There is no such queue. It may be an exchange or a subject, which isn't looked up."
    ObservedTopic.objects.create(broker=broker, name=topic.name, problem=reason, read_at=timezone.now())
    [promise] = [promise for promise in list_promises(production) if promise.kind == "topic"]
    assert (promise.state, promise.evidence, promise.is_problem) == ("not_known", reason, True)

    letters.create_source(signed.integration, broker, topic=topic.name, topic_kind="exchange", place=topic.dead_letter)
    [promise] = [promise for promise in list_promises(production) if promise.kind == "topic"]
    assert (promise.state, promise.is_problem, promise.step.label) == ("not_known", False, "See the details")
    page = browsing.text(browsing.sign_in(ann).get(f"/integrations/{SLUG}/?environment=production"))
    assert "Exchanges aren't looked up" in page
    assert "can't be read" not in page


@pytest.mark.long("monitoring")
@pytest.mark.faults
def test_each_broken_part_changes_exactly_its_promises(
    monitoring, signed, provider, production, catalog, ada, oncall, mallory, settings, monkeypatch
):
    integration, [topic] = signed.integration, signed.record.topics
    assert set(find_gaps(production)) == KINDS
    clock: dict[str, Any] = {"ahead": timedelta(), "calls": 0}
    read_clock = timezone.now
    monkeypatch.setattr(timezone, "now", lambda: read_clock() + clock["ahead"])

    def report_result(outcome):
        results = [scenario_results.ReportedResult("It works", outcome)]
        scenario_results.report(integration, to_version(signed), results, by=catalog.systems["order-service"])

    def pass_time(minutes=15, *, has_instance=True, has_worker=True, releases_behind=0, failures=0):
        clock["ahead"] += timedelta(minutes=minutes)
        if has_instance:
            calls = clock["calls"] = clock["calls"] + 1_000
            counters = {CONTRACT: Counters(calls, failures, latency=(calls, *[0] * 13), refused=0)}
            send_report(
                release=integration.releases.filter(environment=production).latest("number").number - releases_behind,
                counters=counters,
                breakers={CONTRACT: Breaker("closed", timezone.now())},
            )
        if has_worker:
            sampling.sample()
            synthetic_runs.run_due()
            topic_settings.read_due(broker.pk)
            depths.count_depths(broker.pk)
            monitoring.read()
            # A scrape between the jump of the clock and the report finds no instance.
            if has_instance and minutes:
                wait_for(lambda: monitoring.read() or find_gaps(production).get("alert") != "not_known")
        return find_gaps(production)

    def read_pages():
        storing.refresh()
        return read_agreed(mallory, SLUG, "checkout")

    with redis.Redis.from_url(settings.REDIS_URL) as streams:
        for name in (topic.name, topic.dead_letter):
            streams.xadd(name, {"order": 1})
        broker = letters.create_broker(production, slug="streams", url=settings.REDIS_URL)
        letters.create_source(integration, broker, topic=topic.name, place=topic.dead_letter)
        synthetic_checks.start(integration, production, CONTRACT, path="/health", by=ada)
        report_result("passed")
        monitoring.connect(production, ada)
        monitoring.sync()
        wait_for(lambda: "alert" not in pass_time(0))
        assert (pass_time(), read_pages()) == ({"dead_letter_queue": "fails"}, "attention")
        streams.xtrim(topic.dead_letter, 0, approximate=False)
        assert (pass_time(), read_pages()) == ({}, "quiet")

        streams.delete(topic.name)
        assert (pass_time(), read_pages()) == ({"topic": "fails"}, "attention")
        streams.xadd(topic.name, {"order": 2})
    pass_time(has_instance=False)
    unreported = dict.fromkeys(("settings", "service_level", "alert"), "not_known")
    wait_for(lambda: pass_time(0, has_instance=False) == unreported)
    assert read_pages() == "attention"
    pass_time(releases_behind=1)
    wait_for(lambda: pass_time(0, releases_behind=1) == {"settings": "fails"})
    assert read_pages() == "attention"
    assert pass_time(45, has_worker=False) == dict.fromkeys(KINDS - {"settings", "scenario"}, "not_known")

    report_result("failed")
    assert (pass_time(), read_pages()) == ({"scenario": "fails"}, "attention")
    report_result("passed")
    patch = {"contracts": {CONTRACT: {"retry": {"max_retries": 0}}}}
    override = overrides.begin(integration, production, patch=patch, minutes=60, reason="Outage", by=oncall)
    assert (pass_time(), read_pages()) == ({"settings": "fails"}, "attention")
    overrides.end(override, by=oncall)

    with monkeypatch.context() as patched:
        send = promql._request

        def refuse_rules(url, *arguments, **options):
            return send(provider.url if "/rules" in url else url, *arguments, **options)

        patched.setattr(promql, "_request", refuse_rules)
        provider.default_reply = Reply(503)
        monitoring.read()
        assert find_gaps(production)["alert"] == "not_known"
        provider.default_reply = Reply(200)

    monitoring.rules_file.write_text("groups: []")
    httpx.post(f"{monitoring.urls['prometheus']}/-/reload").raise_for_status()
    wait_for(lambda: pass_time(0) == {"alert": "fails"} and "has no rules" in list_promises(production)[0].evidence)
    assert read_pages() == "attention"
    # Prometheus ends a removed rule's series two intervals later. Until then, they would pass for the new rules' own.
    wait_for(lambda: not monitoring.query(LOADED_RULES))
    monitoring.sync()
    wait_for(lambda: pass_time(0) == {})
    # The pages are read no more after this, because the check's real alert fires and ends in its own time.
    provider.default_reply = Reply(500)
    assert (pass_time(), read_pages()) == ({"synthetic_check": "fails"}, "broken")
    provider.default_reply = Reply(200)
    assert pass_time(failures=clock["calls"] // 50) == {"service_level": "fails"}
    assert pass_time(31 * 24 * 60, has_instance=False, has_worker=False) == dict.fromkeys(KINDS, "not_known")


@pytest.mark.long("monitoring")
def test_every_page_and_the_api_give_the_same_answer(signed, ann, ada, settings):
    storing.refresh()
    _, secret = tokens.issue_personal(name="CI", person=ann, by=ann)
    answer = Client(headers={"authorization": f"Bearer {secret}"}).get(f"/api/v1/integrations/{SLUG}/promises").json()
    assert answer["version"] == signed.version and {entry["kind"] for entry in answer["items"]} == KINDS
    browser, worst = browsing.sign_in(ada), answer["items"][0]
    page = browsing.text(browser.get(f"/integrations/{SLUG}/design/"))
    assert worst["evidence"] in page
    assert page.count("Prometheus is not connected") == 1
    gaps = select(browser.get(f"/integrations/{SLUG}/"), "#promise-list [data-state=unset] a")
    steps = {entry["next_step_url"] for entry in answer["items"] if entry["state"] == "not_set_up"}
    steps |= {entry["next_step_url"] for entry in answer["items"] if entry["evidence"] == "Prometheus is not connected"}
    assert {settings.PUBLIC_URL + gap["href"] for gap in gaps} == steps
    counts = read_rows(browser.get("/problems/?source=tidy"), "unset")
    assert counts[:3] == ["SDKs 1", "Call counts 1", "Alerts 1"]
    assert worst["evidence"] in browsing.text(browser.get("/problems/?source=not-set-up&kind=settings"))
    for entry in answer["items"]:
        assert browser.get(entry["next_step_url"]).status_code == 200


@pytest.mark.long("monitoring")
def test_an_environment_is_judged_by_the_version_that_it_serves(approved, production, catalog, ann, sign):
    versions.require_promotion()
    versions.approve(Design().build_document() | {"sla": {"latency_p99_ms": 300}}, ann, sign)
    for environment, sentence in (
        (production, "p99 within 800 ms"),
        (catalog.environments["staging"], "p99 within 300 ms"),
    ):
        assert [promise.sentence for promise in list_promises(environment) if promise.kind == "service_level"] == [
            sentence
        ]


@pytest.mark.parametrize(("bucket", "state"), [(6, "holds"), (7, "not_known"), (8, "fails")])
def test_only_whole_buckets_decide_a_latency(approved, production, bucket, state):
    send_report(counters={CONTRACT: Counters(100, latency=tuple(100 * (index == bucket) for index in range(14)))})
    sampling.sample()
    assert find_gaps(production).get("service_level", "holds") == state


def test_external_people_get_no_rows_from_servers(approved, production):
    evidence = load_evidence([approved], production)[approved.pk]
    assert {promise.kind for promise in list_visible(evidence, Person(is_external=True))} == {
        "settings",
        "service_level",
    }


@pytest.mark.long("monitoring")
def test_a_failed_check_breaks_its_promise(signed, provider, production, ada):
    provider.default_reply = Reply(500)
    synthetic_checks.start(signed.integration, production, CONTRACT, path="/health", by=ada)
    synthetic_runs.run_due()
    assert find_gaps(production)["synthetic_check"] == "fails"
