"""Several web processes behind one front: any of them can stop, be killed or start without a failed request."""

import os
import signal
import socket
import subprocess
import sys
import threading
import time

import httpx
import pytest
from django.conf import settings

from registry.models import Environment, Override
from registry.services.live import overrides, releases
from server.processes import stop_all, wrap_to_exit_with_parent
from tests.database import database_url

pytestmark = [pytest.mark.faults, pytest.mark.django_db(transaction=True)]


class Site:
    """A front and its web processes."""

    def __init__(self, folder, port):
        self.url, self.log = f"http://127.0.0.1:{port}", (folder / "site.log").open("wb")
        self.environment = os.environ | {
            "DATABASE_URL": database_url(),
            "REDIS_URL": settings.REDIS_URL,
            "STATE_DIR": str(folder),
            "WEB_SOCKET": str(folder / "web.sock"),
            "HOST": "127.0.0.1",
            "PORT": str(port),
        }
        self.started, self.is_starting = [], False

    def start(self, module):
        command = wrap_to_exit_with_parent([sys.executable, "-m", module], signal.SIGTERM)
        process = subprocess.Popen(
            command, env=self.environment, stdout=self.log, stderr=self.log, start_new_session=True
        )
        self.started.append(process)
        return process

    def sockets(self):
        folder = self.environment["STATE_DIR"]
        return [each for each in os.listdir(folder) if each.endswith(".sock")]

    def start_web(self):
        before = set(self.sockets())
        process, self.is_starting = self.start("server.web"), True
        wait_until(lambda: set(self.sockets()) - before)
        self.is_starting = False
        return process

    def stop(self):
        stop_all([(each, signal.SIGTERM) for each in self.started])
        self.log.close()


@pytest.fixture
def site(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
    made = Site(tmp_path, port)
    made.start("server.front")
    try:
        yield made
    finally:
        made.stop()


def wait_until(holds, seconds=60):
    deadline = time.monotonic() + seconds
    while not holds():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def answers(site):
    try:
        return httpx.get(f"{site.url}/sign-in/", timeout=30).status_code == 200
    except httpx.TransportError:
        return False


class Visitors(threading.Thread):
    """Sends requests continuously, and records the failed ones."""

    def __init__(self, site):
        super().__init__(daemon=True)
        self.site, self.is_over, self.asked, self.failed = site, False, 0, []

    def run(self):
        with httpx.Client(base_url=self.site.url, timeout=60) as client:
            while not self.is_over:
                answer = client.get("/sign-in/") if self.asked % 2 else client.post("/api/v1/import", content=b"{}")
                self.asked += 1
                # Leave the processor to a process that is still importing its modules.
                time.sleep(0.1 if self.site.is_starting else 0)
                if answer.status_code not in (200, 401):
                    self.failed.append((answer.status_code, answer.text[:200]))


def test_a_rolling_restart_fails_no_request(site):
    webs = [site.start_web() for _ in range(3)]
    wait_until(lambda: answers(site))
    visitors = [Visitors(site) for _ in range(4)]
    for each in visitors:
        each.start()
    for old in webs:
        site.start_web()
        old.send_signal(signal.SIGTERM)
        assert old.wait(30) is not None
    before = sum(each.asked for each in visitors)
    wait_until(lambda: sum(each.asked for each in visitors) > before + 20)
    for each in visitors:
        each.is_over = True
    for each in visitors:
        each.join(60)
    assert [each.failed for each in visitors] == [[], [], [], []]
    assert len(site.sockets()) == 3


def test_a_request_under_way_is_answered_by_a_process_that_stops(site):
    web = site.start_web()
    wait_until(lambda: answers(site))

    def slowly():
        yield b"{"
        # Wait until the beginning of the request has reached the web process.
        time.sleep(1)
        web.send_signal(signal.SIGTERM)
        wait_until(lambda: not site.sockets())
        time.sleep(0.5)
        yield b"}"

    assert httpx.post(f"{site.url}/api/v1/import", content=slowly(), timeout=30).status_code == 401
    assert web.wait(30) is not None


def test_what_a_killed_process_leaves_hinders_nobody(site):
    killed, other = site.start_web(), site.start_web()
    wait_until(lambda: answers(site))
    killed.kill()
    killed.wait()
    assert all(answers(site) for _ in range(6))
    assert other.poll() is None


def test_an_override_ends_on_time_while_no_worker_runs(site, approved, oncall, without_triggers):
    patch = {"contracts": {"payments-api": {"retry": {"max_retries": 1}}}}
    place = Environment.objects.get(slug="production")
    made = overrides.begin(approved, place, patch=patch, reason="Too many retries", minutes=1, by=oncall)
    earlier = "begun_at = begun_at - interval '1 minute', expires_at = expires_at - interval '1 minute'"
    without_triggers(f"UPDATE registry_override SET {earlier}")
    site.start_web()
    wait_until(lambda: Override.objects.get(pk=made.pk).ended_at is not None)
    served = releases.get_in_force(approved, place)
    assert served
    assert served.kind == "override_ended"
