"""Runs a client of the xDS endpoint."""

import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import httpx
import yaml

from registry.models import InstanceReport
from registry.releases.dialects import envoy
from server.places import PROJECT
from tests.api.conftest import TokenFactory
from tests.registry.releases.dialects import proxies

GUIDE = PROJECT / "docs" / "services" / "generated-files.md"
HOST = "localhost"
"""Envoy sends the name of the cluster as the Host header, so the cluster is named after the registry's host."""


@contextmanager
def run_envoy(live_server: Any, issue_service_token: TokenFactory, home: Path) -> Iterator[Callable[[str], str]]:
    """Run Envoy with the configuration from the guide for service developers. Yields a function that reads its admin
    pages.
    """
    token = issue_service_token("order-service", "production")[1]
    port = int(live_server.url.rpartition(":")[2])
    (home / "envoy.yaml").write_text(yaml.safe_dump(build_bootstrap(token, port)))
    command = [proxies.find_envoy(), "-c", str(home / "envoy.yaml"), "--use-dynamic-base-id", "--concurrency", "1",
               "-l", "warn", "--admin-address-path", str(home / "admin")]  # fmt: skip

    def read_admin_page(name: str) -> str:
        return httpx.get(f"http://{(home / 'admin').read_text()}/{name}", timeout=5).text

    with (home / "log").open("w") as log, subprocess.Popen(command, stdout=log, stderr=log) as running:
        try:
            wait_until(lambda: InstanceReport.objects.count() == 2, home / "log")
            yield read_admin_page
        finally:
            running.terminate()


def wait_until(condition: Any, log: Path) -> None:
    end = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < end, log.read_text()[-2_000:]
        time.sleep(0.2)


def build_bootstrap(token: str, port: int) -> dict[str, Any]:
    """Return the configuration from the guide, changed to use a registry on this machine."""
    example = next(block for block in GUIDE.read_text().split("```") if "dynamic_resources" in block)
    local_example = example.replace("reg_…", token).replace("registry.example.com", HOST).replace("orders-1", "sidecar")
    config = yaml.safe_load(local_example.replace("refresh_delay: 5s", "refresh_delay: 0.3s"))
    manager = {
        "@type": f"{envoy.TYPES}.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager",
        "stat_prefix": "out",
        **{name: config.pop(name) for name in ("rds", "http_filters")},
    }
    registry = {"address": {"socket_address": {"address": "127.0.0.1", "port_value": port}}}
    anywhere = {"socket_address": {"address": "127.0.0.1", "port_value": 0}}
    return {
        **config,
        "admin": {"address": anywhere},
        "static_resources": {
            "clusters": [
                {"name": HOST, "type": "STATIC", "connect_timeout": "2s", "load_assignment": {
                    "cluster_name": HOST, "endpoints": [{"lb_endpoints": [{"endpoint": registry}]}]}}
            ],
            "listeners": [
                {"name": "out", "address": anywhere,
                 "filter_chains": [{"filters": [{"name": "hcm", "typed_config": manager}]}]}
            ],
        },
    }  # fmt: skip
