"""A skipped test is named at the end of a run, and can fail it."""

import pytest

from tests.support.inner_run import run_inner_pytest


@pytest.mark.parametrize(
    ("reason", "no_skips", "status", "is_listed"),
    [
        ("nginx: apt install nginx-light", "", 0, True),
        ("nginx: apt install nginx-light", "1", 1, True),
        ("This page is open to everyone.", "1", 0, False),
    ],
)
def test_unexpected_skip_is_listed_and_fails_a_strict_run(tmp_path, reason, no_skips, status, is_listed):
    (tmp_path / "test_one.py").write_text(f"import pytest\ndef test_one(): pytest.skip({reason!r})")
    run = run_inner_pytest(tmp_path, "-q", "-p", "tests.support.skips", "-p", "no:cacheprovider", NO_SKIPS=no_skips)
    assert (run.returncode, f"1  {reason}" in run.stdout) == (status, is_listed)
