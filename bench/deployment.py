"""A production deployment on the loopback interface, from any checkout."""

import json
import os
import secrets
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from dataclasses import dataclass
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

from server.launching.embedded import Postgres, Valkey
from server.launching.processes import Process, spawn, stop
from server.places import PROJECT
from tests.released.old_code import find_python

INTEGRATION = "/api/v1/integrations/orders-to-payments"
SETTINGS = "/api/v1/settings/orders-to-payments"
CREDENTIALS = """
import json
from django.test import Client
from registry.models import Environment, Person, System
try:
    from registry.accounts import tokens
except ImportError:
    from registry.services.accounts import tokens
people = {person.username: person for person in Person.objects.all()}
made = {name: tokens.issue_personal(name="bench", person=people[name], by=people[name])[1] for name in ("ann", "ops")}
place = {"system": System.objects.get(slug="order-service"), "environment": Environment.objects.get(slug="production")}
made["service"] = tokens.issue_service(name="bench", by=people["ivy"], **place)[1]
client = Client()
client.force_login(people["ann"])
headers = {name: {"Authorization": "Bearer " + token} for name, token in made.items()}
print(json.dumps(headers | {"browser": {"Cookie": "registry_session=" + client.session.session_key}}))
"""
Headers = dict[str, str]


class UnexpectedResponse(Exception):
    """A request was not answered with success."""


@dataclass
class Deployment:
    home: Path
    postgres: Postgres
    environment: dict[str, str]
    stack: ExitStack
    valkey: Valkey

    def run(self, *arguments: str, code: Path = PROJECT, **extra_env: str) -> str:
        """Run Python as the owner of the tables, and return its output."""
        owner = self.environment | {"DATABASE_URL": self.postgres.url, "APP_DATABASE_URL": self.postgres.app_url}
        return subprocess.check_output([find_python(code), *arguments], cwd=code, env=owner | extra_env, text=True)

    def start(self, *module: str, code: Path = PROJECT, **extra_env: str) -> Process:
        command, log = [find_python(code), "-m", *module], self.home / "registry.log"
        process = spawn(command, log=log, exit_signal=signal.SIGTERM, env=self.environment | extra_env, cwd=code)
        self.stack.callback(end, process)
        return process

    def fill(self, code: Path = PROJECT) -> dict[str, Headers]:
        """Create the tables and the demo. Return the headers of ann, ops, a service and a browser."""
        for command in (["migrate"], ["grant_app_role"], ["load_demo", "--yes-this-is-a-demo"]):
            self.run("manage.py", *command, code=code)
        return dict(json.loads(self.run("manage.py", "shell", "--no-imports", "-c", CREDENTIALS, code=code)))

    def errors(self) -> list[str]:
        lines = (self.home / "registry.log").read_text("utf-8").splitlines()
        return [line for line in lines if '"level": "error"' in line or "Traceback" in line]


@contextmanager
def deploy() -> Iterator[Deployment]:
    with tempfile.TemporaryDirectory(prefix="registry-bench-") as folder, ExitStack() as stack:
        home = Path(folder)
        home.chmod(0o711)
        postgres = Postgres(home / "postgres", home / "run", home / "postgres.log")
        valkey = Valkey(home / "valkey", home / "run", home / "valkey.log")
        for server in (postgres, valkey):
            stack.callback(server.stop)
            server.start()
        environment = {name: secrets.token_hex(32) for name in ("SECRET_KEY", "SIGNING_KEY")}
        environment |= {"PATH": os.environ["PATH"], "MODE": "production", "HTTPS": "0", "ALLOWED_HOSTS": "127.0.0.1"}
        environment |= {"DATABASE_URL": postgres.app_url, "REDIS_URL": valkey.url, "STATE_DIR": folder}
        yield Deployment(home, postgres, environment, stack, valkey)


def end(process: Process) -> None:
    stop(process, by=signal.SIGTERM, seconds=60)


def call(port: int, path: str, headers: Headers, body: Any = None) -> bytes:
    """Send a GET request, or POST if there is a body, once."""
    with closing(HTTPConnection("127.0.0.1", port, timeout=30)) as connection:
        if body is None:
            connection.request("GET", path, headers=headers)
        else:
            connection.request("POST", path, json.dumps(body), headers | {"Content-Type": "application/json"})
        response = connection.getresponse()
        content = response.read()
    if response.status >= 300:
        raise UnexpectedResponse(f"{path}: {response.status} {content[:300]!r}")
    return content


def wait_for(port: int, path: str = "/healthz/ready", *, seconds: float = 120) -> None:
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        with suppress(OSError, UnexpectedResponse):
            call(port, path, {})
            return
        time.sleep(0.2)
    call(port, path, {})


def build_report(number: int) -> dict[str, Any]:
    """Return the report of an instance, whose counters grow with time."""
    counters = {"calls": int(time.monotonic() * 10), "failures": 0, "retries": 0, "rejected": 0, "timeouts": 0}
    integrations = {"orders-to-payments": {"release": 1, "counters": {"payments-api": counters}}}
    return {
        "instance": f"bench-{number}",
        "sdk": "bench",
        "started_at": "2026-01-01T00:00:00Z",
        "integrations": integrations,
    }


class Releases:
    """Makes one release per call, by starting and ending an override in turns."""

    def __init__(self, port: int, headers: Headers) -> None:
        self.port, self.headers, self.override = port, headers, 0

    def __call__(self) -> None:
        if self.override:
            call(self.port, f"{INTEGRATION}/overrides/{self.override}/end", self.headers, {})
            self.override = 0
            return
        patch = {"contracts": {"payments-api": {"circuit_breaker": {"forced": "open"}}}}
        body = {"environment": "production", "patch": patch, "reason": "A measurement"}
        self.override = json.loads(call(self.port, f"{INTEGRATION}/overrides", self.headers, body))["id"]
