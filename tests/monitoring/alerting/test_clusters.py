"""Two real Alertmanagers form a cluster behind one address. The registry claims nothing that it hasn't seen on both."""

import itertools
import signal
import threading
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, HTTPServer

import httpx
import pytest
import yaml
from django.utils import timezone

from registry.monitoring.alerting import alertmanager_reading, connections
from registry.monitoring.alerting.clusters import read_cluster
from registry.monitoring.alerting.evidence import load_evidence
from registry.monitoring.alerting.routing import check_routing
from registry.monitoring.alerting.verdicts import LOADED, State
from registry.monitoring.server_access import Access
from server.demo import alerting
from server.launching.ports import find_free_port
from server.launching.processes import stop
from tests.monitoring.alerting.servers import wait_for
from tests.programs import find_program

pytestmark = [pytest.mark.faults, pytest.mark.long("monitoring")]

RECEIVER = "webhook: ours"


class Cluster:
    def __init__(self, folder, stack):
        self.folder, self.stack = folder, stack
        self.receiver_url = f"http://127.0.0.1:{find_free_port()}/"  # Nothing listens there.
        self.urls = []

    def start_member(self, receiver=RECEIVER):
        find_program("amtool")
        number, port = len(self.urls), find_free_port()
        file = self.folder / f"{number}.yml"
        receivers = [{"name": receiver, "webhook_configs": [{"url": self.receiver_url}]}]
        file.write_text(yaml.safe_dump({"route": {"receiver": receiver, "group_wait": "0s"}, "receivers": receivers}))
        command = [str(alerting.find_alertmanager()), f"--config.file={file}", f"--storage.path={file}.data"]
        command += ["--cluster.listen-address=127.0.0.1:0", "--cluster.peer-timeout=0s"]
        if self.urls:
            [first_member] = httpx.get(f"{self.urls[0]}/api/v2/status").json()["cluster"]["peers"]
            command.append(f"--cluster.peer={first_member['address']}")
        self.stack.callback(
            stop, alerting.start_server(command, port, self.folder / f"{number}.log"), by=signal.SIGTERM
        )
        self.urls.append(f"http://127.0.0.1:{port}")
        for url in self.urls:
            wait_for(lambda url=url: f"_cluster_members {number + 1}\n" in httpx.get(f"{url}/metrics").text)

    def balance(self):
        """Return an address that leads to each member in turn."""
        urls = itertools.cycle(self.urls)

        class Balancer(BaseHTTPRequestHandler):
            def do_GET(self):
                response = httpx.get(next(urls) + self.path)
                self.send_response(response.status_code)
                self.end_headers()
                self.wfile.write(response.content)

        server = self.stack.enter_context(HTTPServer(("127.0.0.1", 0), Balancer))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.stack.callback(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"


@pytest.fixture
def cluster(tmp_path):
    with ExitStack() as stack:
        started = Cluster(tmp_path, stack)
        started.start_member()
        yield started


@pytest.fixture
def judge(approved, production, ada):
    def read_verdict(url):
        alertmanager_reading.read(connections.connect(production, Access(url), by=ada).pk)
        evidence = load_evidence([approved.pk], production)[approved.pk]
        return check_routing({"integration": approved.slug}, [RECEIVER], evidence, timezone.now()).verdict

    return read_verdict


def test_equal_members_count_once_the_registry_reaches_all(cluster, judge):
    assert judge(cluster.urls[0]) == LOADED
    cluster.start_member()
    verdict = judge(cluster.urls[0])
    assert verdict.state == State.NOT_KNOWN and "1 of 2" in verdict.reason
    assert judge(cluster.balance()) == LOADED


def test_a_member_with_other_routes_is_noticed(cluster, judge):
    cluster.start_member(receiver="somebody else")
    assert "different configurations" in judge(cluster.balance()).reason


def test_failed_notifications_of_any_member_are_noticed(cluster, judge):
    cluster.start_member()
    url = cluster.urls[0]
    httpx.post(f"{url}/api/v2/alerts", json=[{"labels": {"alertname": "Disk"}}]).raise_for_status()
    no_failures = 'requests_failed_total{integration="webhook"} 0\n'
    wait_for(lambda: no_failures not in httpx.get(f"{url}/metrics").text)
    assert "failed to send notifications" in judge(cluster.balance()).reason


def test_members_are_told_apart_by_their_start(cluster):
    cluster.start_member()
    url = cluster.balance()
    members = read_cluster(lambda: httpx.get(f"{url}/metrics").text).members
    assert len({member.key for member in members}) == 2
    assert all(abs(member.started_at_s - timezone.now().timestamp()) < 120 for member in members)
