"""`--late-threads` makes a race fail that an idle machine hides."""

from tests.support.inner_run import run_inner_pytest

TESTS = """
import threading

def start_writer():
    lines = []
    writer = threading.Thread(target=lines.append, args=["written"])
    writer.start()
    return writer, lines

def test_race():
    for _ in range(100):
        writer, lines = start_writer()
        writer.join(0.02)
        assert lines

def test_waiting():
    for _ in range(3):
        writer, lines = start_writer()
        writer.join()
        assert lines
"""


def test_a_race_fails_and_a_test_that_waits_passes(tmp_path):
    (tmp_path / "test_threads.py").write_text(TESTS)
    run = run_inner_pytest(tmp_path, "-rA", "-p", "tests.support.late_threads", "--late-threads")
    assert "FAILED test_threads.py::test_race - assert []" in run.stdout
    assert "PASSED test_threads.py::test_waiting" in run.stdout
