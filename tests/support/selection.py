"""Selects the tests of one lane. `--all` runs every lane, and so does a path without `--lane`."""

import pytest

from tests import programs
from tests.support import lanes

ALL = "all"


def pytest_addoption(parser):
    parser.addoption("--lane", choices=[*lanes.LANES, ALL], help="run the tests of this lane")
    parser.addoption("--all", action="store_const", dest="lane", const=ALL, help="run the tests of every lane")
    parser.addoption("--quick", action="store_const", dest="lane", const=lanes.QUICK, help="the same as --lane=quick")


def get_selected_lane(config):
    if config.option.lane:
        return config.option.lane
    if config.option.file_or_dir:
        return ALL
    return lanes.QUICK


def pytest_make_parametrize_id(val, argname):
    """Keep bytes out of IDs. They can differ between workers, as gzip's timestamp does, and then no test runs."""
    return argname if isinstance(val, bytes) else None


def pytest_ignore_collect(collection_path, config):
    """Don't import the test files of other lanes, which would cost each worker up to 15 seconds."""
    if not collection_path.match("test_*.py") or not collection_path.is_relative_to(config.rootpath):
        return None
    if lanes.may_have_tests(config.rootpath, collection_path, get_selected_lane(config)):
        return None
    return True


@pytest.hookimpl(trylast=True)  # after Hypothesis has added its marks
def pytest_collection_modifyitems(config, items):
    lane = get_selected_lane(config)
    if lane != ALL:
        items[:] = lanes.select_tests(items, lane)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    programs.allow_programs(lanes.find_lane(item) != lanes.QUICK)


def pytest_terminal_summary(terminalreporter, config):
    if get_selected_lane(config) == lanes.QUICK:
        terminalreporter.line("These were the quick tests. .ci/run and .ci/long run the others, as does ARGS=--all.")
