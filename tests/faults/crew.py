"""Kills processes at random and replaces them at once, as an orchestrator would."""

import multiprocessing
import os
import random
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from multiprocessing import forkserver
from multiprocessing.process import BaseProcess
from pathlib import Path
from typing import Any


def prepare(module: str, *, log: Path | None = None) -> None:
    """Fork new processes from a server that has already imported this module, so that they start within milliseconds.

    Their output goes to `log`, or to the output of this process.
    """
    context = multiprocessing.get_context("forkserver")
    context.set_forkserver_preload([module])
    before = os.environ.get("PYTHONPATH")
    os.environ["PYTHONPATH"] = os.pathsep.join(entry or os.getcwd() for entry in sys.path)
    try:
        with _redirect_output(log):
            forkserver.ensure_running()
    finally:
        del os.environ["PYTHONPATH"]
        os.environ |= {"PYTHONPATH": before} if before else {}


@contextmanager
def _redirect_output(log: Path | None) -> Iterator[None]:
    """Redirect the output of processes that are started in this block."""
    if log is None:
        yield
        return
    saved_descriptors = [(number, os.dup(number)) for number in (1, 2)]
    with log.open("ab") as output:
        for number, _ in saved_descriptors:
            os.dup2(output.fileno(), number)
    try:
        yield
    finally:
        for number, before in saved_descriptors:
            os.dup2(before, number)
            os.close(before)


@dataclass
class Crew:
    """A fixed number of processes with the same task. Each gets its own number."""

    work: Callable[..., None]
    members: int
    args: tuple[Any, ...] = ()
    """Further arguments for each process."""
    killed: int = 0
    numbers: int = 0
    alive: list[BaseProcess] = field(default_factory=list)

    def start(self) -> None:
        """Start the missing processes."""
        for exited in [process for process in self.alive if not process.is_alive()]:
            exited.join()
            self.alive.remove(exited)
        while len(self.alive) < self.members:
            self.numbers += 1
            context = multiprocessing.get_context("forkserver")
            member = context.Process(target=self.work, args=(self.numbers, *self.args), daemon=True)
            member.start()
            self.alive.append(member)

    def kill(self, chance: random.Random) -> None:
        """Kill one process with SIGKILL, and replace it."""
        victim = chance.choice(self.alive)
        victim.kill()
        victim.join()
        self.killed += 1
        self.start()

    def kill_all(self) -> None:
        """Kill and replace all processes, as if their machine had failed."""
        self.killed += len(self.alive)
        self.end()
        self.start()

    def end(self) -> None:
        for process in self.alive:
            with suppress(ProcessLookupError):
                process.kill()
            process.join()
        self.alive.clear()
