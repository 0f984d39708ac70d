"""Logs each record as a JSON object on one line."""

import contextlib
import json
import logging
import os
import shutil
import sys
from datetime import UTC, datetime
from pathlib import Path

from server.config.environment import env

STANDARD_FIELDS = frozenset(vars(logging.makeLogRecord({}))) | {"message", "asctime", "taskName"}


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
        return json.dumps(line, default=str, ensure_ascii=False)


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
