"""Logs each record as a JSON object on one line."""

import contextlib
import json
import logging
import os
import shutil
import sys
from datetime import UTC, datetime
from pathlib import Path
from time import monotonic

from server.config.environment import env

STANDARD_FIELDS = frozenset(vars(logging.makeLogRecord({}))) | {"message", "asctime", "taskName"}
JOURNAL_PRIORITIES = {"CRITICAL": "<2>", "ERROR": "<3>", "WARNING": "<4>", "INFO": "<6>", "DEBUG": "<7>"}
CELERY_RECONNECTS = {"_error_handler", "on_connection_error_before_connected", "on_connection_error_after_connected"}
"""The functions in which a worker logs each attempt to reach Valkey."""


class JsonLine(logging.Formatter):
    """Formats a record as one line of JSON, including the values from `extra`."""

    def format(self, record: logging.LogRecord) -> str:
        line = {
            "at": datetime.fromtimestamp(record.created, UTC).isoformat(timespec="milliseconds"),
            "level": record.levelname.lower(),
            "logger": record.name,
            "message": record.getMessage(),
        }
        line |= {name: value for name, value in vars(record).items() if name not in STANDARD_FIELDS}
        if record.exc_info:
            line["trace"] = self.formatException(record.exc_info)
        priority = JOURNAL_PRIORITIES.get(record.levelname, "") if _writes_to_journal() else ""
        return priority + json.dumps(line, default=str, ensure_ascii=False)


def _writes_to_journal() -> bool:
    """Whether stderr is systemd's journal. JOURNAL_STREAM alone is no proof, since a redirected child inherits it."""
    journal = os.environ.get("JOURNAL_STREAM")
    if not journal:
        return False
    stream = os.fstat(2)
    return journal == f"{stream.st_dev}:{stream.st_ino}"


class OutageLimit(logging.Filter):
    """Lets one line a minute pass about a failure of Valkey, and one about the pool's attempts to reach PostgreSQL."""

    def __init__(self) -> None:
        super().__init__()
        self.quiet_until = {"valkey": 0.0, "psycopg.pool": 0.0}

    def filter(self, record: logging.LogRecord) -> bool:
        subject = "valkey" if record.funcName in CELERY_RECONNECTS else record.name
        if subject not in self.quiet_until or record.levelno < logging.WARNING:
            return True
        if monotonic() < self.quiet_until[subject]:
            return False
        self.quiet_until[subject] = monotonic() + 60
        return True


def configure_logging() -> None:
    handler = logging.StreamHandler(sys.stderr)
    handler.setFormatter(JsonLine())
    logging.basicConfig(level=env("LOG_LEVEL", "INFO"), handlers=[handler])
    logging.getLogger("uvicorn.error").setLevel(logging.WARNING)
    # The web process logs each request that it answers.
    logging.getLogger("uvicorn.access").propagate = False
    logging.getLogger("httpcore2").setLevel(logging.WARNING)


def rotate(file: Path, max_bytes: int = 10_000_000) -> None:
    """Move a large log to NAME.1. It is copied and emptied, because its process keeps it open."""
    with contextlib.suppress(OSError):
        if file.stat().st_size > max_bytes:
            shutil.copyfile(file, f"{file}.1")
            os.truncate(file, 0)
