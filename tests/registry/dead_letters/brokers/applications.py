"""Helps tests to follow what real consumer programs do."""

import re
import time
from pathlib import Path

from tests import tools

TOOLS = Path(tools.__file__).parent


def wait_for(is_done) -> None:
    deadline = time.monotonic() + 90
    while not is_done():
        assert time.monotonic() < deadline
        time.sleep(0.2)


def read_work(log: Path) -> list[str]:
    return sorted(re.findall(r"^(?:billed|shipped) A-\d+$", log.read_text(), re.MULTILINE))
