"""The demo's Prometheus, and its Alertmanager if one is installed. They start while the registry already runs."""

import json
import signal
import threading
import time
from contextlib import suppress
from pathlib import Path
from urllib.parse import urlsplit

import yaml
from integration_registry.alert_sync.command import Downloads
from integration_registry.alert_sync.installing import Server, SyncError, Update, install
from integration_registry.alert_sync.swapping import read_content
from integration_registry.records.errors import Failure, Unreachable
from prometheus_client import start_http_server

from registry.demo.switchboard import STARTING
from server.demo import alerting
from server.demo.plain_callers import METRICS
from server.launching.ports import find_free_port
from server.launching.processes import Process, StartError, run_module, stop
from server.places import get_servers_folder, get_state_folder

FOLDER = get_servers_folder().with_name("prometheus")
FIRST_READINGS_S = 150
"""The registry reads once a minute, and its first reading may come before any call was counted."""
WITHOUT = "The demo runs without Prometheus, so no calls are observed."
LOAD_EVERY_S = 15
NO_ROUTES = {"route": {"receiver": "unrouted"}, "receivers": [{"name": "unrouted"}]}


class DemoPrometheus:
    def __init__(self, registry_url: str, token: str) -> None:
        self.note = STARTING
        """What the page of observations says. Empty once Prometheus has been read."""
        self.registry_url, self.token = registry_url.rstrip("/"), token
        self.home = get_state_folder() / "prometheus"
        self.logs = get_state_folder() / "log"
        self.processes: list[Process] = []

    def run(self) -> None:
        """Never return: the servers end with the thread that started them, and the demo goes on without them."""
        try:
            run_module("server.launching.programs", str(FOLDER))
            self.home.mkdir(mode=0o700, exist_ok=True)
            alertmanager = self._start_alertmanager()
            prometheus = self._start_prometheus(alertmanager)
            run_module(
                "django",
                "connect_demo_prometheus",
                prometheus.url,
                f"--alertmanager={alertmanager.url if alertmanager else ''}",
            )
            self._keep_loading(prometheus, alertmanager)
            self.note = f"{WITHOUT} It has ended. See prometheus.log."
        except (StartError, OSError) as error:
            self.note = f"{WITHOUT} {error}"
            print(self.note, flush=True)
        threading.Event().wait()

    def stop(self) -> None:
        for process in self.processes:
            stop(process, by=signal.SIGTERM, seconds=3)

    def _start_alertmanager(self) -> Server | None:
        program = alerting.find_alertmanager()
        if program is None:
            return None
        file, port = self.home / "alertmanager.yml", find_free_port()
        _write_privately(file, NO_ROUTES)
        try:
            self.processes.append(alerting.start_alertmanager(program, file, port, self.logs / "alertmanager.log"))
        except StartError as error:
            print(f"The demo runs without Alertmanager. {error}", flush=True)
            return None
        return Server("Alertmanager", f"http://127.0.0.1:{port}", file, ("amtool", "check-config"))

    def _start_prometheus(self, alertmanager: Server | None) -> Server:
        metrics_server, _ = start_http_server(0, "127.0.0.1", METRICS)
        alertmanager_port = urlsplit(alertmanager.url).port if alertmanager else None
        config = alerting.build_prometheus_config(self.registry_url, alertmanager_port, "15s")
        targets = [{"targets": [f"127.0.0.1:{metrics_server.server_port}"]}]
        config["scrape_configs"].append({"job_name": "demo", "scrape_interval": "5s", "static_configs": targets})
        _write_privately(self.home / "prometheus.yml", config)
        port = find_free_port()
        command = [
            str(FOLDER / "bin" / "prometheus"),
            f"--config.file={self.home / 'prometheus.yml'}",
            f"--storage.tsdb.path={self.home / 'data'}",
            "--storage.tsdb.retention.time=1d",
            "--web.enable-lifecycle",
        ]
        self.processes.append(alerting.start_server(command, port, self.logs / "prometheus.log"))
        check = (str(FOLDER / "bin" / "promtool"), "check", "rules")
        return Server("Prometheus", f"http://127.0.0.1:{port}", self.home / "rules.yml", check)

    def _keep_loading(self, prometheus: Server, alertmanager: Server | None) -> None:
        """Do what `sync-alerts` does, but with receivers on this machine, until Prometheus ends."""
        read_at = time.monotonic() + FIRST_READINGS_S
        downloads = Downloads(self.registry_url, lambda: self.token)
        with alerting.run_receiver(self._log_notification) as receiver:
            while self.processes[-1].poll() is None:
                # Rules without an Alertmanager would alert nobody, which the console rightly calls a problem.
                if alertmanager:
                    self._load_alerts(prometheus, alertmanager, downloads, receiver)
                if time.monotonic() >= read_at:
                    self.note = ""
                time.sleep(LOAD_EVERY_S)

    def _load_alerts(self, prometheus: Server, alertmanager: Server, downloads: Downloads, receiver: str) -> None:
        # The console says that the rules are outdated, and why.
        with suppress(SyncError, Failure, Unreachable):
            routes = yaml.load(downloads.fetch("alertmanager"), yaml.CSafeLoader)
            config = alerting.build_alertmanager_config(routes, receiver, self.registry_url, self.token)
            texts = {
                prometheus: downloads.fetch("prometheus-rules"),
                alertmanager: json.dumps(config, ensure_ascii=False),
            }
            install([Update(server, read_content(server.file), text) for server, text in texts.items()])

    def _log_notification(self, notification: alerting.Notification) -> None:
        with (self.logs / "alerts.log").open("a", encoding="utf-8") as log:
            print(time.strftime("%F %T"), notification.status, notification.receiver, notification.summary, file=log)


def _write_privately(file: Path, config: object) -> None:
    file.touch(mode=0o600)
    file.write_text(json.dumps(config), encoding="utf-8")
