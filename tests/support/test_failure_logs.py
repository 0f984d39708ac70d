"""The report of a failed test shows what its processes have logged."""

from tests.support.failure_logs import MAX_LINES, excerpt, logs_in


def test_an_early_error_is_shown_with_the_end_of_a_long_log(tmp_path):
    (tmp_path / "empty.log").touch()
    lines = ["started", '{"level": "error", "trace": "KeyError"}', *(f"request {each}" for each in range(1_000))]
    (tmp_path / "site.log").write_text("\n".join(lines))
    [log] = logs_in(tmp_path)
    assert excerpt(log).splitlines() == [lines[1], *lines[-MAX_LINES:]]
