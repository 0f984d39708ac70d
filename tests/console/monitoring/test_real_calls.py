"""What the SDKs' reports propose for a blank design, and what pages say that a change would have done."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.authoring import revisions
from registry.delivery.features import parse_features
from registry.delivery.reports import LATENCY_BUCKETS_MS, WholeCalls
from registry.models import Observation, TrafficDay
from registry.models.monitoring import days
from registry.monitoring import sampling
from registry.releases import instances
from registry.telemetry.counted_calls import add_up
from tests.console.browsing import sign_in
from tests.console.document.blocks import DESIGN, SLUG, Window, load_revision, parse, read_text, start
from tests.console.monitoring.submitting import ADDRESS, submit

pytestmark = pytest.mark.long("monitoring")


@pytest.fixture
def author(catalog, ann, sign):
    client = start(ann, "rest")
    sign(submit(client))
    return client


@pytest.fixture
def report(author, catalog):
    def send(calls_by_limit, *, name="shop-1", environment="production", at=None, age_s=30, contract="", **counts):
        at = at or timezone.now()
        latency = (*(calls_by_limit.get(limit, 0) for limit in LATENCY_BUCKETS_MS), 0, 0)
        failed = (counts.get("failures", 0), *[0] * 12)
        successes = [calls - failures for calls, failures in zip(latency, failed, strict=False)]
        whole_calls = WholeCalls(successes=successes, failures=failed, slowest_success_ms=max(calls_by_limit))
        counters = instances.Counters(calls=sum(latency), latency=latency, whole_calls=whole_calls, **counts)
        contract = contract or str(load_revision().record.contracts[0].name)
        instances.report(
            system=catalog.systems["order-service"],
            environment=catalog.environments[environment],
            instance=name,
            sdk="python",
            started_at=at - timedelta(seconds=age_s),
            integrations={SLUG: instances.IntegrationReport(release=1, counters={contract: counters})},
            features=parse_features("operations"),
            now=at,
        )

    return send


def read_part(response, selector):
    return " ".join(read_text(part) for part in parse(response.content).select(selector))


def take(client, label):
    [button] = [own for own in parse(client.get(DESIGN).content).select("button") if own.text.strip() == label]
    fields = {"at": button.parent.find(attrs={"name": "at"})["value"], "text": button["value"]}
    client.post(f"{DESIGN}take/", fields)
    return fields


def load_counted():
    return add_up(days.load(load_revision().integration, []))


@pytest.mark.long("monitoring")
def test_a_measured_timeout_is_taken_with_one_click_and_its_review_has_the_effect(author, report, paul):
    report({100: 600, 250: 396, 1_000: 4})
    assert "Proposed: 1.5 s" in read_part(author.get(f"{ADDRESS}/"), "main")
    take(author, "Take 1.5 s as total timeout")
    take(author, "Take 1500 per minute as expected load")
    contract = load_revision().record.contracts[0]
    assert (contract.policy.timeouts.total_ms, contract.expected_requests_per_minute) == (1_500, 1_500)
    assert [finding for finding in revisions.list_findings(load_revision()) if not finding.is_checklist] == []
    sentence = "in Production, none of 1,000 successful calls took longer than 1.5 s."
    assert sentence in read_part(author.get(f"{ADDRESS}/submit/"), "[data-call-effect]")
    submit(author)
    assert sentence in read_part(sign_in(paul).get(f"{ADDRESS}/review/"), "[data-call-effect]")
    assert not Observation.objects.exists()


def test_the_overview_names_the_busiest_minute(author, report):
    report({100: 600})
    page = read_part(author.get(f"{ADDRESS}/"), "main")
    assert "The busiest minute had about 600 calls." in page


@pytest.mark.long("monitoring")
def test_a_proposal_replaces_no_value(author, report):
    report({250: 100})
    fields = take(author, "Take 400 ms as total timeout")
    response = author.post(f"{DESIGN}take/", fields | {"text": "9 s"}, follow=True)
    assert "This value is no longer blank" in read_part(response, "body")
    assert load_revision().record.contracts[0].policy.timeouts.total_ms == 400


@pytest.mark.parametrize(("calls", "failures"), [(99, 0), (5_000, 4_901)])
def test_too_few_successful_calls_propose_no_timeout(author, report, calls, failures):
    report({5: calls}, failures=failures)
    margin = read_part(author.get(DESIGN), "[data-measured]")
    assert "Too few to propose a value: 99 successful calls" in margin
    assert "timeout" not in margin


def test_a_proposal_is_not_taken_after_a_slower_success(author, report):
    report({250: 100})
    place = parse(author.get(DESIGN).content).select_one("[id^=durations] [name=at]")["value"]
    report({1_000: 1}, environment="staging")
    response = author.post(f"{DESIGN}take/", {"at": place, "text": "400 ms"}, follow=True)
    assert "A slower call has succeeded" in read_part(response, "body")
    assert load_revision().record.contracts[0].policy.timeouts.total_ms is None


def test_quick_failures_do_not_shorten_the_proposal(author, report):
    report({5: 50_000, 1_000: 200}, failures=50_000)
    assert "Take 1.5 s as total timeout" in read_part(author.get(DESIGN), "[data-measured]")


@pytest.mark.long("monitoring")
def test_change_shows_the_effect_in_each_environment_with_calls(author, report):
    def preview():
        typed = {"preview": "1", "timeouts.total_ms": "800"}
        return read_part(author.post(f"{ADDRESS}/live/change/?environment=production", typed), "[data-call-effect]")

    assert "No calls were counted by an SDK, so the effect isn't known." in preview()
    report({100: 10}, environment="staging")
    assert "in Staging, none of 10 successful calls took longer" in preview()
    report({100: 989, 1_000: 7, 2_500: 4})
    assert "in Production, 4 to 11 of 1,000 successful calls took longer than 800 ms" in preview()
    assert "in Staging, none" in preview()


def test_a_change_that_cuts_no_calls_has_no_sentence(author, report):
    report({100: 10})
    Window(author).type("contracts.0.policy.circuit_breaker.open_seconds", "30")
    assert read_part(author.get(f"{ADDRESS}/submit/"), "[data-call-effect]") == ""


def test_pages_name_the_mode_and_notice_the_first_report(author, report):
    def poll():
        headers = {"HX-Request": "true", "HX-Target": "first-report"}
        return read_part(author.get(f"{ADDRESS}/live/connect/", headers=headers), "#first-report")

    assert "Waiting for the first report from Production" in poll()
    report({100: 3})
    assert "shop-1 has reported from Production. 3 calls were counted." in poll()
    assert 'class="soft">python' in author.get(f"{ADDRESS}/live/").text


@pytest.mark.parametrize("page", ["live/", "live/connect/"])
def test_a_mistyped_contract_is_named(author, report, page):
    report({100: 3}, contract="typo")
    name = load_revision().record.contracts[0].name
    warning = "The design has no contract typo, so those calls fail, or are sent without any settings."
    warning += f" The design has {name}."
    assert warning in read_part(author.get(f"{ADDRESS}/{page}"), "main")
    report({100: 3}, name="shop-2")
    assert f"no contract {name}" not in read_part(author.get(f"{ADDRESS}/{page}"), "main")


def test_a_grpc_contract_gets_only_lines_for_grpc(catalog, ann, sign):
    client = start(ann, "grpc")
    sign(submit(client))
    page = client.get(f"{ADDRESS}/live/connect/")
    assert read_part(page, "[name=language] summary") == "Python Spring Boot Java"
    assert "[grpc] @" in read_part(page, "#python-install")
    assert "intercept(channel" in read_part(page, "#python")
    assert "<artifactId>integration-registry-spring-boot-starter" in read_part(page, "#spring-dependency")


def test_history_has_one_row_a_day_for_a_week(report):
    noon = timezone.now().replace(hour=12, minute=0, second=0) - timedelta(days=1)
    for number, (minutes, calls) in enumerate([(-9 * 1_440, 900), (0, 30), (0, 40), (1, 50), (2, 10)]):
        report({100: calls}, name=f"shop-{number}", at=noon + timedelta(minutes=minutes), retries=1)
    counted = load_counted()
    assert (counted.calls, counted.active_minutes, counted.busiest_minute, counted.busiest_day) == (130, 3, 72, 134)
    sampling.take_snapshot()
    assert TrafficDay.objects.count() == 1


def test_a_report_that_was_held_up_is_no_burst(report):
    report({100: 6_000}, age_s=3_600)
    assert load_counted().busiest_minute <= 100
    assert load_counted().calls / load_counted().active_minutes == 100


def test_a_sentence_for_all_environments_stands_once(author, report):
    for environment in ("production", "staging"):
        report({100: 100}, environment=environment)
    Window(author).type("contracts.0.policy.rate_limit.burst_per_second", "5")
    assert read_part(author.get(f"{ADDRESS}/submit/"), "main").count("Calls are only counted by the minute") == 1


@pytest.mark.long("monitoring")
def test_the_editor_folds_measured_calls_until_they_matter(author, report, sign):
    def is_folded():
        return parse(author.get(DESIGN).content).select_one(".call-durations").find_parent("details") is not None

    report({100: 600, 250: 400})
    assert not is_folded()
    Window(author).type("contracts.0.policy.timeouts.total_ms", "3 s")
    Window(author).type("contracts.0.policy.retry.attempt_timeout_ms", "2 s")
    sign(submit(author))
    assert is_folded()
    Window(author).type("contracts.0.policy.retry.attempt_timeout_ms", "100 ms")
    assert not is_folded()
