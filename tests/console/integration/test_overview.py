"""The overview of an integration, the charts of its health, and the picture of a policy."""

import html
from datetime import timedelta
from typing import Any

import pytest
from django.urls import reverse
from django.utils import timezone

from registry.design.record.contracts import Contract
from registry.document.pictures import policy_picture
from registry.models import Environment, HealthPoint, System
from registry.monitoring import sampling
from registry.releases import instances
from registry.releases.instances import Breaker, Counters, IntegrationReport
from tests import sample_data
from tests.console.browsing import sign_in, text
from tests.console.marks import read, read_figures, select
from tests.queries import QueryLimit
from tests.registry.dead_letters.redrives.redriving import build_document
from tests.reporting import report_minutes
from tests.telemetry import Calls, observe

pytestmark = [pytest.mark.usefixtures("ann_in_team"), pytest.mark.quick]


@pytest.fixture
def design_document():
    return sample_data.build_document(sla={"availability_percent": 99.9, "latency_p99_ms": 800})


@pytest.fixture
def report(approved):
    """`report(minutes_ago, calls, failures)` sends the totals of one instance, and takes a sample."""
    this_minute = timezone.now().replace(second=0, microsecond=0)
    place: dict[str, Any] = {
        "system": System.objects.get(slug="order-service"),
        "environment": Environment.objects.get(slug="production"),
    }

    def send(minutes_ago, calls, failures=0, breaker="closed", instance="a"):
        at = this_minute - timedelta(minutes=minutes_ago)
        counters = Counters(calls, failures, latency=(0, 0, 0, 0, calls, *[0] * 8, 75 * calls))
        state = IntegrationReport(breakers={"payments-api": Breaker(breaker, at)}, counters={"payments-api": counters})
        started_at = this_minute - timedelta(minutes=3)
        instances.report(
            **place, instance=instance, sdk="x", started_at=started_at, integrations={approved.slug: state}, now=at
        )
        sampling.sample(at=at)

    return send


def load_charts(person, integration, **params):
    return sign_in(person).get(reverse("chart-data", args=[integration.slug]), {"format": "json", **params}).json()


@pytest.mark.long("monitoring")
@pytest.mark.parametrize("design_document", [build_document("orders")])
@pytest.mark.parametrize(("minutes", "detail"), [(1, ""), (4, "4 minutes ago")])
def test_an_older_count_of_waiting_messages_has_its_age(approved, ann, minutes, detail):
    production = Environment.objects.get(slug="production")
    at = timezone.now() - timedelta(minutes=minutes)
    HealthPoint.objects.create(
        integration=approved, environment=production, step_seconds=60, starts_at=at, sampled_at=at, consumer_lag=7
    )
    figures = sign_in(ann).get(f"/integrations/{approved.slug}/").context["list_figures"]()
    assert [(figure.value, figure.detail) for figure in figures if figure.name == "lag"] == [("7", detail)]


@pytest.mark.long("monitoring")
def test_samples_become_rates_percentiles_and_gaps(approved, ann, report):
    report(3, 100)
    report(2, 300, 10, breaker="open")
    report(0, 400, 10)
    series = load_charts(ann, approved)["series"]
    assert [len(values) for values in series.values()] == [60] * 8
    peak = series["open_breakers"].index(1)
    assert [series[name][peak] for name in ("calls", "error_percent", "p50_ms")] == [200, 5, 75]
    assert series["calls"][peak + 1 : peak + 3] == [None, 100], "calls after a pause are charted too"
    assert series["budget_percent"][peak - 1] == 100 > series["budget_percent"][peak]
    assert set(series["consumer_lag"]) == {None}


@pytest.mark.slow
@pytest.mark.parametrize(("period", "length"), [("day", 96), ("week", 84), ("month", 360), ("other", 60)])
def test_each_period_has_a_fixed_number_of_points_and_queries(approved, ann, report, period, length):
    for name in "abc":
        report(0, 10, breaker="open", instance=name)
    assert HealthPoint.objects.count() == 3
    client = sign_in(ann)
    with QueryLimit(10):
        charts = client.get(reverse("chart-data", args=[approved.slug]), {"format": "json", "period": period}).json()
    assert len(charts["times"]) == length


@pytest.mark.long("monitoring")
def test_charts_have_service_levels_and_marks(approved, just_now, ann):
    charts = load_charts(ann, approved)
    assert charts["levels"]["p99_ms"] == 800
    assert [mark["kind"] for mark in charts["marks"]] == ["release"]


@pytest.mark.slow
def test_old_points_are_deleted(report):
    report(0, 10)
    sampling.sample(at=timezone.now() + timedelta(days=2))
    assert list(HealthPoint.objects.values_list("step_seconds", flat=True)) == [7_200]


def test_the_table_has_the_values_of_the_charts(approved, ann, report):
    url = reverse("chart-data", args=[approved.slug])
    assert select(sign_in(ann).get(url), "main .empty")
    report(2, 100)
    report(1, 300, 10)
    assert "200.0 5.0 50 to 100 ms 50 to 100 ms" in text(sign_in(ann).get(url))


def test_the_overview_says_what_needs_attention(approved, ann, report):
    client, url = sign_in(ann), reverse("integration", args=[approved.slug])
    page = text(client.get(url))
    assert "Nothing is connected yet" in page
    report(0, 10, breaker="open")
    report(0, 10, instance="b")
    with QueryLimit(37):
        page = text(client.get(url))
    assert "Open in 1 of 2 instances" in page
    assert "Circuit breaker open in 1 of 2" in page
    assert approved.in_force.record.overview.purpose in html.unescape(page)


def test_only_what_is_measured_has_a_chart(approved, ann, report):
    client, url = sign_in(ann), reverse("chart-data", args=[approved.slug])
    assert not select(client.get(url), "figure")
    report(1, 10)
    report(0, 20)
    page = client.get(url)
    assert read(page, "figcaption") == ["Calls", "Error rate", "Latency", "Error budget left", "Open breakers"]
    assert "Consumer lag" not in text(page)
    HealthPoint.objects.update(latency=None)
    assert "Latency" not in read(client.get(url), "figcaption")
    assert read_figures(client.get(reverse("integration", args=[approved.slug])))["latency"].value == "Not known"


def test_systems_appear_by_their_current_names(approved, ann):
    System.objects.filter(slug="order-service").update(name="Order desk")
    page = text(sign_in(ann).get(reverse("integration", args=[approved.slug])))
    assert "Consumer · Order desk" in page
    assert "Checkout consumer, Order desk" in page
    assert "order-service" not in page


def test_lists_show_the_error_rate(approved, ann, report):
    client = sign_in(ann)
    assert "No data" in text(client.get("/integrations/?columns=state,health"))
    report(3, 100)
    assert "Live 0 %" in text(client.get("/integrations/?columns=state,health"))
    report(0, 200, 30)
    assert "15 % failed 15 %" in text(client.get("/integrations/?columns=state,health"))


def test_an_address_with_a_version_still_opens_the_document(approved, ann):
    page = sign_in(ann).get(reverse("integration", args=[approved.slug]), {"revision": "1.0"})
    assert "Document history" in text(page)


KEYED = {"name": "a", "protocol": "rest", "idempotent": True, "idempotency_header": "Idempotency-Key"}


def build_contract(total_ms=None, **retry):
    policy = {"retry": retry | {"retry_on_network_errors": True}, "timeouts": {"total_ms": total_ms}}
    return Contract.model_validate({**KEYED, "expected_requests_per_minute": 100, "policy": policy})


def test_the_time_line_has_attempts_and_waits_until_the_total_timeout():
    retry = {"max_retries": 3, "strategy": "exponential", "base_delay_ms": 100, "attempt_timeout_ms": 1_000}
    picture = policy_picture.draw(build_contract(2_500, **retry))
    assert picture
    [timeline] = picture.timelines
    assert [(segment.start_ms, segment.length_ms) for segment in timeline.segments] == [
        (0, 1_000),
        (1_000, 100),
        (1_100, 1_000),
        (2_100, 200),
        (2_300, 200),
    ]
    assert timeline.sentence == (
        "Worst case: 2.5 s, with time for 3 of 4 attempts."
        " If every call fails immediately, the provider gets up to 4 times the load: 400 calls a minute instead of 100."
    )


def test_a_policy_without_a_timeout_says_so_instead_of_drawing():
    picture = policy_picture.draw(build_contract(max_retries=2, retry_on_network_errors=True))
    assert picture
    [timeline] = picture.timelines
    assert (timeline.segments, timeline.sentence) == ((), "Worst case: 3 attempts. No timeout is stated.")
    assert policy_picture.draw(build_contract()) is None


def test_the_override_form_draws_the_typed_policy_beside_the_served_one(approved, oncall, mallory):
    url = reverse("override-picture", args=[approved.slug], query={"environment": "production"})
    page = text(sign_in(oncall).post(url, {"retry.max_retries": "0"}))
    assert "Now. Worst case:" in page
    assert "With the override. Worst case: 1 attempt in" in page
    assert "With the override" not in text(sign_in(oncall).post(url, {"retry.max_retries": "many"}))
    assert sign_in(mallory).post(url).status_code == 403


def test_an_operation_has_its_own_time_line_and_the_budget_limits_the_load():
    retry = {"max_retries": 1, "base_delay_ms": 100, "attempt_timeout_ms": 1_000, "retry_on_network_errors": True}
    operations = [{"operation": "export", "retry": {"max_retries": 0, "attempt_timeout_ms": 60_000}}]
    policy = {"retry": retry, "retry_budget": {"share_percent": 20}, "operations": operations}
    picture = policy_picture.draw(Contract.model_validate({**KEYED, "policy": policy}))
    assert picture is not None
    (common, common_bars, _), (export, export_bars, _) = picture.rows
    assert common.sentence.endswith("keeps the extra load on a failing provider to about 20 %.")
    assert (export.label, len(export_bars), common_bars[0].label) == ("export", 0, "1 s")


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(
    ("observed_share", "reported", "figure"),
    [
        (1, (0, 40, 40), "100 % of 500 calls failed"),
        (1, (0, 40, 0), "100 % of 500 calls failed"),
        (1, (0, 400, 300), "75 % of 400 calls failed"),
        (0, (0, 40, 40), "40 of 40 calls failed"),
        (0.3, (0, 350, 0), ""),
        (0, (7, 400, 400), ""),
    ],
    ids=["first SDK", "one good SDK", "both", "one failing SDK", "retries succeed", "no longer counted"],
)
def test_an_outage_is_the_same_when_the_source_of_its_counts_changes(
    approved, ann, report, observed_share, reported, figure
):
    observe(Calls(failure_share=observed_share))
    report(*reported)
    for url in (reverse("integration", args=[approved.slug]), "/problems/"):
        assert read(sign_in(ann).get(url), ".outage-callers strong") == ([figure] if figure else [])


def test_a_healthy_environment_hides_no_outage(approved, ann):
    report_minutes((110, 0, "closed"))
    report_minutes((90, 90, "closed"), environment="staging")
    assert [card.outage.environment.slug for card in sign_in(ann).get("/problems/?in=others").context["cards"]] == [
        "staging"
    ]


def test_the_first_calls_are_counted_out_and_charted(approved, ann, report):
    report(0, 4, 1)
    page = sign_in(ann).get(reverse("integration", args=[approved.slug]))
    figures = read_figures(page)
    assert (figures["calls"].value, figures["errors"].value) == ("4", "1 of 4") and not select(page, ".outage")
    for period in ("hour", "day"):
        assert list(filter(None, load_charts(ann, approved, period=period)["series"]["error_percent"])) == [25]


@pytest.mark.long("monitoring")
@pytest.mark.parametrize("is_reporting", [True, False])
def test_an_emergency_says_if_no_instance_is_known_to_follow(approved, oncall, report, is_reporting):
    report(0 if is_reporting else 3, 10)
    client = sign_in(oncall)
    for action in ("stop-retries", "open-breaker"):
        assert ("No instance reports" in text(client.get(reverse(action, args=[approved.slug])))) != is_reporting
        page = text(client.post(reverse(action, args=[approved.slug]), {"reason": "Down"}, follow=True))
        assert "in Production until" in page
        assert ("Calls only change for services that fetch" in page) != is_reporting
    assert "needs a review" not in page


def test_who_to_call_names_an_owner_that_the_design_does_not(approved, ann):
    address = reverse("integration", args=[approved.slug])
    assert "The record says" not in text(sign_in(ann).get(address))
    System.objects.filter(slug="payment-service").update(team=System.objects.get(slug="order-service").team)
    assert "Checkout provider, Payment Service No contact is stated. The record says: payments" in text(
        sign_in(ann).get(address)
    )
