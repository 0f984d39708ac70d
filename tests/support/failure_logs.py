"""Adds to the report of a failed test: the logs of its own processes, and the values in a helper's assertion."""

from pathlib import Path

import pytest

MAX_LOGS = 6
MAX_LINES = 30
MAX_LINE_LENGTH = 4_000

pytest.register_assert_rewrite("tests")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item, call):
    report = yield
    folder = (getattr(item, "funcargs", None) or {}).get("tmp_path")
    if report.failed and folder:
        report.sections.extend((f"Log {log.relative_to(folder)}", read_excerpt(log)) for log in list_logs(folder))
    return report


def list_logs(folder: Path) -> list[Path]:
    return sorted(path for path in folder.rglob("*.log") if path.is_file() and path.stat().st_size)[:MAX_LOGS]


def read_excerpt(log: Path) -> str:
    """Return the first errors, which may be long before the end, and the last lines."""
    lines = log.read_text(encoding="utf-8", errors="replace").splitlines()
    errors = [line for line in lines[:-MAX_LINES] if "error" in line.lower()][:MAX_LINES]
    return "\n".join(line[:MAX_LINE_LENGTH] for line in (*errors, *lines[-MAX_LINES:]))
