"""Measures the processor time of starting, and the memory of all processes."""

import argparse
import os
import resource
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path
from urllib.request import ProxyHandler, Request, build_opener

from bench import machine
from bench.deployment import INTEGRATION, Deployment, Headers, call, deploy, end, wait_for
from bench.processes import measure_megabytes, measure_seconds
from server.launching.ports import find_free_port
from server.launching.processes import Process, spawn
from server.launching.programs import ensure_programs, ensure_prometheus
from server.places import PROJECT, VENV
from tests.released.old_code import find_python

SETTLES_WITHIN_S = 25
"""The time after the first answer in which the worker and the demo's services start."""
IS_IDLE_AFTER_S = 60
"""By then the worker has removed the processes that it added for its first, slow tasks."""
BASE = "/integrations/orders-to-payments"
PAGES = ("/", "/integrations/", f"{BASE}/", f"{BASE}/design/", f"{BASE}/live/", "/landscape/", "/dead-letters/")
EXPORTS = ("markdown", "docx", "pdf")
INSTALL = "from server import bootstrap; bootstrap.install('embedded')"
VISITS = 100
Figures = dict[str, float]


def check_out(folder: Path, commit: str = "HEAD") -> Path:
    """Return a checkout with its own packages and this one's servers. As after a download, nothing is compiled yet."""
    folder.mkdir()
    subprocess.run(["tar", "x"], input=subprocess.check_output(["git", "archive", commit]), cwd=folder, check=True)
    subprocess.run([sys.executable, "-B", "-c", INSTALL], cwd=folder, stdout=sys.stderr, check=True)
    servers = ensure_programs().parent
    ensure_prometheus(VENV / "prometheus")
    shutil.copytree(servers, folder / ".venv" / "servers", symlinks=True)
    shutil.copytree(VENV / "prometheus", folder / ".venv" / "prometheus", symlinks=True)
    return folder


@contextmanager
def run_demo(code: Path, **variables: str) -> Iterator[Process]:
    """Run what `make run` runs after the downloads, and wait for the sign-in page."""
    port = find_free_port()
    command = [find_python(code), "manage.py", "up"]
    environment = {"PATH": os.environ["PATH"], "PORT": str(port), **variables}
    (code / "demo.log").unlink(missing_ok=True)
    supervisor = spawn(command, log=code / "demo.log", exit_signal=signal.SIGTERM, env=environment, cwd=code)
    try:
        wait_for(port, "/sign-in/", seconds=600)
        yield supervisor
    finally:
        end(supervisor)


def measure_demo(code: Path) -> Figures:
    figures: Figures = {}
    for start in ("first", "second"):
        with run_demo(code) as supervisor:
            figures[f"{start} `make run`, until the sign-in page, s"] = measure_seconds(supervisor.pid)
            time.sleep(SETTLES_WITHIN_S)
            figures[f"{start} `make run`, and {SETTLES_WITHIN_S} s more, s"] = measure_seconds(supervisor.pid)
            megabytes = measure_megabytes({"demo": supervisor.pid}).total()
    return figures | {"the demo, MB": megabytes}


def time_command(site: Deployment, code: Path) -> float:
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    site.run("manage.py", "verify_trail", code=code)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def work(port: int, headers: dict[str, Headers]) -> None:
    """Open the main pages, export a record in three formats, and import the Word file again."""
    for visit in range(VISITS):
        for page in PAGES:
            call(port, page, headers["browser"])
        if visit % 10 == 0:
            files = {name: call(port, f"{INTEGRATION}/exports/{name}", headers["ann"]) for name in EXPORTS}
            upload_headers = headers["ann"] | {"Content-Type": "application/zip"}
            url = f"http://127.0.0.1:{port}/api/v1/import?filename=design.docx"
            build_opener(ProxyHandler({})).open(Request(url, files["docx"], upload_headers)).close()


def measure_installation(code: Path) -> Figures:
    with deploy() as site:
        headers, port = site.fill(code), find_free_port()
        seconds = statistics.median(time_command(site, code) for _ in range(3))
        roots = {
            name: site.start("server", name, code=code, PORT=str(port)).pid for name in ("serve", "worker", "beat")
        }
        assert site.postgres.process and site.valkey.process
        roots |= {"PostgreSQL": site.postgres.process.pid, "Valkey": site.valkey.process.pid}
        wait_for(port)
        for _ in range(10):  # so that every web process has loaded the console
            call(port, "/sign-in/", {})
        time.sleep(IS_IDLE_AFTER_S)
        idle = measure_megabytes(roots)
        work(port, headers)
        used = measure_megabytes(roots)
    print(f"Idle {dict(idle)}, after work {dict(used)}", file=sys.stderr)
    return {
        "`manage.py verify_trail`, s": seconds,
        "an idle installation, MB": idle.total(),
        "the same after work, MB": used.total(),
    }


def measure() -> str:
    """Return the rows of the table."""
    with tempfile.TemporaryDirectory(prefix="registry-bench-") as folder:
        Path(folder).chmod(0o711)
        code = check_out(Path(folder, "code"))
        figures = measure_demo(code) | measure_installation(code)
    return "\n".join(f"| {name} | {figure:.4g} |" for name, figure in figures.items())


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.parse_args()
    os.chdir(PROJECT)
    rows = measure()
    text = f"""## Starting and memory

`python -m bench.footprint`, {datetime.now(UTC):%F}, on {machine.describe()}.
Processor time and memory (PSS) of all processes, with PostgreSQL and Valkey. The installation is `serve`, `worker` and
`beat` with their defaults and the demo's data, a minute after its start.
Its work is {VISITS * len(PAGES)} pages, \
{VISITS // 10 * len(EXPORTS)} exports as Markdown, Word and PDF, and {VISITS // 10} imports of Word files.

| | cost |
|---|---:|
{rows}
"""
    print(text)
    return 0


if __name__ == "__main__":
    sys.exit(main())
