"""Did the file arrive in time? Jobs report over the API, and the folder check lists a real FTP server."""

import os
import re
import sys
from datetime import timedelta
from ipaddress import ip_network

import pytest
from django.utils import timezone

from registry.models import Event, FileDelivery, Integration
from registry.monitoring import synthetic_checks, synthetic_runs
from registry.monitoring.promises import storing
from server.launching.ports import find_free_port
from tests.change_sets.steps import deliver_mails
from tests.console.browsing import sign_in, text
from tests.overviews.clearing import Clearing, list_notified
from tests.overviews.company import Company
from tests.overviews.places import read_agreed
from tests.registry.dead_letters.brokers import servers

pytestmark = pytest.mark.long("monitoring")


@pytest.fixture
def clearing(ada, ann, zoe, monkeypatch):
    return Clearing(Company(ada, ann, zoe), monkeypatch)


@pytest.mark.long("monitoring")
def test_each_missed_deadline_fails_and_is_told_once(clearing):
    clearing.release()
    clearing.go_to(1, 5)
    assert (clearing.states, list_notified()) == (["not_set_up"], [])
    clearing.go_to(2, 2.5)
    assert clearing.report(file_name="clearing-2.dat").status_code == 200
    assert clearing.states == ["holds"]
    clearing.go_to(3, 3.9)
    clearing.report(environment="staging")
    assert clearing.states == ["holds"]
    clearing.go_to(3, 4.1)
    assert (clearing.states, list_notified()) == (["fails"], ["alpha-lead", "beta-lead"])
    clearing.go_to(3, 15)
    clearing.report("beta")
    clearing.release(encryption="PGP")
    assert clearing.states == ["fails"]
    assert "11 h late" in clearing.read()
    assert "clearing-2.dat" in clearing.read()
    for day in (4, 5, 6, 7):
        clearing.go_to(day, 4.1)
    assert (Event.objects.filter(kind="file.late").count(), len(list_notified())) == (5, 10)
    clearing.report(arrived_at=(timezone.now() - timedelta(hours=1)).isoformat())
    assert clearing.states == ["holds"]


@pytest.mark.long("monitoring")
def test_only_the_served_deadline_counts_and_not_for_the_past(clearing):
    clearing.release(deadline=None)
    clearing.report()
    clearing.company.approve("clearing", document=clearing.build_document())
    clearing.go_to(3, 5)
    assert clearing.states == []
    clearing.company.promote("clearing")
    clearing.go_to(3, 6)
    assert clearing.states == ["not_known"]
    clearing.release(schedule="after each closing")
    clearing.go_to(5, 6)
    assert (clearing.states, list_notified()) == (["not_known"], [])


def test_wrong_reports_are_refused_and_a_repeated_one_counts_once(clearing):
    clearing.company.approve("clearing", document=clearing.build_document())
    assert clearing.report().status_code == 404
    clearing.company.promote("clearing")
    assert [clearing.report(system).status_code for system in ("gamma", "delta")] == [404, 404]
    assert "Write alpha-beta." in clearing.report(contract="other").text
    assert "doesn't fit clearing-{date}.dat" in clearing.report(file_name="wrong.csv").text
    for time in ("2999-01-01T00:00:00Z", "1999-01-01T00:00:00Z", f"{timezone.now():%FT%T}", "today"):
        assert clearing.report(arrived_at=time).status_code == 422
    for _ in range(2):
        clearing.report(arrived_at=timezone.now().isoformat())
    assert FileDelivery.objects.count() == Event.objects.filter(kind="file.delivered").count() == 1
    synthetic_runs.prune(at=timezone.now() + timedelta(days=401))
    assert not FileDelivery.objects.exists()


@pytest.mark.long("monitoring")
def test_the_folder_check_records_when_a_file_really_appeared(clearing, tmp_path, settings, ada):
    settings.CHECK_NETWORKS = [ip_network("127.0.0.1/32")]
    port = find_free_port()
    clearing.release(location=f"ftp://127.0.0.1:{port}/")
    synthetic_checks.start(Integration.objects.get(), clearing.company.production, "alpha-beta", by=ada)

    def look(day, hour, new_name=""):
        """Run the folder check at this time. `new_name` first adds a file that was last modified at 02:00."""
        clearing.go_to(day, hour)
        if new_name:
            (tmp_path / new_name).touch()
            os.utime(tmp_path / new_name, (0, timezone.now().replace(hour=2).timestamp()))
        assert synthetic_runs.run_due() == 1
        return clearing.states

    command = [sys.executable, "-m", "pyftpdlib", "-i", "127.0.0.1", "-p", str(port), "-d", str(tmp_path)]
    with servers.run_server(command, tmp_path / "ftp.log", is_ready=servers.make_port_check(port)):
        assert look(1, 5, "clearing-1.dat") == ["holds"]
        assert look(2, 5, "clearing-2.dat.partial") == ["fails"]
        assert look(2, 6, "clearing-2.dat") == ["fails"]
    assert look(3, 5) == ["not_known"]
    assert sorted(FileDelivery.objects.values_list("name", flat=True)) == ["clearing-1.dat", "clearing-2.dat"]
    assert list_notified() == ["alpha-lead", "beta-lead"]


def test_a_file_record_offers_nothing_that_only_calls_have(clearing, ada):
    clearing.release()
    clearing.company.draft("clearing", document=clearing.build_document(encryption="PGP"))
    pages = [clearing.read(page) for page in ("", "design/", "design/?edit=sla")]
    pages.append(text(sign_in(ada).get("/integrations/clearing/live/")).replace('"tracing" : {}', ""))
    for page in pages:
        assert re.findall("(?i).{40}(?:breaker|tracing|p99|No service is connected|requests_total).{20}", page) == []


@pytest.mark.long("monitoring")
def test_a_missing_file_is_broken_everywhere_without_waiting_for_its_turn(clearing, mallory, monkeypatch):
    monkeypatch.setattr(storing, "IN_TURN", 0)
    clearing.release()
    states = []
    for day, hour, is_delivered in ((1, 3, True), (2, 3.99, False), (2, 4.01, False), (2, 5, True), (3, 3, True)):
        clearing.go_to(day, hour)
        if is_delivered:
            clearing.report()
        storing.refresh()
        states.append(read_agreed(mallory, "clearing", "alpha-team"))
    assert states == ["quiet", "quiet", "broken", "attention", "quiet"]


@pytest.mark.parametrize("has_arrived", [False, True])
def test_the_mail_of_a_late_file_says_if_it_has_come(clearing, has_arrived):
    clearing.release()
    clearing.go_to(1, 3)
    clearing.report()
    clearing.go_to(2, 4.01)
    clearing.go_to(2, 4.02)
    if has_arrived:
        clearing.report()
    assert {"Since then, a file" in mail.body for mail in deliver_mails() if "Late file" in mail.subject} == {
        has_arrived
    }
