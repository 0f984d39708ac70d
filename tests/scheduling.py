"""Distributes the tests over the workers by file. Browser tests stay together, to share a browser and the demo."""

import zlib

import pytest
from xdist.scheduler import LoadFileScheduling

BROWSER_TESTS = "tests/e2e/"
WORKERS_PER_BROWSER = 3
"""Browser tests are less than a third of the work."""


class Scheduling(LoadFileScheduling):
    def _split_scope(self, nodeid: str) -> str:
        file = super()._split_scope(nodeid)
        if not file.startswith(BROWSER_TESTS):
            return file
        browsers = max(1, self.numnodes // WORKERS_PER_BROWSER)
        return f"{BROWSER_TESTS}{zlib.crc32(file.encode()) % browsers}"


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_make_scheduler(config, log):
    return Scheduling(config, log) if config.getoption("dist") == "loadfile" else None
