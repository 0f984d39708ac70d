"""Measures the processor time of the tests marked `large_input`, whose input is made to slow a parser down."""

import json
import sys
import time
from collections.abc import Iterator

import pytest

MAX_RATIO = 200
"""About five seconds on a slow machine. Time that grows faster than the input is far above it."""
REFERENCE = json.dumps([{"name": f"field{number}", "type": "string"} for number in range(50_000)])


class Timer:
    """A pytest plugin that records each test's time as a ratio to parsing 2 MB of JSON right before it."""

    def __init__(self) -> None:
        self.ratios: dict[str, float] = {}

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_call(self, item: pytest.Item) -> Iterator[None]:
        started = time.process_time()
        json.loads(REFERENCE)
        test_started = time.process_time()
        yield
        self.ratios[item.nodeid] = (time.process_time() - test_started) / (test_started - started)


def main() -> int:
    timer = Timer()
    status = pytest.main(["-q", "-n0", "-m", "large_input"], plugins=[timer])
    print(f"\nThe slowest of {len(timer.ratios)}, as a ratio to parsing 2 MB of JSON (at most {MAX_RATIO}):")
    for name, ratio in sorted(timer.ratios.items(), key=lambda entry: -entry[1])[:20]:
        print(f"{ratio:7.0f}  {name[:150]}")
    return int(status != 0 or max(timer.ratios.values()) > MAX_RATIO)


if __name__ == "__main__":
    sys.exit(main())
