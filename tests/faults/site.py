"""Runs the registry with a PostgreSQL of its own, so that a test can stop it without disturbing other tests."""

import os
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from tempfile import TemporaryDirectory

import httpx
from prometheus_client.parser import text_string_to_metric_families

from server.launching.embedded import Postgres
from server.launching.ports import find_free_port
from server.launching.processes import spawn, stop
from tests.faults import migrated
from tests.faults.neighbours.world import wait_until
from tests.programs import find_program

PAGE = "/sign-in/"
HEADERS = {"Cookie": f"registry_session={'a' * 32}"}
"""With a session's cookie, every page reads the database."""


class Site:
    def __init__(self, home, stack):
        self.home, self.stack, self.port = home, stack, find_free_port()
        self.postgres = Postgres(home / "postgres", home / "run", home / "postgres.log")
        stack.callback(self.postgres.stop)
        migrated.start(self.postgres)
        self.client = stack.enter_context(httpx.Client(base_url=f"http://127.0.0.1:{self.port}", timeout=60))

    def serve(self, module="server.serve"):
        settings = {"DATABASE_URL": self.postgres.url, "STATE_DIR": str(self.home), "PORT": str(self.port)}
        command = [sys.executable, "-m", module]
        self.process = spawn(
            command, log=self.home / "serve.log", exit_signal=signal.SIGTERM, env=os.environ | settings
        )
        self.stack.callback(stop, self.process, by=signal.SIGTERM)

    def get_status(self, path):
        with suppress(httpx.TransportError):
            return self.client.get(path, headers=HEADERS).status_code
        return None

    def get_statuses(self, path, count=16):
        with ThreadPoolExecutor(count) as pool:
            return set(pool.map(self.get_status, [path] * count))

    def scrape(self):
        text = self.client.get("/metrics").raise_for_status().text
        verdict = subprocess.run(
            [find_program("promtool"), "check", "metrics"], input=text, text=True, capture_output=True
        )
        assert verdict.returncode == 0, verdict.stderr
        samples = [sample for family in text_string_to_metric_families(text) for sample in family.samples]
        return {(sample.name, *sample.labels.values()): sample.value for sample in samples}


@contextmanager
def run_site():
    with ExitStack() as stack:
        home = Path(stack.enter_context(TemporaryDirectory(prefix="registry-")))
        home.chmod(0o711)
        running_site = Site(home, stack)
        running_site.serve()
        wait_until(lambda: running_site.get_status(PAGE) == 200, "the start", 120)
        yield running_site
