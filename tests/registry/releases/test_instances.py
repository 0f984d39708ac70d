"""Reports of instances: stored, summed by minute, and deleted after a while."""

from datetime import UTC, datetime, timedelta
from random import Random
from typing import Any

import pytest

from registry.catalog import entries as catalogs
from registry.delivery.report_store import Allotments
from registry.delivery.reports import LATENCY_BUCKETS_MS, ShareRequest
from registry.models import (
    Event,
    Instance,
    InstanceReport,
    Integration,
    ProcessTotal,
    SharedLimit,
    TrafficMinute,
    TrafficTotal,
)
from registry.releases import instances
from registry.releases.instances import Breaker, Counters, IntegrationReport, Refusal
from registry.support.errors import Invalid
from tests.queries import QueryLimit
from tests.sample_data import Catalog

NOW = datetime(2026, 11, 24, 12, 0, 10, tzinfo=UTC)
SLUG = "orders-to-payments"


@pytest.fixture
def report(approved: Integration, catalog: Catalog) -> Any:
    def send_report(instance: str = "one", at: datetime = NOW, **overrides: Any) -> Allotments:
        defaults: dict[str, Any] = {
            "system": catalog.systems["order-service"],
            "environment": catalog.environments["production"],
            "sdk": "python 0.1",
            "started_at": NOW - timedelta(seconds=30),
            "integrations": {SLUG: IntegrationReport(release=1)},
        }
        return instances.report(instance=instance, now=at, **defaults | overrides)

    return send_report


def test_report_is_stored_and_replaced_by_the_next(report: Any) -> None:
    since = NOW - timedelta(minutes=3)
    before = Event.objects.count()
    report(
        integrations={
            SLUG: IntegrationReport(
                release=1,
                content_hash="a" * 64,
                applied_at=since,
                refused=Refusal(2, "max_retries\nis 99"),
                breakers={"payments-api": Breaker("open", since)},
                counters={"payments-api": Counters(calls=10, failures=9)},
            )
        }
    )
    stored = InstanceReport.objects.select_related("instance").get()
    assert (stored.release_number, stored.content_hash, stored.applied_at) == (1, "a" * 64, since)
    assert (stored.refused_number, stored.refused_reason) == (2, "max_retries is 99")
    assert stored.breakers == {"payments-api": {"state": "open", "since": "2026-11-24T11:57:10.000+00:00"}}
    assert (stored.instance.name, stored.instance.sdk, stored.reported_at) == ("one", "python 0.1", NOW)
    later = NOW + timedelta(seconds=30)
    report(at=later, integrations={SLUG: IntegrationReport(release=2)})
    stored = InstanceReport.objects.get()
    assert (stored.release_number, stored.refused_number, stored.breakers, stored.reported_at) == (2, None, {}, later)
    assert Event.objects.count() == before


def test_calls_are_counted_by_how_much_totals_grew(report: Any) -> None:
    def report_calls(calls: int, at: datetime, instance: str = "one", started_at: datetime = NOW) -> None:
        counted = {
            SLUG: IntegrationReport(release=1, counters={"payments-api": Counters(calls=calls, failures=calls // 10)})
        }
        report(instance, at, started_at=started_at, integrations=counted)

    report_calls(100, NOW)
    report_calls(150, NOW + timedelta(seconds=30))
    report_calls(40, NOW + timedelta(seconds=20), "two")
    report_calls(250, NOW + timedelta(seconds=60))
    # After a restart, totals start at zero. Those of an unknown, old process may have been counted before.
    report_calls(7, NOW + timedelta(seconds=90), started_at=NOW + timedelta(seconds=80))
    report_calls(9_000, NOW + timedelta(seconds=90), "old", started_at=NOW - timedelta(days=3))
    report_calls(3, NOW + timedelta(seconds=95), started_at=NOW + timedelta(seconds=80))
    rows = TrafficMinute.objects.order_by("minute").values_list("contract", "minute", "calls", "failures")
    first = NOW.replace(second=0)
    assert list(rows) == [
        ("payments-api", first, 190, 19),
        ("payments-api", first + timedelta(minutes=1), 107, 10),
    ]


@pytest.mark.long("releases")
@pytest.mark.parametrize("seed", range(6))
def test_totals_are_exact_with_restarts_shared_names_delays_and_repeats(report: Any, seed: int) -> None:
    random = Random(seed)
    deliveries: list[tuple[float, str, datetime, IntegrationReport]] = []
    true_calls = true_failures = 0
    for _ in range(8):
        name, seconds = random.choice("ab"), random.uniform(0, 200)
        started_at = NOW + timedelta(seconds=seconds)
        seconds += random.choice((0, 95, 7_200))  # idle before its first report
        calls = failures = 0
        for is_last in (False, False, False, False, True):
            calls, failures = calls + random.choice((0, 7, 100)), failures + random.choice((0, 0, 1))
            seconds += random.uniform(0, 30)
            counters = Counters(calls + failures, failures, latency=(calls + failures, *[0] * 13))
            if not is_last and random.random() < 0.3:
                counters = Counters(calls + failures, failures)
            request = ShareRequest(daily_quota=10**6, demand=counters.calls, sent=counters.calls, is_last=is_last)
            reported = IntegrationReport(1, counters={"payments-api": counters}, shares={"payments-api": request})
            for _ in range(random.randint(is_last, 2)):
                deliveries.append((seconds + random.choice((0, 0, 40, 300)), name, started_at, reported))
        true_calls, true_failures = true_calls + calls + failures, true_failures + failures
    for seconds, name, started_at, reported in sorted(deliveries, key=lambda delivery: delivery[0]):
        report(name, NOW + timedelta(seconds=seconds), started_at=started_at, integrations={SLUG: reported})
    total = TrafficTotal.objects.get()
    assert (total.calls, total.attempts, total.latency[0], total.failures) == (*[true_calls] * 3, true_failures)
    assert sum(TrafficMinute.objects.values_list("calls", flat=True)) == true_calls
    assert sum(SharedLimit.objects.get().hourly_calls.values()) == true_calls


def test_late_report_does_not_replace_the_status(report: Any) -> None:
    for release, calls in ((2, 200), (1, 100)):
        report(integrations={SLUG: IntegrationReport(release, counters={"payments-api": Counters(calls)})})
    assert InstanceReport.objects.get().release_number == 2


def test_contract_that_a_report_leaves_out_is_not_counted_again(report: Any) -> None:
    for counters in ({"payments-api": Counters(10)}, {}, {"payments-api": Counters(12)}):
        report(integrations={SLUG: IntegrationReport(1, counters=counters)})
    assert TrafficTotal.objects.get().calls == 12


def test_old_process_that_reported_no_calls_loses_none(report: Any) -> None:
    for counters in ({}, {"payments-api": Counters(12)}):
        report(integrations={SLUG: IntegrationReport(1, counters=counters)}, started_at=NOW - timedelta(days=3))
    assert TrafficTotal.objects.get().calls == 12


def test_query_count_is_independent_of_the_size_of_a_report(report: Any, approved: Integration) -> None:
    counted = IntegrationReport(release=1, counters={f"c{number}": Counters(calls=number + 1) for number in range(40)})
    limit = QueryLimit(15)
    with limit:
        report(integrations={SLUG: counted})
    with limit:
        report(integrations={SLUG: IntegrationReport(release=1, counters={"c1": Counters(calls=9)})})


@pytest.mark.parametrize(
    ("overrides", "path"),
    [
        ({"integrations": {"none-such": IntegrationReport()}}, "integrations.none-such"),
        ({"integrations": {"a\x00b": IntegrationReport()}}, "integrations.a\x00b"),
        ({"instance": ""}, "instance"),
        ({"instance": "a\nb"}, "instance"),
        ({"sdk": "\x00"}, "sdk"),
        (
            {"integrations": {SLUG: IntegrationReport(counters={"x" * 101: Counters()})}},
            f"integrations.{SLUG}.contracts",
        ),
        ({"integrations": {SLUG: IntegrationReport(refused=Refusal(2, "  "))}}, f"integrations.{SLUG}.refused.reason"),
    ],
)
def test_invalid_report_is_refused_by_field(report: Any, overrides: dict[str, Any], path: str) -> None:
    with pytest.raises(Invalid) as raised:
        report(**overrides)
    assert [problem.path for problem in raised.value.problems] == [path]
    assert not Instance.objects.exists()


def test_only_parties_can_report(report: Any, catalog: Catalog, ada: Any) -> None:
    stranger = catalogs.save_system(slug="newsletter", name="Newsletter", by=ada)
    with pytest.raises(Invalid, match="is not live for this system here"):
        report(system=stranger)
    report(system=catalog.systems["payment-service"])


def test_old_instances_are_pruned(report: Any) -> None:
    counted = {SLUG: IntegrationReport(release=1, counters={"payments-api": Counters(calls=1)})}
    report("old", NOW - timedelta(hours=25), started_at=NOW - timedelta(hours=25), integrations=counted)
    report("new", NOW, started_at=NOW, integrations=counted)
    assert instances.prune(at=NOW) == 1
    assert [instance.name for instance in Instance.objects.all()] == ["new"]
    assert InstanceReport.objects.count() == ProcessTotal.objects.count() == TrafficMinute.objects.count() == 1


def test_totals_only_increase_and_only_for_contracts_of_the_design(report: Any) -> None:
    def report_calls(calls: int, at: datetime, latency: tuple[int, ...] = (), **overrides: Any) -> None:
        counters = {name: Counters(calls=calls, latency=latency) for name in ("payments-api", "invented")}
        report(at=at, integrations={SLUG: IntegrationReport(release=1, counters=counters)}, **overrides)

    buckets = len(LATENCY_BUCKETS_MS)
    report_calls(10, NOW)
    assert TrafficTotal.objects.get().latency == []
    report_calls(15, NOW + timedelta(seconds=20), (15, *[0] * buckets, 45))
    report_calls(17, NOW + timedelta(seconds=40), (16, 1, *[0] * (buckets - 1), 55))
    report_calls(3, NOW + timedelta(hours=5), (3, *[0] * buckets, 5), started_at=NOW + timedelta(hours=5))
    instances.prune(at=NOW + timedelta(days=9))
    total = TrafficTotal.objects.get()
    assert (total.contract, total.calls) == ("payments-api", 20)
    assert total.latency == [19, 1, *[0] * (buckets - 1), 60]


def test_latency_from_before_the_first_report_is_not_counted(report: Any) -> None:
    for at, latency in ((NOW, ()), (NOW + timedelta(seconds=30), (900, *[0] * len(LATENCY_BUCKETS_MS), 900))):
        counters = {"payments-api": Counters(calls=900, latency=latency)}
        by_slug = {SLUG: IntegrationReport(release=1, counters=counters)}
        report(at=at, integrations=by_slug, started_at=NOW - timedelta(days=1))
    assert not TrafficTotal.objects.exists()


def report_counters(report: Any, *reports: Counters) -> TrafficTotal:
    for counters in reports:
        report(integrations={SLUG: IntegrationReport(release=1, counters={"payments-api": counters})})
    return TrafficTotal.objects.get()


def test_without_reported_attempts_each_call_is_one_attempt(report: Any) -> None:
    total = report_counters(report, Counters(calls=11, failures=1, retries=1))
    assert (total.calls, total.failures, total.attempts, total.failed_attempts) == (11, 1, 11, 1)


def test_a_call_that_ends_at_the_callers_timeout_is_no_failed_attempt(report: Any) -> None:
    total = report_counters(report, Counters(calls=16, failures=16, attempts=16, failed_attempts=0))
    assert (total.failures, total.failed_attempts) == (16, 0)


def test_a_report_without_the_optional_counters_does_not_make_them_count_twice(report: Any) -> None:
    slower = [0] * len(LATENCY_BUCKETS_MS)
    total = report_counters(
        report,
        Counters(calls=2),
        Counters(calls=10, attempts=15, failed_attempts=5, latency=(10, *slower, 30)),
        Counters(calls=11),
        Counters(calls=12, attempts=18, failed_attempts=6, latency=(12, *slower, 36)),
    )
    assert (total.calls, total.failures, total.attempts, total.failed_attempts) == (12, 0, 18, 6)
    assert total.latency == [12, *slower, 36]


def test_calls_from_before_attempts_were_stored_are_not_added_as_attempts(report: Any) -> None:
    report()
    InstanceReport.objects.update(counters={"payments-api": {"calls": 900, "failures": 30}})
    total = report_counters(report, Counters(calls=905, failures=31))
    assert (total.calls, total.attempts, total.failed_attempts) == (5, 5, 1)


def test_daily_quota_counts_the_calls_of_stopped_and_restarted_instances(report: Any) -> None:
    def ask(instance: str, seconds: int, sent: int, *, is_last: bool = False, **overrides: Any) -> Allotments:
        request = ShareRequest(daily_quota=1_000, demand=sent, sent=sent, is_last=is_last)
        reported = IntegrationReport(release=1, shares={"payments-api": request})
        return dict(report(instance, NOW + timedelta(seconds=seconds), integrations={SLUG: reported}, **overrides))

    assert ask("one", 0, sent=0)[SLUG]["payments-api"].daily_calls == 930
    assert ask("two", 1, sent=0)[SLUG]["payments-api"].daily_calls == 50
    assert ask("job", 1, sent=0)[SLUG]["payments-api"].daily_calls == 1, "from the reserve for new instances"
    ask("job", 2, sent=0, is_last=True)
    ask("one", 2, sent=500)
    assert ask("one", 3, sent=800, is_last=True) == {}
    ask("two", 4, sent=60, is_last=True)
    assert ask("two", 5, sent=40, started_at=NOW)[SLUG]["payments-api"].daily_calls == 93
    assert ask("three", 26 * 3_600, sent=0)[SLUG]["payments-api"].daily_calls == 930


def test_process_gives_its_share_back_when_the_limit_is_no_longer_shared(report: Any) -> None:
    sharing = {SLUG: IntegrationReport(1, shares={"payments-api": ShareRequest(600, share_ppm=1)})}
    report("stopped", integrations=sharing)
    report("stopped", NOW + timedelta(seconds=1))
    allotments = report("running", NOW + timedelta(minutes=5), integrations=sharing)
    assert allotments[SLUG]["payments-api"].share_ppm > 900_000
