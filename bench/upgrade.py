"""Upgrades a running registry behind nginx as the operator guide describes, and counts the requests that fail."""

import argparse
import os
import signal
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

import psycopg

from bench import machine
from bench.deployment import (
    INTEGRATION,
    SETTINGS,
    Deployment,
    Headers,
    Releases,
    build_report,
    call,
    deploy,
    end,
    wait_for,
)
from bench.pages.visitors import extract_commit
from server.launching.ports import find_free_port
from server.launching.processes import spawn

RELEASED = "3e2fa79"
"""The commit of the last release."""
PHASE_S = 10
NGINX = """
daemon off; pid {home}/nginx.pid; error_log stderr; events {{}}
http {{
    access_log off; client_body_temp_path {home}/bodies; proxy_temp_path {home}/answers; proxy_buffering off;
    upstream registry {{ {servers} }}
    server {{
        listen 127.0.0.1:{port};
        proxy_set_header Host $host; proxy_http_version 1.1; proxy_next_upstream off;
        location / {{ proxy_pass http://registry; }}
    }}
}}
"""


class Load:
    """Clients that read and write all the time. None repeats a request."""

    def __init__(self, port: int, headers: dict[str, Headers]) -> None:
        self.phase = ""
        self.results: list[tuple[str, float, str]] = []
        self.ended = threading.Event()
        pages = ("/", "/integrations/orders-to-payments/", "/dead-letters/")

        def create() -> None:
            name = f"bench-{time.monotonic_ns()}"
            call(port, "/api/v1/integrations", headers["ann"], {"slug": name, "name": name})

        self.clients: list[tuple[Callable[[], object], float]] = [
            (partial(call, port, SETTINGS, headers["service"]), 0.01),
            (lambda: call(port, "/api/v1/instances", headers["service"], build_report(1)), 0.2),
            (partial(call, port, INTEGRATION, headers["ann"]), 0.3),
            (create, 0.5),
            (Releases(port, headers["ops"]), 0.5),
            *((partial(call, port, page, headers["browser"]), 0.7) for page in pages),
        ]

    @contextmanager
    def run(self) -> Iterator[None]:
        threads = [threading.Thread(target=self._repeat, args=client) for client in self.clients]
        for thread in threads:
            thread.start()
        try:
            yield
        finally:
            self.ended.set()
            for thread in threads:
                thread.join()

    def _repeat(self, request: Callable[[], object], pause_s: float) -> None:
        while not self.ended.wait(pause_s):
            phase, started, problem = self.phase, time.monotonic(), ""
            try:
                request()
            except Exception as error:
                problem = repr(error)
            self.results.append((phase, time.monotonic() - started, problem))

    def rows(self) -> Iterator[str]:
        for phase in dict.fromkeys(outcome[0] for outcome in self.results):
            _, times, problems = zip(*(outcome for outcome in self.results if outcome[0] == phase), strict=True)
            yield f"| {phase} | {len(times):,} | {sum(map(bool, problems))} | {max(times):.1f} s |"


def obstruct(url: str) -> None:
    """Keep a transaction open until a migration has waited for it, and five seconds longer."""
    waiting = "SELECT 1 FROM pg_locks WHERE relation = 'registry_environment'::regclass AND NOT granted"
    deadline = time.monotonic() + 60
    with psycopg.connect(url) as database:
        database.execute("LOCK registry_environment IN ROW EXCLUSIVE MODE")
        while not database.execute(waiting).fetchall() and time.monotonic() < deadline:
            time.sleep(0.1)
        time.sleep(5)


def upgrade(site: Deployment, old: Path) -> Load:
    port, old_port, new_port = find_free_port(), find_free_port(), find_free_port()
    load, file = Load(port, site.fill(old)), site.home / "nginx.conf"

    def route(*ports: int) -> None:
        servers = " ".join(f"server 127.0.0.1:{backend_port};" for backend_port in ports)
        file.write_text(NGINX.format(home=site.home, port=port, servers=servers), "utf-8")

    site.run("manage.py", "collectstatic", "--no-input", code=old)
    celery = ("celery", "--app=server.celery")
    modules = (("server.front",), ("server.web",), (*celery, "worker", "--concurrency=1"), (*celery, "beat"))
    old_processes = [site.start(*module, code=old, PORT=str(old_port), DATABASE_POOL_SIZE="10") for module in modules]
    wait_for(old_port)
    route(old_port)
    proxy = spawn(["nginx", "-c", str(file)], log=site.home / "nginx.log", exit_signal=signal.SIGTERM, env=os.environ)
    site.stack.callback(end, proxy)
    wait_for(port)
    load.phase = "old version"
    with load.run():
        time.sleep(PHASE_S)
        load.phase = "`migrate`"
        threading.Thread(target=obstruct, args=(site.postgres.url,), daemon=True).start()
        print(site.run("-m", "server", "migrate"))
        load.phase = "old version on the new tables"
        state = f"--state={site.home / 'new'}"
        site.start("server", state, "serve", PORT=str(new_port))
        wait_for(new_port)
        for phase, ports in {"both versions": (old_port, new_port), "new version, old one stops": (new_port,)}.items():
            load.phase = phase
            route(*ports)
            proxy.send_signal(signal.SIGHUP)
            time.sleep(PHASE_S)
        site.start("server", state, "worker", WORKER_PROCESSES="1")
        for process in old_processes:
            end(process)
        site.start("server", state, "beat")
        time.sleep(2 * PHASE_S)
    print(site.run("manage.py", "verify_trail"), site.run("manage.py", "verify", "--all"), sep="")
    return load


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--from", dest="commit", default=RELEASED)
    options = parser.parse_args()
    with deploy() as site:
        load = upgrade(site, extract_commit(site, options.commit))
        errors = site.errors()
    problems = Counter(f"{phase}: {problem}" for phase, _, problem in load.results if problem)
    rows = "\n".join(load.rows())
    text = f"""## Upgrade under load

`python -m bench.upgrade` on {datetime.now(UTC):%-d %B %Y}: {machine.describe()}.
The machine's load, including other work, was {os.getloadavg()[1]:.1f}.
From commit {options.commit} with the demo data, behind nginx without retries. Eight clients read settings, pages and
the API, report instances, create integrations and make releases. A long transaction is in the way of the migrations.
Afterwards, signatures and the audit log are verified.

| phase | requests | failed | slowest |
|---|---:|---:|---:|
{rows}

Errors in the logs of both versions, including their workers: {len(errors)}.
"""
    print(text, *problems.most_common(10), *(error[-600:] for error in errors[:10]), sep="\n")
    return int(bool(problems or errors))


if __name__ == "__main__":
    sys.exit(main())
