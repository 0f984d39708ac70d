"""What the provider and the callers of a simulated fleet see of shared limits."""

from dataclasses import replace
from datetime import datetime
from functools import partial
from random import Random
from zoneinfo import ZoneInfo

import pytest
from integration_registry.settings import Limit

from registry.delivery.reports import ShareRequest
from registry.delivery.shares import Claim, Ledger
from tests.registry.delivery.fleet import Fleet, Process


def share(name: str, calls: int, seconds: int) -> Limit:
    return Limit(name, calls, seconds, "reject_immediately", is_shared=True)


MINUTE = share("requests_per_minute", 600, 60)
SECOND = share("burst_per_second", 20, 1)
QUOTA = share("daily_quota", 100, 86_400)


def start_workers(fleet: Fleet, count: int, per_second: float, burst: int = 1) -> list[Process]:
    workers = [fleet.start() for _ in range(count)]
    fleet.repeat(per_second / burst, lambda: fleet.call(fleet.choose(workers), burst))
    return workers


def recycle(fleet: Fleet, workers: list[Process], every_s: float, *, is_killed: bool = False) -> None:
    def replace_one() -> None:
        slot = fleet.random.randrange(len(workers))
        fleet.end(workers[slot], is_killed=is_killed)
        workers[slot] = fleet.start()

    fleet.repeat(1 / every_s, replace_one)


@pytest.mark.long("releases")
@pytest.mark.parametrize("limits", [(MINUTE,), (MINUTE, SECOND, replace(QUOTA, calls=500_000))], ids=["one", "all"])
@pytest.mark.parametrize("burst", [1, 5])
@pytest.mark.parametrize("load", [0.25, 0.5])
def test_fleet_within_half_of_its_limit_is_not_rejected(limits: tuple[Limit, ...], burst: int, load: float) -> None:
    fleet = Fleet(*limits)
    workers = [fleet.start() for _ in range(16)]
    fleet.repeat(10 * load / burst, lambda: fleet.call(fleet.random.choice(workers), burst))
    recycle(fleet, workers, 10)
    fleet.run(300)
    assert len(fleet.sent_at) > 2_400 * load and fleet.rejected_part <= 0.005


@pytest.mark.parametrize("idle_workers", [0, 15])
@pytest.mark.parametrize(("calls", "gap_s"), [(30, 0.02), (300, 0)])
def test_job_may_use_half_of_the_limit_at_once(idle_workers: int, calls: int, gap_s: float) -> None:
    fleet = Fleet(MINUTE)
    for _ in range(idle_workers):
        fleet.call(fleet.start())
    fleet.run(70)
    fleet.run_job(calls, gap_s)
    fleet.run(3)
    assert (len(fleet.sent_at), fleet.rejections) == (idle_workers + calls, [])


@pytest.mark.parametrize(("calls", "gap_s"), [(50, 0.001), (280, 0.02)])
def test_job_beside_idle_workers_may_use_half_of_the_limit_per_second(calls: int, gap_s: float) -> None:
    fleet = Fleet(MINUTE, replace(SECOND, calls=200))
    for _ in range(15):
        fleet.call(fleet.start())
    fleet.run(70)
    fleet.run_job(calls, gap_s)
    fleet.run(15)
    assert (len(fleet.sent_at), fleet.rejections) == (15 + calls, [])


def test_workers_that_start_together_are_not_rejected() -> None:
    fleet = Fleet(MINUTE)
    for _ in range(16):
        fleet.call(fleet.start(), 15)
    fleet.run(5)
    assert (len(fleet.sent_at), fleet.rejections) == (240, [])


@pytest.mark.long("sweeps")
@pytest.mark.parametrize(
    ("limit", "overload"),
    [(MINUTE, 5), (MINUTE, 1.3), (replace(MINUTE, calls=3_000), 2), (replace(SECOND, calls=50), 3)],
    ids=["600 a minute", "a little too much", "3,000 a minute", "50 a second"],
)
@pytest.mark.parametrize("is_killed", [False, True], ids=["closed", "killed"])
def test_overloaded_fleet_with_recycled_workers_uses_its_limit(limit: Limit, overload: float, is_killed: bool) -> None:
    per_minute = limit.calls * 60 // limit.seconds
    fleet = Fleet(limit)
    recycle(fleet, start_workers(fleet, 20, overload * per_minute / 60), 6, is_killed=is_killed)
    fleet.run(200)
    assert max(fleet.count_calls(0, 200)) <= 1.05 * per_minute
    assert min(fleet.count_calls(70, 200)) >= 0.8 * per_minute


@pytest.mark.long("releases")
def test_overloaded_fleet_keeps_to_a_limit_per_second() -> None:
    fleet = Fleet(replace(SECOND, calls=100))
    start_workers(fleet, 8, 300)
    fleet.run(70)
    assert max(fleet.count_calls(10, 70, seconds=1)) <= 110


@pytest.mark.long("releases")
@pytest.mark.parametrize("is_killed", [False, True], ids=["closed", "killed"])
def test_short_jobs_do_not_exceed_the_limit(is_killed: bool) -> None:
    fleet = Fleet(MINUTE)
    fleet.repeat(5, lambda: fleet.run_job(10, is_killed=is_killed))
    fleet.run(200)
    assert (0.2 if is_killed else 0.9) * 600 <= max(fleet.count_calls(0, 200)) <= 1.05 * 600


def test_calls_that_wait_are_sent_evenly() -> None:
    fleet = Fleet(replace(MINUTE, action="wait"))
    worker = fleet.start()
    for _ in range(4):
        fleet.call(worker, 500)
    fleet.run(150)
    assert max(fleet.count_calls(0, 150)) <= 1.05 * 600
    assert min(fleet.count_calls(0, 150, seconds=5)) >= 10


@pytest.mark.long("releases")
def test_shares_last_through_an_outage_and_are_not_given_out_twice_after_it() -> None:
    fleet = Fleet(replace(MINUTE, calls=1_200))
    fleet.outage = (140, 240)
    start_workers(fleet, 20, 100)
    fleet.run(380)
    counts = fleet.count_calls(70, 380)
    assert 0.75 * 1_200 <= min(counts) <= max(counts) <= 1.1 * 1_200


@pytest.mark.long("releases")
@pytest.mark.parametrize("older", ["registry", "SDKs"])
def test_fleet_with_older_parts_keeps_its_pace(older: str) -> None:
    fleet = Fleet(MINUTE)
    fleet.has_old_registry = older == "registry"
    for worker in start_workers(fleet, 16, 50)[:: 1 if older == "registry" else 2]:
        worker.obeys_grants = False
    fleet.run(150)
    assert 0.8 * 600 <= min(fleet.count_calls(15, 150)) <= max(fleet.count_calls(0, 150)) <= 1.1 * 600


@pytest.mark.long("releases")
def test_daily_quota_is_used_up_but_not_exceeded() -> None:
    fleet = Fleet(replace(QUOTA, calls=5_000))
    recycle(fleet, start_workers(fleet, 20, 40), 3)
    fleet.run(110)
    assert not fleet.rejections
    fleet.run(60)
    assert 4_990 <= len(fleet.sent_at) <= 5_005


@pytest.mark.parametrize("is_killed", [False, True], ids=["closed", "killed"])
def test_spent_quota_gives_a_new_process_nothing(is_killed: bool) -> None:
    fleet = Fleet(MINUTE, QUOTA)
    for _ in range(30):
        fleet.run_job(10, 0.1, is_killed=is_killed)
        fleet.run(2)
    assert (30 if is_killed else 100) <= len(fleet.sent_at) <= 100
    assert fleet.rejections[-1].limit == QUOTA
    assert fleet.rejections[-1].room_in_s == pytest.approx(25 * 3_600 - fleet.now, abs=3)


@pytest.mark.parametrize(
    ("zone", "day"), [("UTC", "2026-03-07"), ("Asia/Kathmandu", "2026-03-07"), ("America/New_York", "2026-10-31")]
)
def test_quota_by_calendar_day_starts_again_at_midnight(zone: str, day: str) -> None:
    evening = datetime.fromisoformat(f"{day} 23:58").replace(tzinfo=ZoneInfo(zone))
    fleet = Fleet(replace(QUOTA, time_zone=zone), now=evening.timestamp())
    worker = fleet.start()
    fleet.call(worker, 150)
    fleet.run(119)
    assert len(fleet.sent_at) == 100
    assert fleet.rejections[-1].room_in_s == pytest.approx(116, abs=3)
    fleet.run(5)
    fleet.call(worker, 150)
    fleet.run(10)
    fleet.end(worker)
    assert len(fleet.sent_at) == 200
    hours = 25 if zone == "America/New_York" else 24  # summer time ends
    fleet.run(hours * 3_600 - 60)
    fleet.run_job(5)
    fleet.run(60)
    assert len(fleet.sent_at) == 200
    fleet.run_job(5)
    fleet.run(5)
    assert len(fleet.sent_at) == 205


def run_bursts(limit: Limit, load: float, workers: int, burst: int, seed: int) -> Fleet:
    """The calls begin at the same times, whatever the limit's action is."""
    fleet = Fleet(limit)
    fleet.total_s = 5
    processes = [fleet.start() for _ in range(workers)]
    random = Random(seed)
    for _ in range(round(load * limit.calls * 120 / limit.seconds / burst)):
        fleet.after(random.uniform(0, 120), partial(fleet.call, random.choice(processes), burst))
    fleet.run(220)
    return fleet


@pytest.mark.long("sweeps")
@pytest.mark.parametrize(
    "limit", [replace(MINUTE, calls=120), MINUTE, replace(SECOND, calls=5)], ids=["120", "600", "5"]
)
@pytest.mark.parametrize("load", [0.25, 0.5, 0.8, 1, 2])
@pytest.mark.parametrize(("workers", "burst"), [(16, 5), (16, 1), (3, 20)])
def test_waiting_rejects_no_more_than_rejecting_at_once(limit: Limit, load: float, workers: int, burst: int) -> None:
    for seed in range(2):
        waiting = run_bursts(replace(limit, action="wait"), load, workers, burst, seed)
        assert len(waiting.rejections) <= len(run_bursts(limit, load, workers, burst, seed).rejections)
        assert max(waiting.count_calls(0, 220)) <= 1.1 * limit.calls * 60 / limit.seconds


def test_bursts_that_may_wait_are_sent_at_once_while_the_fleet_has_room() -> None:
    fleet = run_bursts(replace(MINUTE, calls=120, action="wait"), 0.5, workers=16, burst=5, seed=1)
    assert fleet.rejections == []
    assert fleet.longest_wait_s < 1


@pytest.mark.parametrize(
    ("per_minute", "workers", "max_rejected_part"),
    [(30, 1, 0), (120, 1, 0), (600, 4, 0), (60, 2, 0.01), (120, 3, 0.01)],
)
def test_batch_that_waits_is_spread_over_the_minute(per_minute: int, workers: int, max_rejected_part: float) -> None:
    """Workers that start together on a small limit may use up the last seconds of their first minute."""
    fleet = Fleet(replace(MINUTE, calls=per_minute, action="wait"))
    fleet.total_s = 5
    for _ in range(workers):
        fleet.call(fleet.start(), 10_000)
    fleet.run(180)
    assert fleet.rejected_part <= max_rejected_part
    assert len(fleet.sent_at) >= 0.8 * 3 * per_minute


@pytest.mark.parametrize("limits", [(MINUTE,), (MINUTE, SECOND), ()], ids=["minute", "second", "only a quota"])
def test_new_processes_beside_older_sdks_make_their_first_calls(limits: tuple[Limit, ...]) -> None:
    fleet = Fleet(*limits, replace(QUOTA, calls=5_000_000))
    for worker in start_workers(fleet, 2, 0.5):
        worker.obeys_grants = False
    fleet.run(30)
    for _ in range(12):
        fleet.call(fleet.start())
    fleet.run(1)
    assert fleet.rejections == []


@pytest.mark.parametrize("gap_s", [5, 20, 300])
def test_killed_process_loses_its_share_although_reports_keep_pausing(gap_s: int) -> None:
    ledger = Ledger()
    claim = Claim(ShareRequest(600, share_ppm=1), 0, 0, 0, obeys_grants=True)
    ledger.divide({"killed 1": claim, "alive 1": claim}, 0, 30)
    shares = [ledger.divide({"alive 1": claim}, gap_s * number, 30)["alive 1"] for number in range(1, 9)]
    assert shares[0].share_ppm < 500_000, "the registry may have been away"
    assert shares[-1].share_ppm > 900_000 and shares[-1].calls


@pytest.mark.long("sweeps")
@pytest.mark.parametrize(("per_second", "workers"), [(5, 4), (40, 2), (40, 16), (200, 3)])
@pytest.mark.parametrize("burst", [1, 5, 50])
def test_one_second_stays_within_the_bound_that_signers_see(per_second: int, workers: int, burst: int) -> None:
    fleet = Fleet(replace(SECOND, calls=per_second))
    start_workers(fleet, workers, 3 * per_second, burst)
    fleet.run(80)
    assert max(fleet.count_calls(0, 80, seconds=1)) <= per_second + 15 * workers
