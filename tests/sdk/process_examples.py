"""The manual's examples of process models."""

import re
from pathlib import Path

from server.places import PROJECT

PAGE = PROJECT / "docs" / "services" / "processes.md"


def write_examples(folder: Path) -> None:
    for name, code in re.findall(r"```\w+\n(?:#|//) (\w+\.\w+)\n(.*?)```", PAGE.read_text("utf-8"), re.DOTALL):
        (folder / name).write_text(code)
