"""The report of a failed test shows what its processes have logged, and why a helper's assertion failed."""

import pytest

from tests.image.manual import read_commands
from tests.support.failure_logs import MAX_LINES, list_logs, read_excerpt


def test_an_early_error_is_shown_with_the_end_of_a_long_log(tmp_path):
    (tmp_path / "empty.log").touch()
    lines = ["started", '{"level": "error", "trace": "KeyError"}', *(f"request {number}" for number in range(1_000))]
    (tmp_path / "site.log").write_text("\n".join(lines))
    [log] = list_logs(tmp_path)
    assert read_excerpt(log).splitlines() == [lines[1], *lines[-MAX_LINES:]]


def test_a_failed_assertion_of_a_helper_shows_its_value(tmp_path):
    page = tmp_path / "page.md"
    page.write_text("# No commands\nOnly text.\n")
    with pytest.raises(AssertionError, match=r"assert \[\]"):
        read_commands(page, "No commands")
