"""Without `--all` or a path, only the tests run that need no program but PostgreSQL and Valkey."""

import pytest

from tests import programs
from tests.support.skips import LEFT_OUT

MARKS = {"browser": "in a browser", "brokers": "with brokers", "faults": "with killed or racing processes"}
"""The marks of the tests that are left out, with the words for them."""
FOLDERS = {
    "tests/bench/": "of benchmarks",
    "tests/formats/": "of upgrades from released databases",
    "tests/sdk/": "of the SDKs",
    "sdk/python/tests/": "of the SDKs",
    "tests/server/": "of the front, the supervisor and the deployment",
}
"""The folders that are left out, because their tests start other processes."""


def pytest_addoption(parser):
    parser.addoption("--all", action="store_true", help="also run the tests that need a browser, brokers and so on")
    parser.addoption("--quick", action="store_false", dest="all", help="leave those tests out, which is the default")


def pytest_make_parametrize_id(val, argname):
    """Keep bytes out of IDs. They can differ between workers, as gzip's timestamp does, and then no test runs."""
    return argname if isinstance(val, bytes) else None


def pytest_collection_modifyitems(config, items):
    if config.option.all or config.option.file_or_dir:
        return
    programs.refuse_programs()
    for item in items:
        if kind := find_left_out_kind(item):
            item.add_marker(pytest.mark.skip(reason=LEFT_OUT + kind), append=False)


def find_left_out_kind(item):
    kinds = [kind for mark, kind in MARKS.items() if item.get_closest_marker(mark)]
    kinds += [kind for folder, kind in FOLDERS.items() if item.nodeid.startswith(folder)]
    return kinds[0] if kinds else ""
