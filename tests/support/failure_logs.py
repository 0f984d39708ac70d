"""Adds the logs of a failed test's own processes to its report."""

from pathlib import Path

import pytest

MAX_LOGS = 6
MAX_LINES = 30
MAX_LINE_LENGTH = 4_000


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item, call):
    report = yield
    folder = (getattr(item, "funcargs", None) or {}).get("tmp_path")
    if report.failed and folder:
        report.sections.extend((f"Log {log.relative_to(folder)}", excerpt(log)) for log in logs_in(folder))
    return report


def logs_in(folder: Path) -> list[Path]:
    return sorted(each for each in folder.rglob("*.log") if each.is_file() and each.stat().st_size)[:MAX_LOGS]


def excerpt(log: Path) -> str:
    """Return the first errors, which may be long before the end, and the last lines."""
    lines = log.read_text(encoding="utf-8", errors="replace").splitlines()
    errors = [each for each in lines[:-MAX_LINES] if "error" in each.lower()][:MAX_LINES]
    return "\n".join(each[:MAX_LINE_LENGTH] for each in (*errors, *lines[-MAX_LINES:]))
