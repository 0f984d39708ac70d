"""The installed registry.

Its packages have common names such as `api` and `server`. They are installed in the folder `project`, which only the
registry's own processes search, so that they can't collide with other packages.
"""

import sys
from pathlib import Path


def main() -> int:
    sys.path.insert(0, str(Path(__file__).with_name("project")))
    from server.__main__ import main as run_command

    return run_command()
