"""Starts the registry's processes as copies of their supervisor, so that they load its code once and share it."""

import ctypes
import gc
import multiprocessing
import os
import runpy
import signal
import subprocess
import sys
import tempfile
from collections.abc import Mapping, Sequence
from importlib import import_module
from pathlib import Path
from typing import IO

lazy import django
lazy from django.template import engines
lazy from django.urls import reverse

from server.launching.processes import Running, spawn, stop_all, wrap_to_exit_with_parent

CAN_FORK = sys.platform == "linux"
"""The system libraries of macOS can crash in a copy of a process."""
FRONT_MODULES = ("server.front.protocol",)
WEB_MODULES = ("granian.server.mp", *FRONT_MODULES)
TASK_MODULES = ("registry.tasks", "celery.bin.celery", "celery.apps.worker", "kombu.transport.redis")
PR_SET_PDEATHSIG = 1
PR_SET_NAME = 15


def load_models() -> None:
    """Load the first part of the shared code, which is enough to prepare the tables."""
    if CAN_FORK:
        os.environ.setdefault("DJANGO_SETTINGS_MODULE", "server.settings")
        django.setup()


def load_shared_code(modules: Sequence[str]) -> None:
    """Load what the copies need. This must start no thread and open no connection, because copies can't share those."""
    if not CAN_FORK:
        return
    load_models()
    reverse("home")  # imports all views
    engines.all()
    share_modules(modules)


def share_modules(modules: Sequence[str]) -> None:
    if not CAN_FORK:
        return
    for module in modules:
        import_module(module)
    # The garbage collector writes to each object that it visits, which would give each process its own copy.
    gc.freeze()


def start_module(name: str, arguments: Sequence[str], log: Path | None = None) -> Running:
    """Start the equivalent of `python -m` with these arguments, as a child process that ends with this one."""
    if CAN_FORK:
        return Fork(name, arguments, log=log)
    return spawn([sys.executable, "-m", *arguments], log=log, exit_signal=signal.SIGTERM, env=os.environ)


def run_to_end(
    name: str, arguments: Sequence[str], environment: Mapping[str, str], *, meanwhile_load: Sequence[str] = ()
) -> subprocess.CompletedProcess[str]:
    """Run the equivalent of `python -m` with these arguments, and return its status and its standard output.

    If `meanwhile_load` names modules, this process loads the shared code with them while it waits.
    """
    if not CAN_FORK:
        command = wrap_to_exit_with_parent([sys.executable, "-m", *arguments], signal.SIGTERM)
        return subprocess.run(command, stdout=subprocess.PIPE, env=environment, text=True, check=False)
    with tempfile.TemporaryFile("w+", encoding="utf-8") as output:
        fork = Fork(name, arguments, output=output, environment=environment)
        try:
            if meanwhile_load:
                load_shared_code(meanwhile_load)
            status = fork.wait()
        finally:
            stop_all([(fork, signal.SIGTERM)])
        output.seek(0)
        return subprocess.CompletedProcess(arguments, status, output.read())


def exit_with_parent() -> None:
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGTERM)


class Fork:
    """A copy of this process that runs a module."""

    def __init__(
        self,
        name: str,
        arguments: Sequence[str],
        *,
        log: Path | None = None,
        output: IO[str] | None = None,
        environment: Mapping[str, str] = os.environ,
    ) -> None:
        self._process = multiprocessing.get_context("fork").Process(
            target=_run_module, args=(name, arguments, log, output, dict(environment))
        )
        self._process.start()
        assert self._process.pid
        self.pid = self._process.pid

    def poll(self) -> int | None:
        return self._process.exitcode

    def wait(self, timeout: float | None = None) -> int:
        self._process.join(timeout)
        if self._process.exitcode is None:
            raise subprocess.TimeoutExpired(self._process.name, timeout or 0)
        return self._process.exitcode


def _run_module(
    name: str, arguments: Sequence[str], log: Path | None, output: IO[str] | None, environment: Mapping[str, str]
) -> None:
    os.setsid()  # so that Ctrl-C only reaches the supervisor
    for signal_number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(signal_number, signal.SIG_DFL)
    exit_with_parent()
    # All copies have the supervisor's command line. `top` and `pgrep` show this name.
    ctypes.CDLL(None).prctl(PR_SET_NAME, f"registry-{name}".encode())
    if log:
        with log.open("ab") as log_file:
            os.dup2(log_file.fileno(), sys.stdout.fileno())
            os.dup2(log_file.fileno(), sys.stderr.fileno())
    if output:
        os.dup2(output.fileno(), sys.stdout.fileno())
    os.environ.update(environment)
    sys.argv = list(arguments)
    runpy.run_module(arguments[0], run_name="__main__", alter_sys=True)
