"""Shows the progress of preparations, with one line per step and its duration. Uses only the standard library."""

import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import TextIO

WIDTH = 44


@contextmanager
def step(label: str, *, out: TextIO | None = None) -> Iterator[Callable[[str], None]]:
    """Print `label`, and at the end the duration. Yields a function that shows intermediate progress on a terminal."""
    out = out or sys.stdout
    start = time.monotonic()
    out.write(f"  {label:.<{WIDTH}} ")
    out.flush()

    def report(progress: str) -> None:
        if out.isatty():
            out.write(f"\r\033[K  {label:.<{WIDTH}} {progress}")
            out.flush()

    try:
        yield report
    except BaseException:
        report("")
        out.write("failed\n")
        raise
    report("")
    out.write(f"{time.monotonic() - start:5.1f} s\n")
    out.flush()
