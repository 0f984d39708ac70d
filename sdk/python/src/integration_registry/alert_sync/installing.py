"""Replaces a server's file so that the server is never left with one that it refuses, and no edit is lost."""

import hashlib
import shlex
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

lazy import httpx

from .swapping import read_content, swap_if_unchanged, write_like

TIMEOUT_S = 120


class SyncError(Exception):
    """The message says what failed."""


class EditedMeanwhile(SyncError):
    def __init__(self, file: Path) -> None:
        super().__init__(f"{file} was saved by someone else meanwhile, and stays as they left it.")


@dataclass(frozen=True, slots=True)
class Server:
    name: str
    url: str
    file: Path
    check_command: tuple[str, ...]
    reload_command: str = ""

    def check(self, file: Path) -> None:
        """Without the tool, the reload is the check: both servers keep their configuration if they refuse one."""
        if shutil.which(self.check_command[0]):
            _run([*self.check_command, str(file)])
        elif self.reload_command:
            raise SyncError(f"Install {self.check_command[0]}. A reload by a command doesn't say whether it worked.")

    def reload(self) -> None:
        if self.reload_command:
            _run(shlex.split(self.reload_command))
            return
        response = self.request("POST", "/-/reload")
        if response.status_code == httpx.codes.FORBIDDEN and "Lifecycle" in response.text:
            raise SyncError("Start Prometheus with --web.enable-lifecycle, or pass --reload-prometheus COMMAND.")
        if not response.is_success:
            raise SyncError(f"{self.name} refuses to reload ({response.status_code}): {response.text.strip()[:500]}")

    def request(self, method: str, path: str) -> httpx.Response:
        try:
            return httpx.request(method, self.url.rstrip("/") + path, timeout=TIMEOUT_S)
        except (httpx.HTTPError, httpx.InvalidURL) as error:
            raise SyncError(f"{self.name} doesn't answer ({error}). Check --{self.name.lower()}-url.") from None


@dataclass(frozen=True, slots=True)
class Update:
    server: Server
    seen: bytes | None
    """What the file held when the text was derived from it."""
    text: str

    @property
    def spare(self) -> Path:
        """Holds the new text until the swap, and then the old one. By its name, it never restores a later edit."""
        file = self.server.file
        return file.with_name(f"{file.name}.{hashlib.sha256(self.text.encode()).hexdigest()[:12]}")

    @property
    def is_new(self) -> bool:
        return self.seen != self.text.encode()

    def require_in_place(self) -> None:
        if read_content(self.server.file) != self.text.encode():
            raise EditedMeanwhile(self.server.file)


def install(updates: list[Update]) -> list[Server]:
    """Check, write and reload the files that differ, all or none. Return their servers."""
    # A spare only remains if a run was killed before it had reloaded.
    pending = [update for update in updates if update.is_new or update.spare.exists()]
    try:
        for update in pending:
            if update.is_new:
                write_like(update.server.file, update.spare, update.text.encode())
                update.server.check(update.spare)
        _activate(pending)
    except SyncError, OSError:
        _delete_spares(pending)
        raise
    _delete_spares(pending)
    return [update.server for update in pending]


def _delete_spares(updates: list[Update]) -> None:
    for update in updates:
        update.spare.unlink(missing_ok=True)


def _activate(updates: list[Update]) -> None:
    replaced = []
    try:
        for update in updates:
            if update.is_new and not swap_if_unchanged(update.server.file, update.spare, update.seen):
                raise EditedMeanwhile(update.server.file)
            replaced.append(update)
            update.server.reload()
            # A program that had opened the file before the swap writes to what is now the spare.
            if update.is_new and update.spare.read_bytes() != (update.seen or b""):
                raise EditedMeanwhile(update.server.file)
    except (SyncError, OSError) as error:
        problems = [problem for update in replaced if (problem := _restore(update)) not in ("", str(error))]
        if isinstance(error, EditedMeanwhile):
            raise
        raise SyncError("\n".join([str(error), "The last good files are restored.", *problems])) from None


def _restore(update: Update) -> str:
    """Return why the file wasn't restored or loaded, or ""."""
    if not swap_if_unchanged(update.server.file, update.spare, update.text.encode()):
        return str(EditedMeanwhile(update.server.file))
    try:
        update.server.reload()
    except SyncError as error:
        return str(error)
    return ""


def _run(command: list[str]) -> None:
    try:
        process = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S, check=False)
    except (OSError, subprocess.TimeoutExpired) as error:
        raise SyncError(f"{shlex.join(command)} failed: {error}") from None
    if process.returncode:
        raise SyncError(f"{shlex.join(command)} failed:\n{(process.stdout + process.stderr).strip()}")
