"""`make test`: describes the test run, and runs the tests on all cores. Adds the option `--quick`."""

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager

from server.places import PROJECT

BROWSERS = ("chromium-headless-shell", "chromium", "chromium-browser", "google-chrome")
QUICK = "not browser and not brokers and not faults and not long"
"""The marks of the tests that `--quick` skips."""


def main() -> int:
    given = sys.argv[1:]
    for name, what in {"DATABASE_URL": "PostgreSQL", "REDIS_URL": "Valkey"}.items():
        where = f"the one {name} names" if os.environ.get(name) else "a temporary one"
        print(f"  {what}: {where}", flush=True)
    if "--quick" in given:
        given[given.index("--quick") : given.index("--quick") + 1] = ["-m", QUICK]
        print("  Quick: without a browser, brokers, stopped processes, and whatever else takes long", flush=True)
    else:
        print(f"  Browser: {browser() or 'none found; its tests say so and are skipped'}", flush=True)
    return run(given)


def run(given: list[str]) -> int:
    # Keep compiled modules, because every worker imports them.
    environment = {name: value for name, value in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"}
    command = [sys.executable, "-m", "pytest", "-q", *choose_worker_options(given), *given]
    with compiling(environment):
        return subprocess.run(command, cwd=PROJECT, env=environment, check=False).returncode


@contextmanager
def compiling(environment: dict[str, str]) -> Iterator[None]:
    """In a new checkout, compile all test modules while the servers start. Otherwise each worker would do it."""
    if (PROJECT / "tests" / "__pycache__").exists():
        yield
        return
    collect = [sys.executable, "-m", "pytest", "--collect-only", "-qq", "-n0", "-p", "no:cacheprovider"]
    with subprocess.Popen(collect, cwd=PROJECT, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL):
        yield


def browser() -> str | None:
    return os.environ.get("CHROME") or next(filter(None, map(shutil.which, BROWSERS)), None)


def choose_worker_options(given: list[str]) -> list[str]:
    """Distribute the tests over all cores by file, because tests in a file share expensive fixtures. Keep their order.

    If tests wait for browsers, brokers and processes, use three workers for two cores.
    """
    if any(argument.startswith(("-n", "--numprocesses")) for argument in given):
        return []
    cores = os.cpu_count() or 1
    workers = cores if QUICK in given else cores + (cores + 1) // 2
    return ["-n", str(workers), "--dist", "loadfile", "--no-loadscope-reorder"]


if __name__ == "__main__":
    sys.exit(main())
