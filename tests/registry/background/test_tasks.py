"""What every task does when PostgreSQL fails."""

from types import SimpleNamespace

import pytest
from django.db import OperationalError, connection

from registry import tasks


def fail():
    raise OperationalError("connection failed: refused\nIs the server running?")


def test_a_task_without_a_connection_logs_one_line(monkeypatch, caplog):
    monkeypatch.setattr(tasks, "connection", SimpleNamespace(connection=None))
    tasks.define("without_connection", fail)()
    assert caplog.messages == ["without_connection can't connect to PostgreSQL: connection failed: refused"]


def test_an_error_on_an_open_connection_keeps_its_trace(db):
    connection.ensure_connection()
    with pytest.raises(OperationalError):
        tasks.define("with_connection", fail)()
