"""`make test`: describes the test run, and runs the tests on all cores."""

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager

from server.places import PROJECT

BROWSERS = ("chromium-headless-shell", "chromium", "chromium-browser", "google-chrome")


def main() -> int:
    arguments = sys.argv[1:]
    for name, what in {"DATABASE_URL": "PostgreSQL", "REDIS_URL": "Valkey"}.items():
        where = f"the one {name} names" if os.environ.get(name) else "a temporary one"
        print(f"  {what}: {where}", flush=True)
    if "--all" in arguments:
        print(f"  Browser: {browser() or 'none found; its tests say so and are skipped'}", flush=True)
    return run(arguments)


def run(arguments: list[str]) -> int:
    # Keep compiled modules, because every worker imports them.
    environment = {name: value for name, value in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"}
    command = [sys.executable, "-m", "pytest", "-q", *choose_worker_options(arguments), *arguments]
    with compiling(environment, arguments):
        return subprocess.run(command, cwd=PROJECT, env=environment, check=False).returncode


@contextmanager
def compiling(environment: dict[str, str], arguments: list[str]) -> Iterator[None]:
    """In a new checkout, compile the quick test modules while the servers start. Otherwise each worker would do it."""
    if arguments or (PROJECT / "tests" / "__pycache__").exists():
        yield
        return
    collect = [sys.executable, "-m", "pytest", "--collect-only", "-qq", "-n0", "-p", "no:cacheprovider"]
    with subprocess.Popen(collect, cwd=PROJECT, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL):
        yield


def browser() -> str | None:
    return os.environ.get("CHROME") or next(filter(None, map(shutil.which, BROWSERS)), None)


def choose_worker_options(arguments: list[str]) -> list[str]:
    """Distribute the tests over all cores by file, because tests in a file share expensive fixtures. Keep their order.

    If tests wait for browsers, brokers and processes, use three workers for two cores.
    """
    if any(argument.startswith(("-n", "--numprocesses")) for argument in arguments):
        return []
    cores = os.cpu_count() or 1
    workers = cores
    if any(argument.startswith(("--all", "--lane")) for argument in arguments):
        workers += (cores + 1) // 2
    return ["-n", str(workers), "--dist", "loadfile", "--no-loadscope-reorder"]


if __name__ == "__main__":
    sys.exit(main())
