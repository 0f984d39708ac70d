"""The token for the registry, given as text, as a file, or as a function. It never appears in messages."""

import hashlib
import logging
import os
import threading
from collections.abc import Callable
from pathlib import Path

from . import forks

TokenSource = str | os.PathLike[str] | Callable[[], str]
FileState = tuple[int, ...]

log = logging.getLogger("integration_registry")


class NoToken(Exception):
    """No token is available. The message never contains what was read."""


class Token(forks.ForkAware):
    """The current token. A file is read again when it changes; a function is called again when its token is refused."""

    def __init__(self, source: TokenSource) -> None:
        self._source = source
        self._lock = threading.Lock()
        self._value = ""
        self._read_as: FileState | None = None
        if isinstance(source, str):
            self._value = clean(source)
        elif isinstance(source, os.PathLike):
            self._read_as = _stat_file(Path(source))
            self._value = _read(Path(source))
        elif not callable(source):
            raise ValueError("a token is needed: text, a Path of a file that holds it, or a function that gets it")
        forks.watch(self)

    def __repr__(self) -> str:
        return "Token(…)"

    def begin_anew(self) -> None:
        self._lock = threading.Lock()

    @property
    def fingerprint(self) -> str:
        """Identifies the last token without revealing it. Empty until a function has returned one."""
        return self._value and hashlib.sha256(self._value.encode()).hexdigest()[:16]

    def value(self) -> str:
        """Return the token to send. Raises NoToken."""
        with self._lock:
            self._reload()
            if not self._value:
                self._value = self._fetch()
            return self._value

    def renew(self, refused: str) -> bool:
        """Look for a new token, and return whether there is one other than `refused`."""
        with self._lock:
            if self._value == refused:
                self._read_as = None
                self._reload()
                if callable(self._source):
                    self._value = self._fetch()
            return self._value != refused

    def read_file_state(self) -> FileState | None:
        return _stat_file(Path(self._source)) if isinstance(self._source, os.PathLike) else None

    def has_changed_since(self, state: FileState | None) -> bool:
        """Whoever waits for a new token keeps its own state, because any other request may read the file first."""
        return self.read_file_state() not in (None, state)

    def _reload(self) -> None:
        """Read the file if it has changed. If it is invalid, the old token is kept."""
        if not isinstance(self._source, os.PathLike):
            return
        path = Path(self._source)
        state = _stat_file(path)
        if state is None or state == self._read_as:
            return
        self._read_as = state
        try:
            self._value = _read(path)
        except (OSError, ValueError) as error:
            log.warning("the last token is used still: %s", error)

    def _fetch(self) -> str:
        assert callable(self._source)
        try:
            return clean(self._source())
        except ValueError as error:
            raise NoToken(str(error)) from None
        except Exception as error:
            # The original error could contain the token or the URL that it came from.
            raise NoToken(f"the function that gets the token failed: {type(error).__name__}") from None


def clean(text: str | None) -> str:
    """Return the token without surrounding whitespace. Raises ValueError, without the token in its message, if it is
    invalid.
    """
    if not isinstance(text, str):
        raise ValueError("the token is not text")
    stripped = text.strip()
    if not stripped:
        raise ValueError("the token is empty")
    if not all("!" <= character <= "~" for character in stripped):
        raise ValueError("the token holds a blank or a character that no token has; give the token alone")
    return stripped


def _read(path: Path) -> str:
    try:
        return clean(path.read_text(encoding="utf-8", errors="replace"))
    except ValueError as error:
        raise ValueError(f"{path}: {error}") from None


def _stat_file(path: Path) -> FileState | None:
    """Return values that change when the file is written or replaced, or None if it does not exist."""
    try:
        stat = path.stat()
    except OSError:
        return None
    return stat.st_mtime_ns, stat.st_ino, stat.st_size
