"""Gives each test one large block for Python's frames.

Python 3.11 maps and unmaps a block of 16 kB whenever a call crosses the end of the last one. Tests run deep enough to
do that thousands of times a second.
"""

from functools import partial

import pytest

SLOTS = 2**16
"""A frame of this size gets a block of twice the size, whose second half is left for the frames above it."""


def call_in_large_frame(function):
    return function()


call_in_large_frame.__code__ = call_in_large_frame.__code__.replace(co_stacksize=SLOTS)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    item.runtest = partial(call_in_large_frame, item.runtest)
