"""Replaces a server's file so that the server is never left with one that it refuses."""

import os
import shlex
import shutil
import subprocess
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import httpx

TIMEOUT_S = 120


class SyncError(Exception):
    """The message says what failed."""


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


def install(texts: dict[Server, str]) -> list[Server]:
    """Check, write and reload the files that differ, all or none. Return their servers."""
    changed = [server for server, text in texts.items() if _needs_reload(server, text)]
    try:
        for server in changed:
            _write_like(server.file, _name_copy(server, "new"), texts[server].encode())
            server.check(_name_copy(server, "new"))
        _activate(changed)
    finally:
        for server in changed:
            _name_copy(server, "new").unlink(missing_ok=True)
    return changed


def _needs_reload(server: Server, text: str) -> bool:
    """A last good copy only remains if a run was killed before it had reloaded."""
    if not server.file.exists() or _name_copy(server, "last-good").exists():
        return True
    return server.file.read_text(encoding="utf-8") != text


def _activate(servers: list[Server]) -> None:
    replaced = []
    try:
        for server in servers:
            last_good = _name_copy(server, "last-good")
            if not last_good.exists():
                _write_like(server.file, last_good, server.file.read_bytes() if server.file.exists() else b"")
            replaced.append(server)
            _name_copy(server, "new").replace(server.file)
            server.reload()
    except (SyncError, OSError) as error:
        problems = [problem for server in replaced if (problem := _restore(server)) not in ("", str(error))]
        raise SyncError("\n".join([str(error), "The last good files are restored.", *problems])) from None
    for server in servers:
        _name_copy(server, "last-good").unlink()


def _restore(server: Server) -> str:
    """Return why the server didn't load the restored file, or ""."""
    _name_copy(server, "last-good").replace(server.file)
    try:
        server.reload()
    except SyncError as error:
        return str(error)
    return ""


def _name_copy(server: Server, ending: str) -> Path:
    return server.file.with_name(f"{server.file.name}.{ending}")


def _write_like(model: Path, file: Path, content: bytes) -> None:
    """The server runs as a user of its own, and its file may hold secrets, so owner and mode are kept."""
    file.touch(mode=0o600)
    file.write_bytes(content)
    if not model.exists():
        file.chmod(0o644)
        return
    with suppress(PermissionError, AttributeError):  # Windows has no `chown`.
        os.chown(file, model.stat().st_uid, model.stat().st_gid)
    shutil.copymode(model, file)


def _run(command: list[str]) -> None:
    try:
        process = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S, check=False)
    except (OSError, subprocess.TimeoutExpired) as error:
        raise SyncError(f"{shlex.join(command)} failed: {error}") from None
    if process.returncode:
        raise SyncError(f"{shlex.join(command)} failed:\n{(process.stdout + process.stderr).strip()}")
