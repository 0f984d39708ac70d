"""Runs Prometheus and Alertmanager with the files that the registry generates, if both are installed.

Notifications are not sent to Slack, PagerDuty and others, but to this process.
"""

import json
import shutil
import signal
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import quote, unquote

import yaml

from server.launching.embedded import build_server_environment
from server.launching.ports import find_free_port
from server.launching.processes import Process, spawn, start_until_ready, stop
from server.supervise import is_responding

INTERVAL = "2s"


@dataclass(frozen=True, slots=True)
class Notification:
    """An alert that reached a receiver."""

    receiver: str
    """The channel and target in the design record, such as `slack: #checkout-alerts`."""
    status: str
    """`firing` or `resolved`."""
    alert: str
    summary: str


def find_programs() -> tuple[str, str] | None:
    """Return the paths of Prometheus and Alertmanager, or None if one of them is not installed."""
    prometheus = shutil.which("prometheus")
    alertmanager = shutil.which("prometheus-alertmanager") or shutil.which("alertmanager")
    return (prometheus, alertmanager) if prometheus and alertmanager else None


@contextmanager
def run(
    folder: Path,
    *,
    registry: str,
    token: str,
    rules: str,
    routes: str,
    notify: Callable[[Notification], None],
    metrics_token: str = "",
) -> Iterator[str]:
    """Run both until the block ends, and yield the URL of Prometheus.

    `rules` and `routes` are the generated files. The registry also receives all alerts, with the personal token.
    """
    paths = find_programs()
    assert paths
    prometheus, alertmanager = paths
    folder.mkdir(parents=True, exist_ok=True)
    with ExitStack() as stack:
        receiver = stack.enter_context(_run_receiver(notify))
        alerts, metrics = find_free_port(), find_free_port()
        config = _build_alertmanager_config(yaml.safe_load(routes), receiver, registry, token)
        _write(folder / "alertmanager.yml", config)
        (folder / "rules.yml").write_text(rules, encoding="utf-8")
        _write(folder / "prometheus.yml", _build_prometheus_config(registry, alerts, metrics_token))
        for name, command, port in (
            ("alertmanager", [alertmanager, "--cluster.listen-address="], alerts),
            ("prometheus", [prometheus], metrics),
        ):
            command.append(f"--config.file={folder / name}.yml")
            command.append(f"--storage.{'tsdb.' if name == 'prometheus' else ''}path={folder / name}")
            stack.callback(stop, start_server(command, port, folder / f"{name}.log"), by=signal.SIGTERM)
        yield f"http://127.0.0.1:{metrics}"


def _build_prometheus_config(registry: str, alertmanager: int, metrics_token: str) -> dict[str, Any]:
    scrape_config: dict[str, Any] = {
        "job_name": "registry",
        "static_configs": [{"targets": [registry.removeprefix("http://")]}],
    }
    if metrics_token:
        scrape_config["authorization"] = {"credentials": metrics_token}
    return {
        "global": {"scrape_interval": INTERVAL, "evaluation_interval": INTERVAL},
        "rule_files": ["rules.yml"],
        "alerting": {"alertmanagers": [{"static_configs": [{"targets": [f"127.0.0.1:{alertmanager}"]}]}]},
        "scrape_configs": [scrape_config],
    }


def _build_alertmanager_config(generated: dict[str, Any], receiver: str, registry: str, token: str) -> dict[str, Any]:
    """Keep the generated routes, and replace all receivers."""
    names = [entry["name"] for entry in generated["receivers"] if len(entry) > 1]
    empty = [{"name": entry["name"]} for entry in generated["receivers"] if len(entry) == 1]
    local = [{"name": name, "webhook_configs": [{"url": f"{receiver}/{quote(name, safe='')}"}]} for name in names]
    registry_webhook = {"url": f"{registry}/api/v1/alerts", "http_config": {"authorization": {"credentials": token}}}
    route = generated["route"] | {"group_wait": "0s", "group_interval": "1s"}
    route["routes"] = [{"receiver": "registry", "continue": True}, *route["routes"]]
    receivers = [*empty, *local, {"name": "registry", "webhook_configs": [registry_webhook]}]
    return {"route": route, "inhibit_rules": generated["inhibit_rules"], "receivers": receivers}


@contextmanager
def _run_receiver(notify: Callable[[Notification], None]) -> Iterator[str]:
    """Receive notifications, and yield the URL to which the name of a receiver is appended."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            for alert in body["alerts"]:
                name, summary = alert["labels"]["alertname"], alert["annotations"].get("summary", "")
                notify(Notification(unquote(self.path[1:]), alert["status"], name, summary))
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


def _write(file: Path, content: dict[str, Any]) -> None:
    file.touch(mode=0o600)
    file.write_text(yaml.safe_dump(content), encoding="utf-8")
