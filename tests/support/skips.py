"""Ends a run by listing the skipped tests. With NO_SKIPS=1, a skip that isn't listed here fails the run."""

import os
from collections import Counter

import pytest

EXPECTED_REASONS = {
    "This page is open to everyone.",
    "RabbitMQ 3 keeps no tables in the headers of a stream.",
    "This machine assigns lower ports than Linux does by default.",
}
"""Cases that don't apply. Every other reason names what is missing, and how to install it."""


def count_unexpected_skips(config: pytest.Config) -> Counter[str]:
    reporter = config.pluginmanager.get_plugin("terminalreporter")
    reports = reporter.stats.get("skipped", []) if reporter else []
    reasons = (report.longrepr[2].removeprefix("Skipped: ") for report in reports)
    return Counter(reason for reason in reasons if reason not in EXPECTED_REASONS)


def pytest_sessionfinish(session: pytest.Session) -> None:
    if os.environ.get("NO_SKIPS") and session.exitstatus == 0 and count_unexpected_skips(session.config):
        session.exitstatus = pytest.ExitCode.TESTS_FAILED


@pytest.hookimpl(trylast=True)
def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    skips = count_unexpected_skips(config).most_common()
    if skips:
        terminalreporter.section("not tested, because something is missing", yellow=True)
    for reason, count in skips:
        terminalreporter.line(f"{count:5}  {reason}")
