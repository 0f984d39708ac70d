"""The demo's Prometheus. It is installed and connected while the registry already runs."""

import json
import signal
import subprocess
import threading
from contextlib import suppress
from pathlib import Path

from prometheus_client import start_http_server

from registry.demo.switchboard import STARTING
from server.demo.alerting import start_server
from server.demo.plain_callers import METRICS
from server.launching.ports import find_free_port
from server.launching.processes import Process, StartError, run_module, stop
from server.places import get_servers_folder, get_state_folder

FOLDER = get_servers_folder().with_name("prometheus")
FIRST_READINGS_S = 150
"""The registry reads once a minute, and its first reading may come before any call was counted."""
WITHOUT = "The demo runs without Prometheus, so no calls are observed."


class DemoPrometheus:
    def __init__(self) -> None:
        self.note = STARTING
        """What the page of observations says. Empty once Prometheus has been read."""
        self.process: Process | None = None

    def run(self) -> None:
        """Never return: Prometheus ends with the thread that started it, and the demo goes on without it."""
        try:
            run_module("server.launching.programs", str(FOLDER))
            url = self._start(get_state_folder() / "prometheus")
            run_module("django", "connect_demo_prometheus", url)
            assert self.process is not None
            with suppress(subprocess.TimeoutExpired):
                self.process.wait(FIRST_READINGS_S)
            self.note = ""
            self.process.wait()
            self.note = f"{WITHOUT} It has ended. See prometheus.log."
        except (StartError, OSError) as error:
            self.note = f"{WITHOUT} {error}"
            print(self.note, flush=True)
        threading.Event().wait()

    def stop(self) -> None:
        if self.process:
            stop(self.process, by=signal.SIGTERM, seconds=3)

    def _start(self, home: Path) -> str:
        metrics_server, _ = start_http_server(0, "127.0.0.1", METRICS)
        home.mkdir(exist_ok=True)
        job = {"job_name": "demo", "static_configs": [{"targets": [f"127.0.0.1:{metrics_server.server_port}"]}]}
        (home / "prometheus.yml").write_text(json.dumps({"global": {"scrape_interval": "5s"}, "scrape_configs": [job]}))
        port = find_free_port()
        command = [
            str(FOLDER / "bin" / "prometheus"),
            f"--config.file={home / 'prometheus.yml'}",
            f"--storage.tsdb.path={home / 'data'}",
            "--storage.tsdb.retention.time=1d",
        ]
        self.process = start_server(command, port, get_state_folder() / "log" / "prometheus.log")
        return f"http://127.0.0.1:{port}"
