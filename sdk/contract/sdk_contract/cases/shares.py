"""Limits that all instances of a system share."""

import time
from typing import Any

from ..bench import LATE_S, PATIENCE_S, Bench, case
from ..registry import INTEGRATION


def _start(bench: Bench, share: dict[str, Any], **limits: Any) -> None:
    """Start an SDK, and wait until it has got this share."""
    bench.registry.report_answer |= {"report_every_seconds": 1, "shares": {INTEGRATION: {"payments-api": share}}}
    bench.obey(rate_limit={"shared_by_instances": True, **limits})
    bench.wait_until(PATIENCE_S, lambda: _get_reported(bench).get("share_ppm") == share["share_ppm"], "the share")


def _grant(calls: int, **changes: Any) -> dict[str, Any]:
    return {"share_ppm": 1_000, "calls": calls, "report_within_s": 30, "calls_per_second": 15} | changes


def _answer_with(bench: Bench, share: dict[str, Any]) -> None:
    """Let the SDK report only when it wants to."""
    bench.registry.report_answer |= {"report_every_seconds": 30, "shares": {INTEGRATION: {"payments-api": share}}}


def _get_reported(bench: Bench) -> dict[str, Any]:
    return dict(bench.get_last_report().get("shares", {}).get("payments-api", {}))


@case("shares", "shared-limits")
def calls_are_paced_by_the_share_even_without_the_registry(bench: Bench) -> None:
    _start(bench, {"share_ppm": 250_000}, requests_per_minute=720, requests_per_minute_action="wait")
    bench.registry.stop()
    started_at = time.monotonic()
    assert [bench.call().get("status") for _ in range(8)] == [200] * 8
    assert 1.95 <= time.monotonic() - started_at < 2 + 2 * LATE_S, "two calls at once, then three a second"


@case("shares", "shared-limits")
def a_share_of_the_burst_limit_holds_in_every_second(bench: Bench) -> None:
    _start(bench, {"share_ppm": 150_000}, burst_per_second=20)
    bench.call()
    time.sleep(1.2)
    started_at = time.monotonic()
    accepted = [bench.call().get("status") for _ in range(8)].count(200)
    assert 3 <= accepted <= 3 * (1 + int(time.monotonic() - started_at))


@case("shares", "shared-limits")
def without_an_answer_it_waits_once_and_then_sends_little(bench: Bench) -> None:
    bench.registry.report_after_s = PATIENCE_S
    bench.obey(rate_limit={"shared_by_instances": True, "requests_per_minute": 60})
    assert bench.call().get("status") == 200
    started_at = time.monotonic()
    assert [bench.call().get("error") for _ in range(3)] == [None, "limit_reached", "limit_reached"]
    assert time.monotonic() - started_at < 2 * LATE_S


@case("shares", "grants")
def a_grant_may_be_used_at_once_and_no_more(bench: Bench) -> None:
    _start(bench, _grant(8), requests_per_minute=600, burst_per_second=20)
    bench.registry.report_after_s = PATIENCE_S
    bench.registry.report_answer["shares"] = {}
    time.sleep(0.2)
    assert [bench.call().get("error") for _ in range(10)] == [None] * 8 + ["limit_reached"] * 2
    assert {"grants", "calendar-day"} <= set(bench.registry.features.split(", "))


@case("shares", "grants")
def it_asks_for_more_instead_of_rejecting(bench: Bench) -> None:
    _answer_with(bench, _grant(3, has_more=True))
    bench.obey(rate_limit={"shared_by_instances": True, "requests_per_minute": 600})
    assert [bench.call().get("status") for _ in range(12)] == [200] * 12
    bench.harness.query("stop")
    assert (_get_reported(bench)["demand"], _get_reported(bench)["sent"]) == (12, 12)


@case("shares", "grants")
def far_below_the_limit_per_second_it_waits_instead_of_rejecting(bench: Bench) -> None:
    _start(bench, _grant(50, calls_per_second=3), burst_per_second=200)
    assert [bench.call().get("status") for _ in range(5)] == [200] * 5
    assert bench.provider.seen[-1].at - bench.provider.seen[0].at > 0.5


@case("shares", "grants")
def a_spent_quota_gives_a_new_process_nothing(bench: Bench) -> None:
    _answer_with(bench, _grant(0, daily_calls=0, quota_returns_in_s=3_600))
    limits = {"requests_per_minute": 600, "daily_quota": 100, "daily_action": "wait"}
    bench.obey(rate_limit={"shared_by_instances": True, **limits}, timeouts={"total_ms": 20_000})
    bench.wait_until(PATIENCE_S, bench.get_last_report, "the first report")
    started_at = time.monotonic()
    assert "error" in bench.call() and not bench.provider.seen
    assert time.monotonic() - started_at < 5 * LATE_S, "it knows that waiting is of no use"


@case("shares", "grants")
def when_a_grant_is_not_renewed_it_goes_on_at_the_pace_of_its_share(bench: Bench) -> None:
    _start(bench, _grant(0, share_ppm=500_000, report_within_s=1), requests_per_minute=600)
    assert bench.call().get("error") == "limit_reached"
    bench.registry.stop()
    bench.wait_until(3 + 2 * LATE_S, lambda: bench.call().get("status") == 200, "a call")


@case("shares", "grants", "calendar-day")
def the_registry_decides_when_a_calendar_day_ends(bench: Bench) -> None:
    _start(bench, _grant(10, daily_calls=10), daily_quota=2, quota_time_zone="Asia/Kolkata")
    assert [bench.call().get("status") for _ in range(4)] == [200] * 4
    assert _get_reported(bench)["quota_time_zone"] == "Asia/Kolkata"


@case("shares", "shared-limits")
def it_sends_only_its_part_of_the_daily_quota(bench: Bench) -> None:
    _start(bench, {"share_ppm": 500_000, "daily_calls": 3}, daily_quota=1_000)
    bench.registry.stop()
    assert [bench.call().get("error") for _ in range(4)] == [None, None, None, "limit_reached"]


@case("shares", "shared-limits")
def it_reports_its_demand_and_returns_its_share(bench: Bench) -> None:
    _start(bench, {"share_ppm": 0}, requests_per_minute=600, burst_per_second=5, daily_quota=1_000)
    assert _get_reported(bench)["is_last"] is False
    accepted = [bench.call().get("status") for _ in range(5)].count(200)
    bench.harness.query("stop")
    limits = {"calls_per_minute": 300, "daily_quota": 1_000}
    assert accepted <= 2
    assert _get_reported(bench) == limits | {"demand": 5, "sent": accepted, "share_ppm": 0, "is_last": True}


@case("shares", "shared-limits")
def limits_that_are_not_shared_are_not_reported(bench: Bench) -> None:
    bench.obey(rate_limit={"requests_per_minute": 600})
    bench.call()
    bench.harness.query("stop")
    assert "shares" not in bench.get_last_report()


@case("shares", "grants")
def a_burst_that_may_wait_uses_its_grant_at_once(bench: Bench) -> None:
    _start(bench, _grant(30, has_more=True), requests_per_minute=120, requests_per_minute_action="wait")
    assert [bench.call().get("status") for _ in range(8)] == [200] * 8
    assert bench.provider.seen[-1].at - bench.provider.seen[0].at < 3 * LATE_S


@case("shares", "grants")
def a_call_with_a_grant_is_slowed_by_the_pace_but_not_rejected(bench: Bench) -> None:
    _start(bench, _grant(30), requests_per_minute=120, requests_per_minute_action="wait")
    assert [bench.call().get("status") for _ in range(3)] == [200] * 3
    assert bench.provider.seen[2].at - bench.provider.seen[1].at > 1
    bench.harness.query("stop")
    assert _get_reported(bench)["demand"] == 3


@case("shares", "shared-limits")
def a_new_process_starts_although_others_hold_all_shares(bench: Bench) -> None:
    _start(bench, {"share_ppm": 0, "daily_calls": 0}, requests_per_minute=3_000, daily_quota=5_000_000)
    assert [bench.call().get("error") for _ in range(8)] == [None] * 7 + ["limit_reached"]


@case("shares", "shared-limits")
def a_spent_quota_stops_a_new_process_also_without_grants(bench: Bench) -> None:
    _start(bench, {"share_ppm": 0, "daily_calls": 0, "quota_returns_in_s": 3_600}, daily_quota=1_000)
    assert bench.call().get("error") == "limit_reached"


@case("shares", "share-messages")
def a_used_up_share_is_not_called_a_reached_limit(bench: Bench) -> None:
    _start(bench, {"share_ppm": 1_000, "daily_calls": 3}, daily_quota=1_000)
    bench.registry.stop()
    _assert_only_the_share_is_blamed(bench)


@case("shares", "share-messages")
def a_call_that_waited_for_a_share_does_not_blame_the_limit(bench: Bench) -> None:
    bench.registry.report_after_s = PATIENCE_S
    limits = {"shared_by_instances": True, "daily_quota": 1_000, "daily_action": "wait"}
    bench.obey(rate_limit=limits, timeouts={"total_ms": 2_500})
    _assert_only_the_share_is_blamed(bench)


def _assert_only_the_share_is_blamed(bench: Bench) -> None:
    answers = [bench.call() for _ in range(4)]
    assert len(bench.provider.seen) <= 3
    assert "this process has no share of the limit daily_quota left" in answers[-1]["message"]
    assert "is reached" not in answers[-1]["message"]


@case("shares", "share-messages")
def a_spent_quota_is_called_reached(bench: Bench) -> None:
    _start(bench, {"share_ppm": 0, "daily_calls": 0, "quota_returns_in_s": 3_600}, daily_quota=1_000)
    assert "the limit daily_quota is reached" in bench.call()["message"]


@case("shares", "share-messages")
def a_limit_without_grants_left_is_called_reached(bench: Bench) -> None:
    _start(bench, _grant(0), requests_per_minute=600)
    assert "the limit requests_per_minute is reached" in bench.call()["message"]
