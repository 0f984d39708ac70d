"""Distributes the tests over the workers by file.

Browser tests stay together, to share a browser and the demo. Every third worker takes the tests that mostly wait for
other processes. Otherwise the cores would be idle while all workers wait, and overloaded while none does.
"""

import zlib

import pytest
from xdist.scheduler import LoadFileScheduling

BROWSER_TESTS = "tests/e2e/"
WAITING_TESTS = (
    "sdk/python/tests/",
    "tests/api/monitoring/test_real_alerts.py",
    "tests/faults/test_redrive_under_kills.py",
    "tests/registry/dead_letters/brokers/",
    "tests/registry/dialects/",
    "tests/registry/monitoring/",
    "tests/sdk/",
    "tests/server/",
)
WORKERS_PER_GROUP = 3
"""Browser tests take less than a third of the time, and waiting tests about a third."""


class Scheduling(LoadFileScheduling):
    def _split_scope(self, nodeid: str) -> str:
        file = super()._split_scope(nodeid)
        if not file.startswith(BROWSER_TESTS):
            return file
        browsers = max(1, self.numnodes // WORKERS_PER_GROUP)
        return f"{BROWSER_TESTS}{zlib.crc32(file.encode()) % browsers}"

    def _assign_work_unit(self, node) -> None:
        if self.numnodes >= WORKERS_PER_GROUP:
            is_for_waiting = (self.nodes.index(node) + 1) % WORKERS_PER_GROUP == 0
            own = (each for each in self.workqueue if each.startswith(WAITING_TESTS) == is_for_waiting)
            if scope := next(own, None):
                self.workqueue.move_to_end(scope, last=False)
        super()._assign_work_unit(node)


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_make_scheduler(config, log):
    return Scheduling(config, log) if config.getoption("dist") == "loadfile" else None
