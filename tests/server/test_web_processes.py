"""Several web processes behind one front: any of them can stop, be killed or start without a failed request."""

import signal
import threading
import time

import httpx
import pytest

from registry.models import Environment, Override
from registry.releases import overrides, releases
from server.launching.ports import find_free_port
from tests.server.sites import Site, is_up, wait_until

pytestmark = [pytest.mark.faults, pytest.mark.django_db(transaction=True), pytest.mark.long("servers")]


@pytest.fixture
def site(tmp_path):
    port = find_free_port()
    new_site = Site(tmp_path, port)
    new_site.start("server.front")
    try:
        yield new_site
    finally:
        new_site.stop()


class Visitors(threading.Thread):
    """Sends requests continuously, and records the failed ones."""

    def __init__(self, site):
        super().__init__(daemon=True)
        self.site, self.is_over, self.asked, self.failed = site, False, 0, []

    def run(self):
        with httpx.Client(base_url=self.site.url, timeout=60) as client:
            while not self.is_over:
                response = client.get("/sign-in/") if self.asked % 2 else client.post("/api/v1/import", content=b"{}")
                self.asked += 1
                # Leave the processor to a process that is still importing its modules.
                time.sleep(0.1 if self.site.is_starting else 0)
                if response.status_code not in (200, 401):
                    self.failed.append((response.status_code, response.text[:200]))


def test_a_rolling_restart_fails_no_request(site):
    webs = [site.start_web() for _ in range(3)]
    wait_until(lambda: is_up(site))
    visitors = [Visitors(site) for _ in range(4)]
    for visitor in visitors:
        visitor.start()
    for old in webs:
        site.start_web()
        old.send_signal(signal.SIGTERM)
        assert old.wait(30) is not None
    before = sum(visitor.asked for visitor in visitors)
    wait_until(lambda: sum(visitor.asked for visitor in visitors) > before + 20)
    for visitor in visitors:
        visitor.is_over = True
    for visitor in visitors:
        visitor.join(60)
    assert [visitor.failed for visitor in visitors] == [[], [], [], []]
    assert len(site.sockets()) == 3


def test_stopping_process_finishes_its_current_request(site):
    web = site.start_web()
    wait_until(lambda: is_up(site))

    def send_slowly():
        yield b"{"
        # Wait until the beginning of the request has reached the web process.
        time.sleep(1)
        web.send_signal(signal.SIGTERM)
        wait_until(lambda: not site.sockets())
        time.sleep(0.5)
        yield b"}"

    assert httpx.post(f"{site.url}/api/v1/import", content=send_slowly(), timeout=30).status_code == 401
    assert web.wait(30) is not None


def test_socket_of_a_killed_process_fails_no_request(site):
    killed, other = site.start_web(), site.start_web()
    wait_until(lambda: is_up(site))
    killed.kill()
    killed.wait()
    assert all(is_up(site) for _ in range(6))
    assert other.poll() is None


def test_an_override_ends_on_time_while_no_worker_runs(site, approved, oncall, without_triggers):
    patch = {"contracts": {"payments-api": {"retry": {"max_retries": 1}}}}
    place = Environment.objects.get(slug="production")
    override = overrides.begin(approved, place, patch=patch, reason="Too many retries", minutes=1, by=oncall)
    earlier = "begun_at = begun_at - interval '1 minute', expires_at = expires_at - interval '1 minute'"
    without_triggers(f"UPDATE registry_override SET {earlier}")
    site.start_web()
    wait_until(lambda: Override.objects.get(pk=override.pk).ended_at is not None)
    served = releases.get_in_force(approved, place)
    assert served
    assert served.kind == "override_ended"
