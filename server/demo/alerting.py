"""Runs an Alertmanager with the routes that the registry generates.

Notifications are not sent to Slack, PagerDuty and others, but to this process.
"""

import json
import os
import shutil
import signal
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import quote, unquote

from registry.monitoring.rendering.alertmanager import BUILT_IN_REGISTRY
from server.launching.embedded import build_server_environment
from server.launching.processes import Process, spawn, start_until_ready
from server.supervise import is_responding


@dataclass(frozen=True, slots=True)
class Notification:
    """An alert that reached a receiver."""

    receiver: str
    """The channel and target in the design record, such as `slack: #checkout-alerts`."""
    status: str
    """`firing` or `resolved`."""
    alert: str
    summary: str
    environment: str
    group: str
    """PagerDuty makes one incident of each."""


def find_alertmanager() -> str | None:
    return shutil.which("prometheus-alertmanager") or shutil.which("alertmanager")


def start_alertmanager(program: str, file: Path, port: int, log: Path) -> Process:
    storage = file.with_name("alertmanager")
    return start_server(
        [program, "--cluster.listen-address=", f"--config.file={file}", f"--storage.path={storage}"], port, log
    )


def build_prometheus_config(registry: str, alertmanager_port: int | None, interval: str) -> dict[str, Any]:
    job: dict[str, Any] = {"job_name": "registry", "static_configs": [{"targets": [registry.removeprefix("http://")]}]}
    if metrics_token := os.environ.get("METRICS_TOKEN"):
        job["authorization"] = {"credentials": metrics_token}
    targets = [f"127.0.0.1:{alertmanager_port}"] if alertmanager_port else []
    return {
        "global": {"scrape_interval": interval, "evaluation_interval": interval},
        "rule_files": ["rules.yml"],
        "alerting": {"alertmanagers": [{"static_configs": [{"targets": targets}]}]},
        "scrape_configs": [job],
    }


def build_alertmanager_config(generated: dict[str, Any], receiver: str, registry: str, token: str) -> dict[str, Any]:
    """Keep the generated routes, and replace all receivers."""
    names = [entry["name"] for entry in generated["receivers"] if len(entry) > 1 and entry["name"] != BUILT_IN_REGISTRY]
    empty = [{"name": entry["name"]} for entry in generated["receivers"] if len(entry) == 1]
    local = [{"name": name, "webhook_configs": [{"url": f"{receiver}/{quote(name, safe='')}"}]} for name in names]
    registry_webhook = {"url": f"{registry}/api/v1/alerts", "http_config": {"authorization": {"credentials": token}}}
    route = generated["route"] | {"group_wait": "0s", "group_interval": "1s"}
    receivers = [*empty, *local, {"name": BUILT_IN_REGISTRY, "webhook_configs": [registry_webhook]}]
    return {"route": route, "inhibit_rules": generated["inhibit_rules"], "receivers": receivers}


@contextmanager
def run_receiver(notify: Callable[[Notification], None]) -> Iterator[str]:
    """Receive notifications, and yield the URL to which the name of a receiver is appended."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            for alert in body["alerts"]:
                name, summary = alert["labels"]["alertname"], alert["annotations"].get("summary", "")
                notify(
                    Notification(
                        unquote(self.path[1:]),
                        alert["status"],
                        name,
                        summary,
                        alert["labels"].get("environment", ""),
                        body["groupKey"],
                    )
                )
            self.send_response(204)
            self.end_headers()

        def log_message(self, format: str, *args: Any) -> None:  # noqa: A002
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def start_server(command: list[str], port: int, log: Path) -> Process:
    """Start Prometheus or Alertmanager, and wait until it is ready."""
    command = [*command, f"--web.listen-address=127.0.0.1:{port}"]
    return start_until_ready(
        lambda: spawn(command, log=log, exit_signal=signal.SIGTERM, env=build_server_environment()),
        lambda: is_responding(f"http://127.0.0.1:{port}/-/ready"),
        name=log.stem.capitalize(),
        log=log,
        seconds=60,
    )
