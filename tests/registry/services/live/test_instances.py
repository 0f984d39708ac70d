"""Reports of instances: stored, summed by minute, and deleted after a while."""

from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from registry.errors import Invalid
from registry.models import Event, Instance, InstanceReport, Integration, TrafficMinute, TrafficTotal
from registry.models.instances import LATENCY_BUCKETS_MS
from registry.services.catalogue import entries as catalogs
from registry.services.live import instances
from registry.services.live.instances import Breaker, Counters, IntegrationReport, Refusal
from tests.landscape import Catalog

NOW = datetime(2026, 11, 24, 12, 0, 10, tzinfo=UTC)
SLUG = "orders-to-payments"


@pytest.fixture
def report(approved: Integration, catalog: Catalog) -> Any:
    def reported(instance: str = "one", at: datetime = NOW, **given: Any) -> Instance:
        asked: dict[str, Any] = {
            "system": catalog.systems["order-service"],
            "environment": catalog.environments["production"],
            "sdk": "python 0.1",
            "started_at": NOW - timedelta(seconds=30),
            "integrations": {SLUG: IntegrationReport(release=1)},
        }
        return instances.report(instance=instance, now=at, **asked | given)

    return reported


def test_what_is_said_is_kept_and_said_again_is_replaced(report: Any) -> None:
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
    kept = InstanceReport.objects.select_related("instance").get()
    assert (kept.release_number, kept.content_hash, kept.applied_at) == (1, "a" * 64, since)
    assert (kept.refused_number, kept.refused_reason) == (2, "max_retries is 99")
    assert kept.breakers == {"payments-api": {"state": "open", "since": "2026-11-24T11:57:10.000+00:00"}}
    assert (kept.instance.name, kept.instance.sdk, kept.reported_at) == ("one", "python 0.1", NOW)
    later = NOW + timedelta(seconds=30)
    report(at=later, integrations={SLUG: IntegrationReport(release=2)})
    kept = InstanceReport.objects.get()
    assert (kept.release_number, kept.refused_number, kept.breakers, kept.reported_at) == (2, None, {}, later)
    assert Event.objects.count() == before


def test_calls_are_counted_by_how_much_totals_grew(report: Any) -> None:
    def said(calls: int, at: datetime, instance: str = "one", started_at: datetime = NOW) -> None:
        counted = {
            SLUG: IntegrationReport(release=1, counters={"payments-api": Counters(calls=calls, failures=calls // 10)})
        }
        report(instance, at, started_at=started_at, integrations=counted)

    said(100, NOW)
    said(150, NOW + timedelta(seconds=30))
    said(40, NOW + timedelta(seconds=20), "two")
    said(250, NOW + timedelta(seconds=60))
    # After a restart, totals start at zero. The old totals of an instance that reports for the first time are ignored.
    said(7, NOW + timedelta(seconds=90), started_at=NOW + timedelta(seconds=80))
    said(9_000, NOW + timedelta(seconds=90), "old", started_at=NOW - timedelta(days=3))
    said(3, NOW + timedelta(seconds=95), started_at=NOW + timedelta(seconds=80))
    rows = TrafficMinute.objects.order_by("minute").values_list("contract", "minute", "calls", "failures")
    first = NOW.replace(second=0)
    assert list(rows) == [
        ("payments-api", first, 190, 19),
        ("payments-api", first + timedelta(minutes=1), 107, 10),
    ]


def test_a_report_costs_the_same_for_one_integration_and_for_many(
    report: Any, approved: Integration, django_assert_num_queries: Any
) -> None:
    counted = IntegrationReport(release=1, counters={f"c{number}": Counters(calls=number + 1) for number in range(40)})
    with django_assert_num_queries(11):
        report(integrations={SLUG: counted})
    with django_assert_num_queries(9):
        report(integrations={SLUG: IntegrationReport(release=1, counters={"c1": Counters(calls=9)})})


@pytest.mark.parametrize(
    ("given", "path"),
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
def test_what_cannot_be_kept_is_named(report: Any, given: dict[str, Any], path: str) -> None:
    with pytest.raises(Invalid) as refused:
        report(**given)
    assert [each.path for each in refused.value.problems] == [path]
    assert not Instance.objects.exists()


def test_a_system_that_is_no_party_reports_nothing(report: Any, catalog: Catalog, ada: Any) -> None:
    stranger = catalogs.save_system(slug="newsletter", name="Newsletter", by=ada)
    with pytest.raises(Invalid, match="is not served to this system here"):
        report(system=stranger)
    report(system=catalog.systems["payment-service"])


def test_a_process_that_takes_ever_new_names_is_told_so(report: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(instances, "MAX_INSTANCES", 2)
    report("one")
    report("two")
    with pytest.raises(Invalid, match="exceeds the limit of 2 instances"):
        report("three")
    report("one")


def test_what_is_long_gone_is_forgotten(report: Any) -> None:
    counted = {SLUG: IntegrationReport(release=1, counters={"payments-api": Counters(calls=1)})}
    report("old", NOW - timedelta(hours=25), started_at=NOW - timedelta(hours=25), integrations=counted)
    report("new", NOW, started_at=NOW, integrations=counted)
    assert instances.prune(at=NOW) == 1
    assert [each.name for each in Instance.objects.all()] == ["new"]
    assert InstanceReport.objects.count() == TrafficMinute.objects.count() == 1


def test_totals_only_increase_and_only_for_contracts_of_the_design(report: Any) -> None:
    def said(calls: int, at: datetime, latency: tuple[int, ...] = (), **given: Any) -> None:
        counters = {name: Counters(calls=calls, latency=latency) for name in ("payments-api", "invented")}
        report(at=at, integrations={SLUG: IntegrationReport(release=1, counters=counters)}, **given)

    buckets = len(LATENCY_BUCKETS_MS)
    said(10, NOW)
    assert TrafficTotal.objects.get().latency == []
    said(15, NOW + timedelta(seconds=20), (15, *[0] * buckets, 45))
    said(17, NOW + timedelta(seconds=40), (16, 1, *[0] * (buckets - 1), 55))
    said(3, NOW + timedelta(hours=5), (3, *[0] * buckets, 5), started_at=NOW + timedelta(hours=5))
    instances.prune(at=NOW + timedelta(days=9))
    total = TrafficTotal.objects.get()
    assert (total.contract, total.calls) == ("payments-api", 20)
    assert total.latency == [19, 1, *[0] * (buckets - 1), 60]


def test_durations_from_before_they_were_known_are_not_counted_at_once(report: Any) -> None:
    for at, latency in ((NOW, ()), (NOW + timedelta(seconds=30), (900, *[0] * len(LATENCY_BUCKETS_MS), 900))):
        counters = {"payments-api": Counters(calls=900, latency=latency)}
        told = {SLUG: IntegrationReport(release=1, counters=counters)}
        report(at=at, integrations=told, started_at=NOW - timedelta(days=1))
    assert not TrafficTotal.objects.exists()


def report_counters(report: Any, *reports: Counters) -> TrafficTotal:
    for counters in reports:
        report(integrations={SLUG: IntegrationReport(release=1, counters={"payments-api": counters})})
    return TrafficTotal.objects.get()


def test_without_reported_attempts_each_call_is_one_attempt(report: Any) -> None:
    total = report_counters(report, Counters(calls=11, failures=1, retries=1))
    assert (total.calls, total.failures, total.attempts, total.failed_attempts) == (11, 1, 11, 1)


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
