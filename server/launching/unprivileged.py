"""Runs PostgreSQL, which refuses to run as root, as another user, and finds folders that this user can open."""

import hashlib
import os
import shutil
import subprocess
from functools import cache
from pathlib import Path

from server.launching.processes import StartError

NOBODY = 65534
# A folder that every user can write to, and that survives a restart. Owner and mode protect what is in it.
SHARED = Path("/var/tmp")  # noqa: S108


def wrap_unprivileged(command: list[str]) -> tuple[list[str], int | None]:
    """Return a command that does not run as root, which PostgreSQL refuses, and the user id to run it with.

    Root uses a user namespace if possible, and the user `nobody` otherwise.
    """
    if os.geteuid() != 0:
        return command, None
    if has_user_namespaces():
        as_nobody = ["--user", f"--map-user={NOBODY}", f"--map-group={NOBODY}"]
        return ["unshare", *as_nobody, "--", *command], None
    return command, NOBODY


@cache
def has_user_namespaces() -> bool:
    if not shutil.which("unshare"):
        return False
    probe = ["unshare", "--user", f"--map-user={NOBODY}", f"--map-group={NOBODY}", "--", "true"]
    return subprocess.run(probe, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False).returncode == 0


def get_postgres_home(state: Path) -> Path:
    """Return the folder for the cluster: `state`, unless PostgreSQL's user could not open it."""
    home = find_accessible_folder(state)
    if drops_to_nobody() and home == state:
        state.chmod(0o711)
    return home


def find_accessible_folder(preferred: Path) -> Path:
    """Return `preferred`, or a folder in /var/tmp if the user `nobody` could not open `preferred`."""
    if not drops_to_nobody() or is_reachable_by_others(preferred.parent):
        return preferred
    return create_trusted_folder(SHARED / f"registry-{hashlib.sha256(bytes(preferred)).hexdigest()[:16]}")


def create_trusted_folder(folder: Path) -> Path:
    """Create a folder in a place where every user can. Refuse it if another user created it first."""
    folder.mkdir(mode=0o755, exist_ok=True)
    if folder.is_symlink() or folder.stat().st_uid != os.geteuid():
        raise StartError(f"{folder} belongs to another user. Remove it, or set DATABASE_URL.")
    return folder


def drops_to_nobody() -> bool:
    return os.geteuid() == 0 and not has_user_namespaces()


def create_private_folder(folder: Path) -> None:
    """Create a folder that only the server's user can open."""
    folder.mkdir(parents=True, exist_ok=True, mode=0o700)
    if drops_to_nobody() and folder.stat().st_uid != NOBODY:
        os.chown(folder, NOBODY, NOBODY)


def is_reachable_by_others(path: Path) -> bool:
    return all(folder.stat().st_mode & 0o005 == 0o005 for folder in (path, *path.parents))
