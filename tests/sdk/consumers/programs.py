"""The consumers that are judged. Each function builds its program if necessary, and returns the command."""

import sys
from collections.abc import Callable

from server.places import PROJECT


def build_python_command(kind):
    script = PROJECT / "sdk/contract/consumer_python.py"
    return ["env", f"PYTHONPATH={PROJECT / 'sdk/python/src'}", sys.executable, str(script), kind]


CONSUMERS: dict[str, Callable[[], list[str]]] = {
    "django": lambda: build_python_command("django"),
    "psycopg": lambda: build_python_command("psycopg"),
    "psycopg-async": lambda: build_python_command("psycopg-async"),
    "sqlalchemy": lambda: build_python_command("sqlalchemy"),
    "sqlalchemy-async": lambda: build_python_command("sqlalchemy-async"),
}
