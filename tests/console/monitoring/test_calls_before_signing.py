"""Calls count before the first signature, and reports say which timeout ended them."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.accounts import tokens
from registry.delivery.reports import LATENCY_BUCKETS_MS
from registry.delivery.unserved_store import MAX_NAMES
from registry.models import Integration, Person, Review, TrafficDay, TrafficMinute, TrafficTotal, UnservedDay
from registry.monitoring import sampling
from tests.api.conftest import make_token_client
from tests.console.browsing import form, sign_in, text
from tests.console.document.blocks import DESIGN, SLUG, Window, parse, start

ADDRESS, SYSTEM, CONTRACT = f"/integrations/{SLUG}", "/systems/order-service/", f"{SLUG}-api"


def build_counters(successes, failures=None, **whole):
    """`successes` and `failures` are numbers of calls, keyed by the upper limit of their latency bucket."""
    failures = failures or {}
    for name, calls in (("successes", successes), ("failures", failures)):
        whole[name] = [calls.get(limit, 0) for limit in (*LATENCY_BUCKETS_MS, None)]
    failed = sum(failures.values())
    counts = {"calls": sum(successes.values()) + failed, "failures": failed, "timeouts": failed}
    return counts | {"whole_calls": {"slowest_success_ms": max(successes, default=0)} | whole}


@pytest.fixture
def report(catalog, ada):
    started_at = timezone.now().isoformat()

    def send(environment="production", system="order-service", features="whole-calls", **parts):
        place = {"system": catalog.systems[system], "environment": catalog.environments[environment]}
        client = make_token_client(tokens.issue_service(name="ci", **place, by=ada)[1])
        body = {"instance": "shop-1", "sdk": "rest", "started_at": started_at, "integrations": {}} | parts
        headers = {"X-Settings-Features": features}
        response = client.post("/api/v1/instances", body, content_type="application/json", headers=headers)
        assert response.status_code == 200
        return response.json()

    return send


def submit(author):
    author.post(f"{ADDRESS}/submit/", form(author.get(f"{ADDRESS}/submit/"), "submit"))
    return Review.objects.get()


def make_external(person):
    Person.objects.filter(pk=person.pk).update(is_external=True)
    return sign_in(person)


@pytest.mark.long("monitoring")
def test_the_first_review_has_measured_values_and_keeps_them(report, ann, cora, paul, sign):
    author = start(ann, "rest")
    for calls in (300, 600):
        report(unserved={SLUG: {CONTRACT: build_counters({25: calls, 2_500: 4}, own_timeout_ms=3_000)}})
    report("staging", unserved={SLUG: {"": build_counters({1_000: 30})}})
    assert not (TrafficMinute.objects.exists() or TrafficTotal.objects.exists())
    assert "604 calls were counted" in text(author.get(f"{ADDRESS}/live/connect/"))
    assert "Calls without a record" not in text(author.get(SYSTEM))
    basis = "No successful call took that long in Production and Staging. Not measured: Local. Less than a day"
    assert f"Take 4 s as total timeout {basis}" in text(author.get(DESIGN))
    Window(author).type("contracts.0.policy.timeouts.total_ms", "500")
    review = submit(author)
    phrases = [
        "in Production, 4 of 604 successful",
        "in Staging, 30 of 30 successful",
        "New timeout: 500 ms",
        "Timeout in the code: 3 s",
        "Not measured: Local.",
    ]
    readers = {author: phrases, make_external(cora): phrases, make_external(paul): []}
    for is_approved in (False, True):
        if is_approved:
            sign(review)
            UnservedDay.objects.all().delete()
        for reader, expected in readers.items():
            page = reader.get(f"{ADDRESS}/review/")
            assert (page.status_code, [phrase for phrase in phrases if phrase in text(page)]) == (200, expected)


def test_a_token_learns_nothing_of_a_draft(report, ann):
    unserved = {SLUG: {CONTRACT: build_counters({25: 1})}}
    answer = report(unserved=unserved)
    start(ann, "rest")
    assert report(unserved=unserved) == answer
    assert answer.keys() - report(features="").keys() == {"accepts_whole_calls"}


@pytest.mark.long("monitoring")
def test_calls_of_a_system_that_the_draft_does_not_name_are_not_its_calls(report, ann):
    author = start(ann, "rest")
    report(system="payment-service", unserved={SLUG: {CONTRACT: build_counters({25: 200})}})
    Window(author).press("delete", "parties.1")
    assert "How long calls take" not in text(author.get(DESIGN))
    assert "no contract with this system" in text(author.get("/systems/payment-service/"))


@pytest.mark.long("monitoring")
def test_an_unknown_name_starts_a_record_that_has_its_calls(report, approved, ann, paul):
    counters = build_counters({25: 120})
    report(unserved={"shop-to-bank": {"bank": counters}}, integrations={SLUG: {"counters": {"typo": counters}}})
    author = sign_in(ann)
    page = author.get(SYSTEM)
    assert "shop-to-bank bank Production 120" in text(page) and "typo Production 120" in text(page)
    assert "Calls without a record" not in text(make_external(paul).get(SYSTEM))
    url = parse(page.content).select_one("[aria-labelledby=unmatched] a.button")["href"]
    fields = {
        name: parse(author.get(url).content).find(attrs={"name": name})["value"]
        for name in ("consumer", "slug", "contract")
    }
    design = author.post(url, fields | {"provider": "payment-service", "start": "rest"}, follow=True)
    assert Integration.objects.latest("pk").slug == "shop-to-bank"
    assert "Take 250 ms as total timeout" in text(design)


def test_a_mistyped_name_is_pointed_out(report, approved, ann):
    counters = build_counters({25: 3})
    unserved = {SLUG: {"payment-api": counters}, "order-to-payments": {"": counters}}
    report(unserved=unserved, integrations={SLUG: {"release": 1}})
    assert "The design has no contract payment-api" in text(sign_in(ann).get(f"{ADDRESS}/live/"))
    assert f"Did the service mean {SLUG}" in text(sign_in(ann).get(SYSTEM))


def test_a_draft_with_errors_offers_to_connect_a_service(catalog, ann):
    author = start(ann, "rest")
    Window(author).type("overview.criticality", "")
    assert "Connect a service" in text(author.get(f"{ADDRESS}/?show=overview"))


def test_names_are_limited_and_expire(report, ann):
    counters = build_counters({25: 1})
    assert "left out" in report(unserved={"x" * 101: {"": counters}, "a\nb": {"": counters}})["warnings"][0]
    assert not UnservedDay.objects.exists()
    for instance in "ab":
        report(instance=instance, unserved={f"{instance}-{number}": {"": counters} for number in range(MAX_NAMES - 1)})
    assert UnservedDay.objects.count() == MAX_NAMES
    assert "Calls under new names aren't counted" in text(sign_in(ann).get(SYSTEM))
    sampling.take_snapshot(at=timezone.now() + timedelta(days=8))
    assert not UnservedDay.objects.exists()


def test_cumulative_buckets_are_left_out_with_a_reason(report, approved, ann):
    counters = {"calls": 1_000, "latency": {"buckets": [0] * 4 + [500] * 4 + [1_000] * 5, "sum_ms": 700_000}}
    [warning] = report(features="", integrations={SLUG: {"counters": {"payments-api": counters}}})["warnings"]
    assert "add up to more than its calls" in warning
    assert "add up to more than its call count" in text(sign_in(ann).get(f"{ADDRESS}/live/"))
    assert list(TrafficDay.objects.values_list("calls", "latency")) == [(1_000, [])]


def test_the_slowest_call_of_an_earlier_day_is_not_todays(report, approved):
    for successes in ({5_000: 1}, {5_000: 1, 100: 9}):
        TrafficDay.objects.all().delete()
        report(integrations={SLUG: {"counters": {"payments-api": build_counters(successes)}}})
    assert TrafficDay.objects.get().slowest_success_ms == 100


@pytest.mark.parametrize(
    ("hits", "cause"), [(50, "the service's own timeout of 900 ms"), (0, "the read timeout of 2 s")]
)
def test_an_outage_names_the_timeout_that_ended_the_calls(report, approved, oncall, hits, cause):
    counters = build_counters({}, {1_000 if hits else 2_500: 50}, own_timeouts=hits, own_timeout_ms=900)
    report(integrations={SLUG: {"release": 1, "counters": {"payments-api": counters}}})
    problems = text(sign_in(oncall).get("/problems/"))
    assert f"Calls hit {cause}." in problems
    assert ("Wait longer… Can't help" in problems) == bool(hits)
    assert "end at the service's own timeout of 900 ms" in text(sign_in(oncall).get(f"{ADDRESS}/live/wait-longer/"))
