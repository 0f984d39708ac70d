"""Real web processes."""

import os
import signal
import subprocess
import sys
import time

import httpx
from django.conf import settings

from server.launching.processes import stop_all, wrap_to_exit_with_parent
from tests.database import database_url


class Site:
    """A front and its web processes."""

    def __init__(self, folder, port):
        self.url, self.log = f"http://127.0.0.1:{port}", (folder / "site.log").open("wb")
        self.environment = os.environ | {
            "DATABASE_URL": database_url(),
            "REDIS_URL": settings.REDIS_URL,
            "STATE_DIR": str(folder),
            "WEB_SOCKET": str(folder / "web.sock"),
            "HOST": "127.0.0.1",
            "PORT": str(port),
        }
        self.started, self.is_starting = [], False

    def start(self, module):
        command = wrap_to_exit_with_parent([sys.executable, "-m", module], signal.SIGTERM)
        process = subprocess.Popen(
            command, env=self.environment, stdout=self.log, stderr=self.log, start_new_session=True
        )
        self.started.append(process)
        return process

    def sockets(self):
        folder = self.environment["STATE_DIR"]
        return [name for name in os.listdir(folder) if name.endswith(".sock")]

    def start_web(self):
        before = set(self.sockets())
        process, self.is_starting = self.start("server.web"), True
        wait_until(lambda: set(self.sockets()) - before)
        self.is_starting = False
        return process

    def stop(self):
        stop_all([(process, signal.SIGTERM) for process in self.started])
        self.log.close()


def wait_until(condition, seconds=60):
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def is_up(site):
    try:
        return httpx.get(f"{site.url}/sign-in/", timeout=30).status_code == 200
    except httpx.TransportError:
        return False
