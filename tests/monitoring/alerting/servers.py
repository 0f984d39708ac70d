"""A real Prometheus and Alertmanager that `sync-alerts` keeps current, and a receiver that notes what arrives."""

import json
import signal
import time
from contextlib import ExitStack, contextmanager
from datetime import timedelta

import httpx
import yaml
from django.utils import timezone
from integration_registry.__main__ import main

from registry.accounts import tokens
from registry.design.alerts.routes import Route
from registry.monitoring.alerting import alertmanager_reading, connections, rule_reading
from registry.monitoring.observations import servers
from registry.monitoring.rendering.alertmanager import get_secret_path
from registry.monitoring.server_access import Access
from server.demo import alerting
from server.launching.ports import find_free_port
from server.launching.processes import stop
from tests.programs import find_program

TEAMS = ("checkout", "payments", "platform")
OWN_FILE = """\
# Ask the platform team before you change this.
route:
  receiver: ours
  group_wait: 0s
  group_interval: 1s
  routes:
    - matchers: [job="disk"]  # full disks
      receiver: ours
receivers:
  - name: ours
"""


def wait_for(condition, seconds=90):
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, "it never happened"
        time.sleep(0.3)


class Monitoring:
    def __init__(self, folder, registry_url):
        self.folder, self.registry_url = folder, registry_url
        self.ports = {"prometheus": find_free_port(), "alertmanager": find_free_port()}
        self.urls = {name: f"http://127.0.0.1:{port}" for name, port in self.ports.items()}
        self.processes = {}
        self.notifications = []
        self.receiver_url = ""
        self.routes_file, self.rules_file = folder / "alertmanager.yml", folder / "rules.yml"

    def start(self, name):
        log, port = self.folder / f"{name}.log", self.ports[name]
        if name == "alertmanager":
            find_program("amtool")
            self.processes[name] = alerting.start_alertmanager(
                str(alerting.find_alertmanager()), self.routes_file, port, log
            )
            return
        command = [find_program(name), f"--config.file={self.folder}/prometheus.yml", "--web.enable-lifecycle"]
        command += [f"--storage.tsdb.path={self.folder}/data", "--rules.alert.resend-delay=1s"]
        self.processes[name] = alerting.start_server(command, port, log)

    def stop(self, name):
        if name in self.processes:
            stop(self.processes.pop(name), by=signal.SIGTERM)

    def issue_token(self, person):
        self.token, self.secret = tokens.issue_personal(name="Alertmanager", person=person, by=person)
        (self.folder / "token").write_text(self.secret)

    def find_secret(self, team):
        path = get_secret_path(Route("webhook", f"https://example.com/{team}", "", ()))
        return self.folder / "secrets" / path.rpartition("/")[2]

    def connect(self, environment, by):
        servers.connect(environment, servers.Connection(self.urls["prometheus"], label_filter='job="calls"'), by=by)
        connections.connect(environment, Access(self.urls["alertmanager"] + "/#/alerts"), by=by)

    def sync(self, *options, has_token_file=True):
        urls = [f"--{name}-url={url}" for name, url in self.urls.items()]
        files = [f"--rules-file={self.rules_file}", f"--alertmanager-file={self.routes_file}"]
        if has_token_file:
            files.append(f"--token-file={self.folder}/token")
        return main(["sync-alerts", f"--url={self.registry_url}", *urls, *files, *options])

    def edit(self, name, change):
        """Change a server's configuration, and reload it."""
        file = self.folder / f"{name}.yml"
        configuration = yaml.safe_load(file.read_text())
        change(configuration)
        file.write_text(yaml.safe_dump(configuration))
        httpx.post(f"{self.urls[name]}/-/reload").raise_for_status()

    def send_own_alert(self, minutes=10, **labels):
        alert = {"labels": labels, "endsAt": (timezone.now() + timedelta(minutes=minutes)).isoformat()}
        httpx.post(f"{self.urls['alertmanager']}/api/v2/alerts", json=[alert]).raise_for_status()

    def read(self):
        for reading in (rule_reading, alertmanager_reading):
            for server_id in reading.list_server_ids():
                reading.read(server_id)

    def silence(self, *, is_regex=False, **labels):
        now = timezone.now()
        matchers = [{"name": name, "value": text, "isRegex": is_regex} for name, text in labels.items()]
        body = {"matchers": matchers, "startsAt": now.isoformat(), "endsAt": (now + timedelta(hours=1)).isoformat()}
        body |= {"createdBy": "ops", "comment": "Maintenance"}
        return httpx.post(f"{self.urls['alertmanager']}/api/v2/silences", json=body).json()["silenceID"]

    def end_silence(self, key):
        httpx.delete(f"{self.urls['alertmanager']}/api/v2/silence/{key}").raise_for_status()

    def query(self, expression):
        return httpx.get(f"{self.urls['prometheus']}/api/v1/query", params={"query": expression}).json()["data"][
            "result"
        ]

    def list_alerts(self):
        return httpx.get(f"{self.urls['alertmanager']}/api/v2/alerts").json()

    def list_teams(self, status="firing", environment="production"):
        return {
            note.receiver for note in self.notifications if (note.status, note.environment) == (status, environment)
        }


@contextmanager
def run_monitoring(folder, registry_url, person):
    monitoring = Monitoring(folder, registry_url)
    with ExitStack() as stack:
        monitoring.receiver_url = stack.enter_context(alerting.run_receiver(monitoring.notifications.append))
        (folder / "secrets").mkdir()
        for team in TEAMS:
            monitoring.find_secret(team).write_text(f"{monitoring.receiver_url}/{team}\n")
        monitoring.issue_token(person)
        monitoring.routes_file.write_text(OWN_FILE)
        config = alerting.build_prometheus_config(registry_url, monitoring.ports["alertmanager"], "2s")
        (folder / "prometheus.yml").write_text(json.dumps(config))
        for name in monitoring.ports:
            stack.callback(monitoring.stop, name)
            monitoring.start(name)
        yield monitoring
