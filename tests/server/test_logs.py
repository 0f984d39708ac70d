"""What the journal and a long outage of Valkey make of the log."""

import json
import logging
import os
import subprocess
import sys

import pytest

from server import logs

PROGRAM = "import logging, server.logs; server.logs.configure_logging(); logging.error('a'); logging.info('b')"


@pytest.mark.parametrize(("is_journal", "prefixes"), [(True, ["<3>", "<6>"]), (False, ["", ""])])
def test_only_the_journal_gets_priorities(tmp_path, is_journal, prefixes):
    log = tmp_path / "log"
    with log.open("w") as output:
        journal = (log if is_journal else tmp_path).stat()
        environment = os.environ | {"JOURNAL_STREAM": f"{journal.st_dev}:{journal.st_ino}", "LOG_LEVEL": "INFO"}
        subprocess.run([sys.executable, "-c", PROGRAM], env=environment, stderr=output, check=True)
    lines = zip(log.read_text().splitlines(), prefixes, strict=True)
    assert [json.loads(line[len(prefix) :])["message"] for line, prefix in lines if line.startswith(prefix)] == [
        "a",
        "b",
    ]


@pytest.mark.parametrize("name", ["valkey", "psycopg.pool"])
def test_a_server_is_missed_once_a_minute_and_other_lines_stay(monkeypatch, name):
    limit, passed = logs.OutageLimit(), []
    for second in range(0, 130, 5):
        monkeypatch.setattr(logs, "monotonic", lambda second=second: second)
        assert limit.filter(logging.makeLogRecord({"name": "celery.worker.consumer.consumer"}))
        if limit.filter(logging.makeLogRecord({"name": name, "levelno": logging.WARNING})):
            passed.append(second)
    assert passed == [0, 60, 120]
