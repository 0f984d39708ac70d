"""The self-check names each problem of the registry itself, and calls nothing fine that it didn't check."""

import io
import time
from datetime import timedelta

import pytest
from django.core.cache import cache
from django.core.management import call_command
from django.utils import timezone

from registry.background import heartbeats
from registry.operations import backups, postgres_clients, self_check
from tests import background
from tests.background import HEARTBEATS

pytestmark = pytest.mark.django_db
QUEUES = [heartbeat for heartbeat in HEARTBEATS if heartbeat not in (heartbeats.TASKS, heartbeats.BEAT)]


@pytest.fixture(autouse=True)
def running_processes(empty_cache):
    background.record_heartbeats()


def check(name):
    [result] = self_check.run(name)[name]
    return result.state, result.text


@pytest.mark.parametrize(
    ("silent", "worker", "beat"),
    [
        ([], ("ok", "A worker reads every queue."), "ok"),
        ([*QUEUES, heartbeats.TASKS], ("problem", "No worker process has reported for 5 minutes."), "ok"),
        ([heartbeats.BEAT, heartbeats.TASKS], ("ok", "A worker reads every queue."), "problem"),
        ([heartbeats.name_queue("brokers")], ("ok", "The queue celery also gets the work of: brokers."), "ok"),
        ([heartbeats.name_queue("celery")], ("problem", "No worker reads these queues: celery."), "ok"),
        ([heartbeats.TASKS], ("problem", "A worker runs, but hasn't started beat's tasks for over a minute."), "ok"),
    ],
)
def test_worker_and_beat_are_told_apart(silent, worker, beat):
    cache.set_many(dict.fromkeys(silent, time.time() - 310))
    assert (check("worker"), check("beat")[0]) == (worker, beat)


@pytest.mark.parametrize(("uptime_s", "state"), [(1, "unknown"), (61, "problem")])
def test_a_process_that_never_reported_is_not_fine(monkeypatch, uptime_s, state):
    cache.delete_many(HEARTBEATS)
    monkeypatch.setattr(heartbeats, "STARTED_AT", time.time() - uptime_s)
    assert (check("worker"), check("beat")[0]) == ((state, "No worker process has reported."), state)


def test_checks_that_need_a_server_that_is_down_are_unknown(settings):
    settings.REDIS_URL = "redis://127.0.0.1:1/0"
    results = self_check.run("valkey", "worker", "beat")
    assert [result.state for [result] in results.values()] == ["problem", "unknown", "unknown"]


@pytest.mark.parametrize(("hours_later", "state"), [(25, "ok"), (27, "problem")])
def test_a_backup_gets_old(settings, monkeypatch, tmp_path, hours_later, state):
    assert check("backup")[0] == "unknown"
    settings.BACKUP_EVERY_HOURS = 24
    assert check("backup") == ("problem", "No backup is recorded.")
    written_at = timezone.now() - timedelta(hours=hours_later)
    monkeypatch.setattr(backups, "find_last_backup_time", lambda: written_at)
    assert check("backup")[0] == state


def test_a_missing_backup_client_is_named(settings, monkeypatch, tmp_path):
    settings.BACKUP_EVERY_HOURS = 24
    assert check("backup_client")[0] == "ok"
    monkeypatch.setattr(postgres_clients, "find_clients", lambda name: [])
    state, text = check("backup_client")
    assert (state, "postgresql-client-" in text) == ("problem", True)


@pytest.mark.parametrize(
    ("public_url", "hosts", "state"),
    [
        ("https://Registry.example.com:8443/", ["registry.example.com"], "ok"),
        ("https://registry.example.com", [".example.com"], "ok"),
        ("http://[::1]:8000", ["[::1]"], "ok"),
        ("https://registry.example.com", ["localhost"], "problem"),
        ("registry.example.com", ["registry.example.com"], "problem"),
        ("", ["*"], "problem"),
    ],
)
def test_the_public_url_must_be_an_allowed_host(settings, public_url, hosts, state):
    settings.PUBLIC_URL, settings.ALLOWED_HOSTS = public_url, hosts
    assert check("host_names")[0] == state


def test_too_many_connections_are_a_problem(monkeypatch):
    assert check("pool")[0] == "ok"
    monkeypatch.setattr(self_check, "MAX_CONNECTION_SHARE", 0.001)
    assert check("pool")[0] == "problem"


@pytest.mark.long("authoring")
def test_the_deployment_check_prints_every_check(monkeypatch):
    monkeypatch.delenv("DJANGO_ALLOW_ASYNC_UNSAFE", raising=False)  # The tests with a browser set it.
    cache.set(heartbeats.BEAT, time.time() - 310)
    output = io.StringIO()
    call_command("check", "--deploy", stdout=output, stderr=io.StringIO())
    lines = [" ".join(line.split()) for line in output.getvalue().partition("Self-check:\n")[2].splitlines()]
    assert len(lines) == len(self_check.CHECKS) + 1
    assert lines[5].startswith("problem Beat No beat process has reported for 5 minutes. Start")
    assert lines[-1] == "Fine: 7. Problems: 1. Unknown: 2."
