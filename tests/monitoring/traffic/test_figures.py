"""Every figure is within 5 percentage points of the truth, and every count within 10 %."""

import pytest

from registry.models import TelemetryServer
from registry.monitoring.observations import past
from tests import telemetry
from tests.monitoring.traffic import recording, shop
from tests.monitoring.traffic.judge import Judge, find_phase

SERVERS = pytest.mark.parametrize("run_server", [telemetry.run_prometheus, telemetry.run_victoria_metrics])
OPENED_PAIRS = [("spring", "billing"), ("go", "pricing")]


@pytest.fixture(scope="module")
def fresh_recording(tmp_path_factory):
    return recording.record(tmp_path_factory.mktemp("callers"))


@pytest.fixture
def build_judge(catalog, ann, sign, monkeypatch):
    return lambda traffic: Judge(traffic, shop.approve_designs(traffic["addresses"], ann, sign), monkeypatch)


def judge_every_minute(judge, url, person):
    telemetry.connect(url)
    for minute in range(7, recording.MINUTES + 1):
        judge.read(minute)
        for pair in shop.PAIRS:
            judge.check_figure(pair)
        if minute - find_phase(minute)[1] == 4:
            judge.check_pages(person, OPENED_PAIRS)
    judge.check_totals(7)
    points, percent = map(max, zip(*judge.deviations, strict=True))
    print(f"{len(judge.deviations)} figures: shares within {points:.1f} points, counts within {percent:.1f} %")


@pytest.mark.long("monitoring")
@pytest.mark.programs
@SERVERS
def test_each_kind_of_failure_in_the_stored_recording(build_judge, run_server, ann, tmp_path):
    judge = build_judge(recording.load())
    with run_server(tmp_path, past=judge.list_samples(until_minute=22)) as url:
        telemetry.connect(url)
        for minute in (7, 10, 15, 20, 22):
            judge.read(minute)
            if minute in (10, 15, 22):
                for pair in shop.PAIRS:
                    judge.check_figure(pair)
                judge.check_pages(ann, OPENED_PAIRS)
    judge.check_totals(7)


@pytest.mark.long("telemetry")
@SERVERS
def test_every_minute_of_real_clients(fresh_recording, build_judge, run_server, ann, tmp_path):
    judge = build_judge(fresh_recording)
    with run_server(tmp_path, past=judge.list_samples()) as url:
        judge_every_minute(judge, url, ann)


@pytest.mark.long("telemetry")
@SERVERS
def test_every_minute_with_one_scrape_a_minute(build_judge, run_server, ann, tmp_path):
    judge = build_judge(recording.load())
    with run_server(tmp_path, past=judge.list_samples(every=4)) as url:
        judge_every_minute(judge, url, ann)
    judge.check_chart(ann, ("spring", "billing"))


@pytest.mark.long("telemetry")
@SERVERS
def test_the_past_of_series_that_are_younger_than_a_step(build_judge, run_server, tmp_path):
    judge = build_judge(recording.load())
    with run_server(tmp_path, past=judge.list_samples()) as url:
        telemetry.connect(url)
        judge.read(recording.MINUTES)
        while TelemetryServer.objects.get().past:
            past.read_due(*past.list_due_servers())
    judge.check_totals(5)
