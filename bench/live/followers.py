"""Measures the time from the first to the last write when N followers are notified, compared with a loop in C that
sends the same bytes.
"""

import shutil
import statistics
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from bench.live.reads import LOAD_CORE, SERVER_CORE, pin_to_core
from registry.delivery.wire import encode_chunk
from server.front.shared_state import build_bookmark
from server.launching.processes import find_free_port
from server.places import PROJECT

HERE = Path(__file__).parent
TOKEN = "reg_bench"  # noqa: S105 - opens nothing
REQUEST = f"GET /api/v1/settings/stream HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {TOKEN}\r\n\r\n"


@dataclass(frozen=True, slots=True)
class FanOut:
    """The time until the last follower was notified, in milliseconds per round."""

    count: int
    front_ms: list[float]
    loop_ms: list[float]
    kilobytes_each: float

    @property
    def ratio(self) -> float:
        return statistics.median(self.front_ms) / statistics.median(self.loop_ms)


def measure(folder: Path, count: int, rounds: int) -> FanOut:
    """Start both servers with all their followers, and let them notify in turns."""
    hint = b'{"integration":"orders-to-payments","release":1000,"etag":"%b"}' % (b"x" * 73)
    event = encode_chunk(b"event: release\nid: 1000\ndata: %b\n\n" % hint)
    front_port, loop_port = find_free_port(), find_free_port()
    front_command = [sys.executable, "-m", "bench.live.front_server", str(front_port), TOKEN]
    loop_command = [str(folder / "loop"), str(loop_port), str(count), build_bookmark(1).decode(), event.decode()]
    with run_server(front_command) as front, run_server(loop_command) as loop:
        before = int(send_command(front, "memory"))
        with (
            run_clients(folder, front_port, count) as front_clients,
            run_clients(folder, loop_port, count) as loop_clients,
        ):
            kilobytes_each = (int(send_command(front, "memory")) - before) / count
            front_ms, loop_ms = [], []
            for _ in range(rounds + 1):
                front_ms.append(measure_once(front, front_clients))
                loop_ms.append(measure_once(loop, loop_clients))
    # Leave out the first round, in which both servers warm up.
    return FanOut(count, front_ms[1:], loop_ms[1:], kilobytes_each)


def measure_once(sender: subprocess.Popen[str], receivers: subprocess.Popen[str]) -> float:
    started_ns = int(send_command(sender, "tell"))
    assert receivers.stdout
    _, last = receivers.stdout.readline().split()
    return (int(last) - started_ns) / 1e6


def send_command(process: subprocess.Popen[str], command: str) -> str:
    assert process.stdin and process.stdout
    process.stdin.write(f"{command}\n")
    process.stdin.flush()
    return process.stdout.readline()


def build(folder: Path) -> None:
    for name in ("loop", "clients"):
        subprocess.run(["gcc", "-O2", "-o", str(folder / name), str(HERE / f"{name}.c")], check=True)


def list_missing_tools() -> list[str]:
    return [tool for tool in ("gcc", "taskset") if not shutil.which(tool)]


@contextmanager
def run_server(command: list[str]) -> Iterator[subprocess.Popen[str]]:
    with run_process(pin_to_core(SERVER_CORE, command)) as process:
        assert process.stdout
        assert process.stdout.readline() == "LISTENS\n"
        yield process


@contextmanager
def run_clients(folder: Path, port: int, count: int) -> Iterator[subprocess.Popen[str]]:
    command = [str(folder / "clients"), str(port), str(count), REQUEST]
    with run_process(pin_to_core(LOAD_CORE, command)) as process:
        assert process.stdout
        assert process.stdout.readline() == "READY\n"
        yield process


@contextmanager
def run_process(command: list[str]) -> Iterator[subprocess.Popen[str]]:
    process = subprocess.Popen(command, cwd=PROJECT, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    try:
        yield process
    finally:
        process.kill()
        process.wait()
        for pipe in (process.stdin, process.stdout):
            if pipe:
                pipe.close()
