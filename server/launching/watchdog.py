"""Ends the supervisor's child processes if the supervisor dies without stopping them. Run as a script.

On Linux with setpriv, the kernel already signals each child process, and the watchdog ensures that they really end. On
other systems, only the watchdog does this. It reads lines `+pid signal` and `-pid` from a pipe that only the supervisor
holds open. Uses only the standard library.
"""

import os
import signal
import subprocess
import sys
import time
from pathlib import Path

GRACE_PERIOD_S = 3.0


class Watchdog:
    """The supervisor's end of the pipe to the watchdog."""

    def __init__(self) -> None:
        self.process = subprocess.Popen(
            [sys.executable, "-I", str(Path(__file__).resolve())], stdin=subprocess.PIPE, start_new_session=True
        )
        assert self.process.stdin
        os.register_at_fork(after_in_child=self.process.stdin.close)

    def watch(self, pid: int, stop_signal: signal.Signals) -> None:
        self._write(f"+{pid} {stop_signal.value}")

    def forget(self, pid: int) -> None:
        self._write(f"-{pid}")

    def _write(self, line: str) -> None:
        assert self.process.stdin
        try:
            self.process.stdin.write(f"{line}\n".encode())
            self.process.stdin.flush()
        except BrokenPipeError:
            # The watchdog was ended. The kernel still signals the child processes.
            return

    def dismiss(self) -> None:
        assert self.process.stdin
        self.process.stdin.close()
        self.process.wait()


def main() -> None:
    for signal_number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(signal_number, signal.SIG_IGN)
    watched: dict[int, int] = {}
    for line in sys.stdin:
        if line.startswith("+"):
            pid, stop_signal = line[1:].split()
            watched[int(pid)] = int(stop_signal)
        else:
            watched.pop(int(line[1:]), None)
    end(watched)


def end(watched: dict[int, int]) -> None:
    for pid, stop_signal in watched.items():
        send(pid, stop_signal)
    deadline = time.monotonic() + GRACE_PERIOD_S
    while any(map(is_group_alive, watched)) and time.monotonic() < deadline:
        time.sleep(0.1)
    for pid in watched:
        send(-pid, signal.SIGKILL)


def is_group_alive(leader: int) -> bool:
    return send(-leader, 0)


def send(pid: int, number: int) -> bool:
    """Signal a process, or a process group if `pid` is negative. Returns whether it exists."""
    try:
        os.kill(pid, number)
    except ProcessLookupError:
        return False
    return True


if __name__ == "__main__":
    main()
