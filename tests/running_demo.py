"""A fresh demo with all its processes, as `make run` starts it."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.server.supervised import STOPS_WITHIN_S, Registry


@contextmanager
def run_demo(folder: Path, *, copy_tables: bool) -> Iterator[str]:
    """Yield the demo's URL. `copy_tables` takes the tables of the tests instead of creating them, which is faster."""
    registry = Registry(folder, demo=True)
    try:
        if copy_tables:
            registry.create_tables()
        registry.start()
        yield f"http://127.0.0.1:{registry.port}"
    finally:
        stop(registry)


def stop(registry: Registry) -> None:
    if registry.process:
        registry.process.terminate()
        registry.process.wait(2 * STOPS_WITHIN_S)
    registry.kill_remaining()
