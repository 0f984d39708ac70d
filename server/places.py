"""The locations of files and sockets. Uses only the standard library, because it is read before the installation."""

import hashlib
import os
import tempfile
from pathlib import Path

from server.config.environment import env

PROJECT = Path(__file__).resolve().parent.parent
VENV = PROJECT / ".venv"
PYTHON_SDK = PROJECT / "sdk" / "python" / "src"
IS_INSTALLED = not (PROJECT / "manage.py").exists()
"""Whether this is an installed package, which must not write to its own folder."""

DEMO_ACCESS_FILE = "demo-services.json"
"""The file in the state folder with the tokens of the demo's services. It only exists in a demo."""
DEMO_HISTORY_MARKER = "demo-needs-history"
"""Exists in the state folder until the demo's past traffic is loaded."""

# The path of a socket can have 107 bytes. The longest name that PostgreSQL adds is "/.s.PGSQL.5432".
MAX_SOCKET_FOLDER_LENGTH = 107 - len("/.s.PGSQL.5432")


def get_state_folder() -> Path:
    """Return the folder for data, logs and other files of running processes."""
    if configured := env("STATE_DIR", ""):
        return Path(configured).resolve()
    if IS_INSTALLED:
        return Path(os.environ.get("XDG_STATE_HOME") or Path.home() / ".local/state", "integration-registry").resolve()
    return (PROJECT / "var").resolve()


def get_servers_folder() -> Path:
    """Return the folder that PostgreSQL and Valkey are installed to."""
    return (get_state_folder() if IS_INSTALLED else VENV) / "servers"


def get_socket_folder(state: Path) -> Path:
    """Return the folder for sockets: next to the data, or in the temporary folder if that path would be too long."""
    preferred = state / "run"
    if len(bytes(preferred)) <= MAX_SOCKET_FOLDER_LENGTH:
        return preferred
    return Path(tempfile.gettempdir()) / f"registry-{hashlib.sha256(bytes(state)).hexdigest()[:16]}"


def get_web_socket(state: Path) -> Path:
    """Return the path on which the sockets of the web processes are based."""
    return get_socket_folder(state) / "web.sock"
