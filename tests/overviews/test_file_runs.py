"""Each deadline's outcome is stored. The judge is a diary of what each job really did."""

import random
import re
from datetime import UTC, datetime, timedelta

import pytest
from django.db import connection
from django.utils import timezone

from registry.design.definitions.due_times import Timing
from registry.document.next_runs import build_preview
from registry.file_deliveries import excuses, recording, settling
from registry.file_deliveries.folders import Listing
from registry.models import Event, FileExcuse, FileRun, Integration, Person, Release, SyntheticCheck, System
from registry.monitoring import synthetic_checks
from registry.monitoring.promises import storing
from registry.releases import releases
from registry.support.errors import Conflict, NotAllowed
from tests.console.browsing import sign_in, text
from tests.overviews.clearing import Clearing, list_notified
from tests.overviews.company import Company
from tests.overviews.transfers import go_live

pytestmark = pytest.mark.slow
EXCUSE = "/integrations/clearing/deliveries/production/alpha-beta/excuse/"
THRICE = {"schedule": "0 8,12,16 * * * UTC", "deadline": "1 hour after each run"}


@pytest.fixture
def clearing(ada, ann, zoe, monkeypatch):
    return Clearing(Company(ada, ann, zoe), monkeypatch)


def list_outcomes():
    settling.settle_due()
    runs = FileRun.objects.filter(feed__environment__slug="production").order_by("scheduled_at")
    return list(runs.values_list("outcome", flat=True))


def name_day(clearing, day):
    return f"{clearing.midnight + timedelta(days=day):%F}"


def miss_second_file(clearing, **definition):
    clearing.release(**definition)
    clearing.go_to(1, 3)
    clearing.report(file_name=f"clearing-{name_day(clearing, 1)}.dat")
    clearing.go_to(2, 5)


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.long("sweeps")) for seed in range(1, 8))])
@pytest.mark.parametrize(
    ("definition", "hours", "early", "late"),
    [
        ({}, [2], -2, 9),
        (THRICE, [8, 12, 16], -1, 2),
        ({"date_in_name": "the next day"}, [2], -13, 50),
        (THRICE | {"date_in_name": "the next day"}, [8, 12, 16], -1, 30),
    ],
)
def test_stored_outcomes_agree_with_a_diary(clearing, seed, definition, hours, early, late):
    """Reports can come days after their files, and the worker often stands still."""
    chance = random.Random(seed)
    clearing.go_to(0, 19 if len(hours) > 1 else 12)
    clearing.release(file_pattern="C_DDMMYYYY_HHMM.dat", **definition)
    clearing.report()
    diary, reports = [], []
    for day in range(1, 13):
        for hour in hours:
            run_hour = day * 24 + hour
            name = f"C_{clearing.midnight + timedelta(hours=run_hour + 24):%d%m%Y_%H%M}.dat"
            outcome, delays = chance.choice(
                [("in_time", [early]), ("in_time", [0.5, 4.5, 24.5]), ("late", [late]), ("missing", [])]
            )
            diary.append(outcome)
            reports += [(run_hour + delay + chance.choice([0, 0, 70]), run_hour + delay, name) for delay in delays]
    place, job = (Integration.objects.get(), clearing.company.production), System.objects.get(slug="alpha")
    for report_hour, arrival_hour, name in sorted(reports):
        clearing.set_clock(0, report_hour)
        if chance.random() < 0.3:
            settling.settle_due()
        arrived_at = clearing.midnight + timedelta(hours=arrival_hour)
        recording.report(*place, file_name=f"/in/{arrival_hour}/{name}", arrived_at=arrived_at, by=job)
    clearing.set_clock(20, 0)
    assert list_outcomes()[: len(diary)] == diary


@pytest.mark.long("monitoring")
def test_met_needs_the_file_of_each_run_only_if_that_is_signed(clearing):
    clearing.go_to(0, 20)
    for day, expected, state in ((1, None, "holds"), (2, "each_run", "fails")):
        clearing.release(schedule="0 8,12,16 * * * UTC", deadline="17:00 UTC", file_expected=expected)
        for hour in (8.1, 16.1, 16.2):
            clearing.go_to(day, hour)
            clearing.report()
        clearing.go_to(day, 18)
        assert clearing.states == [state]
        assert ("The day's first file" in clearing.read()) == (expected is None)
    assert list_outcomes() == ["in_time", "in_time", "missing", "in_time"]


@pytest.mark.long("monitoring")
def test_the_file_of_another_day_does_not_end_a_miss(clearing):
    miss_second_file(clearing, date_in_name="the same day")
    for day in (-30, 1, 3):
        assert clearing.report(file_name=f"clearing-{name_day(clearing, day)}.dat").status_code == 200
    clearing.report()
    assert (clearing.states, list_outcomes()) == (["fails"], ["in_time", "missing"])


@pytest.mark.long("monitoring")
def test_rewording_renaming_and_rolling_back_erase_no_miss(clearing, ada):
    location = "ftp://127.0.0.1/"
    miss_second_file(clearing, location=location)
    synthetic_checks.start(Integration.objects.get(), clearing.company.production, "alpha-beta", by=ada)
    document = clearing.build_document(schedule="every day at 2am UTC", deadline="23:00 UTC", location=location)
    document["contracts"][0]["name"] = "renamed"
    go_live(clearing.company, "clearing", document)
    clearing.go_to(2, 6)
    assert clearing.states == ["fails"]
    assert list(SyntheticCheck.objects.values_list("contract", "is_paused")) == [("renamed", False)]
    clearing.go_to(3, 22)
    assert clearing.report(contract="alpha-beta").json()["contract"] == "renamed"
    clearing.go_to(4, 23.5)
    first_release = Release.objects.filter(environment=clearing.company.production).earliest("number")
    releases.roll_back(first_release, by=clearing.company.zoe, reason="It failed.")
    clearing.go_to(5, 5)
    assert list_outcomes() == ["in_time", "missing", "in_time", "missing", "missing"]
    assert Event.objects.filter(kind="file.late").count() == 3


@pytest.mark.long("monitoring")
def test_a_retired_record_awaits_no_files(clearing):
    miss_second_file(clearing)
    before = list_outcomes()
    clearing.company.retire("clearing")
    clearing.go_to(5, 5)
    assert (list_outcomes(), len(list_notified())) == (before, 2)


@pytest.mark.long("monitoring")
def test_runs_in_a_gap_between_listings_are_not_missing(clearing, ada):
    clearing.release(location="ftp://127.0.0.1/")
    check = synthetic_checks.start(Integration.objects.get(), clearing.company.production, "alpha-beta", by=ada)
    for hour in (1, 3, 5, 77):
        clearing.go_to(1, hour)
        check.due_at = timezone.now() + timedelta(hours=2)
        settling.settle_due()
        recording.store_listing(check, Listing([], "folder"), timezone.now())
    assert list_outcomes() == ["missing", "not_watched", "not_watched", "not_watched"]


@pytest.mark.long("monitoring")
def test_runs_before_the_first_report_are_not_missing(clearing):
    clearing.go_to(0, 20)
    clearing.release(schedule="0 8,12,16 * * * UTC", deadline="17:00 UTC", file_expected="each_run")
    clearing.go_to(1, 12.1)
    clearing.report()
    clearing.go_to(1, 18)
    assert list_outcomes() == ["not_watched", "in_time", "missing"]


@pytest.mark.long("monitoring")
def test_a_run_that_the_worker_stores_while_a_page_loads_keeps_its_file(clearing):
    clearing.release()
    clearing.go_to(1, 3)
    clearing.report()
    clearing.set_clock(1, 5)
    waiting_tasks = [settling.settle_due]

    def store_first(execute, statement, *arguments):
        if "taken_by" in statement and waiting_tasks:
            waiting_tasks.pop()()
        return execute(statement, *arguments)

    with connection.execute_wrapper(store_first):
        assert clearing.states == ["holds"]
    assert FileRun.objects.count() == 1


@pytest.mark.slow
def test_owners_excuse_runs_afterwards_and_beforehand(clearing):
    miss_second_file(clearing)
    owner, stranger = (sign_in(Person.objects.get(username=name)) for name in ("beta-lead", "delta-lead"))
    run = re.findall(r'value="([^"]+)"[^<]*\(missing\)', owner.get(EXCUSE).text)[0]
    assert stranger.post(EXCUSE, {"run": run, "reason": "Strike"}).status_code == 403
    for wrong in ({}, {"run": run, "reason": ""}, {"first_day": "9999-12-31"}, {"run": run, "last_day": "0001-01-01"}):
        assert owner.post(EXCUSE, {"reason": "Strike"} | wrong).status_code == 400
    owner.post(EXCUSE, {"run": run, "reason": "Strike"})
    pause = {"first_day": name_day(clearing, 3), "last_day": name_day(clearing, 4), "reason": "The bank moves"}
    owner.post(EXCUSE, pause)
    assert "excused already" in text(owner.post(EXCUSE, pause))
    clearing.release(schedule="daily at 03:00 UTC")
    clearing.go_to(4, 5)
    assert (clearing.states, len(list_notified())) == (["not_known"], 2)
    assert "The bank moves" in clearing.read()
    assert list_outcomes() == ["in_time", "excused", "excused", "excused"]
    url = f"/integrations/clearing/excuses/{FileExcuse.objects.get(reason='Strike').pk}/withdraw/"
    for name, status in (("delta-lead", 403), ("alpha-lead", 302)):
        assert sign_in(Person.objects.get(username=name)).post(url).status_code == status
    assert list_outcomes() == ["in_time", "missing", "excused", "excused"]
    company, period = clearing.company, (timezone.now(), timezone.now())
    with pytest.raises(Conflict):
        excuses.excuse(Integration.objects.get(), company.production, "gone", period, reason="Strike", by=company.ada)


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(
    ("first_day", "last_day", "message"),
    [(400, 401, "over a year from now"), (3, 2, "within three months"), (3, 100, "within three months")],
)
def test_an_excuse_for_an_unlikely_period_is_refused(clearing, first_day, last_day, message):
    clearing.release()
    typed = {"first_day": name_day(clearing, first_day), "last_day": name_day(clearing, last_day), "reason": "Strike"}
    assert message in text(sign_in(Person.objects.get(username="beta-lead")).post(EXCUSE, typed))
    assert not FileExcuse.objects.exists()


def test_a_stranger_can_neither_excuse_a_run_nor_withdraw_an_excuse(clearing):
    clearing.release()
    owner, stranger = (Person.objects.get(username=name) for name in ("beta-lead", "delta-lead"))
    run = Integration.objects.get(), clearing.company.production, "alpha-beta", (timezone.now(), timezone.now())
    with pytest.raises(NotAllowed):
        excuses.excuse(*run, reason="Strike", by=stranger)
    stored = excuses.excuse(*run, reason="Strike", by=owner)
    with pytest.raises(NotAllowed):
        excuses.withdraw(stored, by=stranger)
    assert FileExcuse.objects.get() == stored


@pytest.mark.long("monitoring")
def test_a_punctual_file_shows_on_the_page_of_its_team(clearing, ann):
    clearing.release()
    clearing.go_to(1, 3)
    clearing.report()
    storing.refresh()
    for path in ("/teams/alpha-team/", "/systems/alpha/", "/landscape/", "/landscape/?selected=alpha"):
        page = text(sign_in(ann).get(path))
        assert "In time" in page and "a minute" not in page
    clearing.go_to(2, 5)
    assert "In time" not in text(sign_in(ann).get("/teams/alpha-team/"))


@pytest.mark.long("monitoring")
def test_the_metric_follows_each_environment_without_a_worker(clearing, client):
    def scrape():
        return dict(re.findall(r'registry_file_missing{.*environment="(\w+)".*} (\d)', client.get("/metrics").text))

    clearing.release()
    clearing.set_clock(1, 12)
    assert scrape() == {}
    clearing.report(arrived_at=clearing.midnight.isoformat())
    clearing.set_clock(2, 3)
    clearing.report(environment="staging")
    assert scrape() == {"production": "0", "staging": "0"}
    clearing.set_clock(2, 5)
    assert scrape() == {"production": "1", "staging": "0"}
    clearing.report()
    assert scrape() == {"production": "0", "staging": "0"}
    clearing.company.retire("clearing")
    assert scrape() == {}


@pytest.mark.long("monitoring")
def test_the_review_shows_the_next_runs(clearing):
    clearing.release()
    clearing.company.submit("clearing", document=clearing.build_document(deadline="90 minutes after each run"))
    assert f"03:30 clearing-{name_day(clearing, 5)}.dat" in clearing.read("review/")


def test_a_draft_asks_what_an_unclear_schedule_means(clearing, ann):
    clearing.company.draft("clearing", document=clearing.build_document(schedule="Quarterly"))
    browser, url = sign_in(ann), "/integrations/clearing/design/"
    page = browser.get(url)
    assert "Late files won" in page.text
    place = re.findall(r'id="timing-[^<]*<input[^<]*csrf[^<]*<input[^<]*name="at" value="([^"]+)"', page.text)[0]
    browser.post(f"{url}repair/", {"at": place, "text": "last day of each quarter"})
    assert "30 Jun, 04:00" in text(browser.get(url))


@pytest.mark.long("monitoring")
@pytest.mark.parametrize("pattern", ["C_YYYYMMDD.dat.pgp", "C_DDMMYYYY.dat"])
def test_a_file_keeps_its_run_when_another_name_is_signed_before_the_deadline(clearing, pattern):
    clearing.go_to(0, 12)
    clearing.release(file_pattern="C_YYYYMMDD.dat", date_in_name="the same day")
    clearing.go_to(1, 2.5)
    clearing.report(file_name=f"C_{name_day(clearing, 1).replace('-', '')}.dat")
    clearing.release(file_pattern=pattern, date_in_name="the same day")
    clearing.go_to(2, 5)
    assert list_outcomes() == ["in_time", "missing"]


@pytest.mark.long("monitoring")
@pytest.mark.parametrize("prefix", ["OLD", "NEW"])
def test_a_missed_file_can_come_under_its_old_or_new_name(clearing, prefix):
    clearing.go_to(0, 12)
    clearing.release(file_pattern="OLD_YYYY-MM-DD.dat", date_in_name="the same day")
    clearing.go_to(1, 5)
    clearing.report()
    clearing.release(file_pattern="NEW_YYYY-MM-DD.dat", date_in_name="the same day")
    clearing.report(file_name=f"{prefix}_{name_day(clearing, 1)}.dat")
    assert list_outcomes() == ["late"]


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(("hour", "outcome"), [(5.5, "in_time"), (7, "late"), (None, "missing")])
def test_a_waiting_run_keeps_its_deadline_if_the_new_one_has_passed(clearing, hour, outcome):
    clearing.go_to(0, 12)
    miss_second_file(clearing, deadline="06:00 UTC")
    clearing.release(deadline="04:00 UTC")
    assert "fails" not in clearing.states
    if hour:
        clearing.go_to(2, hour)
        clearing.report()
    clearing.go_to(2, 8)
    assert list_outcomes() == ["in_time", outcome]


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(("day", "clock", "has_doubt"), [(1, "1200", False), (1, "0800", True), (-9, "1200", True)])
def test_a_file_that_counts_by_its_arrival_says_that_its_name_is_another_runs(clearing, day, clock, has_doubt):
    clearing.release(**THRICE, file_pattern="s-%Y-%m-%d-%H%M.csv")
    clearing.go_to(1, 12.5)
    assert clearing.report(file_name=f"s-{name_day(clearing, day)}-{clock}.csv").status_code == 200
    assert ("name has another date or time" in clearing.read()) == has_doubt
    assert "Any new file counts, whatever date its name has." in clearing.read("design/")


@pytest.mark.parametrize("pattern", ["s-{date}.csv", "s-YYYYMMDD.csv"])
@pytest.mark.parametrize("day", range(7))
def test_runs_with_one_name_are_announced_on_every_day_of_the_week(pattern, day):
    timing = Timing("daily at 02:00", "04:00 UTC", date_in_name="the previous business day", file_pattern=pattern)
    remarks = build_preview(timing, datetime(2027, 1, 3 + day, 12, tzinfo=UTC)).remarks
    assert "Several runs have the same name, and a dated name counts once." in remarks


@pytest.mark.long("monitoring")
def test_a_name_that_counted_for_an_earlier_run_is_not_denied(clearing):
    clearing.release(**THRICE, date_in_name="the same day")
    for hour in (8.1, 12.1):
        clearing.go_to(1, hour)
        clearing.report(file_name=f"clearing-{name_day(clearing, 1)}.dat")
    clearing.go_to(1, 14)
    assert f"No new file dated {name_day(clearing, 1)} was reported" in clearing.read()
    assert "omit" not in clearing.report(file_name="other.dat").text
