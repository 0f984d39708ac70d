"""Makes calls through each real program, with its generated file, as the file's instructions say."""

import json
import os
import re
import shutil
import subprocess
import time
from collections.abc import Callable, Iterable
from dataclasses import asdict, dataclass, field
from functools import partial
from pathlib import Path
from typing import Any

import httpx
import tenacity
import urllib3

from tests import tools
from tests.programs import find_program
from tests.tools import jars

from . import proxies


@dataclass(frozen=True)
class Request:
    contract: str
    endpoint: str
    method: str = "POST"
    path: str = "/"
    headers: dict[str, str] = field(default_factory=dict)
    size: int = 0
    """The length of the body, in bytes."""
    pause: int = 0
    """The milliseconds to wait before the call."""

    @property
    def body(self) -> bytes:
        return b"x" * self.size


def call_in_turn(requests: Iterable[Request], send: Callable[[Request], int]) -> list[int]:
    statuses = []
    for request in requests:
        time.sleep(request.pause / 1_000)
        try:
            statuses.append(send(request))
        except OSError, httpx.TransportError, urllib3.exceptions.HTTPError:
            statuses.append(0)
    return statuses


def call_proxy(start: Callable[..., Any], text: str, requests: list[Request], home: Path) -> list[int]:
    def send(request: Request) -> int:
        return int(proxy.query(request.contract, request.method, request.path, request.headers, request.body).status)

    with start(text, home) as proxy:
        return call_in_turn(requests, send)


def call_nginx(text: str, requests: list[Request], home: Path) -> list[int]:
    """nginx only retries on other servers, so the provider gets several addresses, as a name in DNS can have."""
    return call_proxy(proxies.nginx, re.sub(r"server 127.*;", r"\g<0>" * 4, text), requests, home)


def call_urllib3(text: str, requests: list[Request], home: Path) -> list[int]:
    def send(request: Request) -> int:
        retries = urllib3.Retry(**json.loads(text)[request.contract].get("retry", {}))
        url = request.endpoint + request.path
        return pool.request(request.method, url, request.body, headers=request.headers, retries=retries).status

    with urllib3.PoolManager() as pool:
        return call_in_turn(requests, send)


def call_tenacity(text: str, requests: list[Request], home: Path) -> list[int]:
    def send(request: Request) -> int:
        retrying = tenacity.retry(**module["arguments"](request.contract, httpx.TransportError))(client.request)
        url = request.endpoint + request.path
        return int(retrying(request.method, url, content=request.body, headers=request.headers).status_code)

    exec(text, module := dict[str, Any]())
    with httpx.Client() as client:
        return call_in_turn(requests, send)


def call_node(dialect: str, text: str, requests: list[Request], home: Path) -> list[int]:
    return tools.run_node_calls(dialect, text, list(map(asdict, requests)))


def call_go(text: str, requests: list[Request], home: Path) -> list[int]:
    command = [find_program("go"), "run", "-gcflags=all=-N -l -dwarf=false", "."]
    folder = shutil.copytree(tools.HERE / "go", home / "go")
    (folder / "resilience").mkdir()
    (folder / "resilience" / "generated.go").write_text(text)
    return _run_caller(command, requests, folder)


def call_resilience4j(text: str, requests: list[Request], home: Path) -> list[int]:
    (home / "application.yml").write_text(text)
    java = [jars.find_java(), "-XX:TieredStopAtLevel=1", "-cp", jars.build_classpath("resilience4j")]
    return _run_caller([*java, str(Path(__file__).with_name("Resilience4jCaller.java"))], requests, home)


def _run_caller(command: list[str], requests: list[Request], folder: Path) -> list[int]:
    calls = json.dumps(list(map(asdict, requests)))
    variables = os.environ | {"CGO_ENABLED": "0"}
    output = subprocess.check_output(command, input=calls, text=True, cwd=folder, env=variables, timeout=300)
    return list(map(int, output.split()))


CALLERS: dict[str, Callable[[str, list[Request], Path], list[int]]] = {
    "envoy": partial(call_proxy, proxies.envoy),
    "nginx": call_nginx,
    "haproxy": partial(call_proxy, proxies.haproxy),
    "traefik": partial(call_proxy, proxies.traefik),
    "spring-cloud-gateway": partial(call_proxy, proxies.spring_cloud_gateway),
    "resilience4j": call_resilience4j,
    "urllib3": call_urllib3,
    "tenacity": call_tenacity,
    "failsafe-go": call_go,
    "gobreaker": call_go,
    **{name: partial(call_node, name) for name in ("got", "axios-retry", "cockatiel", "p-retry", "opossum")},
}
"""Each returns the status of each call, or 0 for a call without a response."""
