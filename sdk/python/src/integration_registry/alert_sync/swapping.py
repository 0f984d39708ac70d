"""Replaces a file that people edit too. Editors take no locks, so what was replaced is checked afterwards."""

import ctypes
import os
import shutil
import sys
from contextlib import suppress
from pathlib import Path

_AT_FDCWD, _RENAME_EXCHANGE = -100, 2


def read_content(file: Path) -> bytes | None:
    try:
        return file.read_bytes()
    except FileNotFoundError:
        return None


def write_like(model: Path, file: Path, content: bytes) -> None:
    """The server runs as a user of its own, and its file may hold secrets, so owner and mode are kept."""
    file.touch(mode=0o600)
    file.write_bytes(content)
    if not model.exists():
        file.chmod(0o644)
        return
    with suppress(PermissionError, AttributeError):  # Windows has no `chown`.
        os.chown(file, model.stat().st_uid, model.stat().st_gid)
    shutil.copymode(model, file)


def swap_if_unchanged(file: Path, spare: Path, expected: bytes | None) -> bool:
    """Let two files change places if the first holds what is expected. Return whether they did."""
    if read_content(file) != expected:
        return False
    if not _exchange(file, spare):
        spare.replace(file)
        write_like(file, spare, expected or b"")
    elif spare.read_bytes() != expected:
        _exchange(file, spare)
        return False
    return True


def _exchange(file: Path, spare: Path) -> bool:
    """Return False where that can't be done in one step: outside Linux, on NFS, or if a file is missing."""
    rename = getattr(ctypes.CDLL(None), "renameat2", None) if sys.platform == "linux" else None
    return rename is not None and rename(_AT_FDCWD, bytes(file), _AT_FDCWD, bytes(spare), _RENAME_EXCHANGE) == 0
