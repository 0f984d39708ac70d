"""With PASSED_TESTS=file, a run leaves out the tests that the file lists, and adds those that pass.

A long run can then be repeated without the tests that have already passed.
"""

import os
from pathlib import Path

import pytest


def find_list(config: pytest.Config) -> Path | None:
    """Return the file. Tests that are asked for by their path always run."""
    name = os.environ.get("PASSED_TESTS")
    return Path(name) if name and not config.option.file_or_dir else None


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    path = find_list(config)
    if path and path.exists():
        passed = set(path.read_text("utf-8").splitlines())
        config.hook.pytest_deselected(items=[item for item in items if item.nodeid in passed])
        items[:] = [item for item in items if item.nodeid not in passed]


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    path = find_list(config)
    if path and not hasattr(config, "workerinput"):
        with path.open("a", encoding="utf-8") as file:
            file.writelines(f"{report.nodeid}\n" for report in terminalreporter.stats.get("passed", []))
