"""Installs PostgreSQL, Valkey and the demo's Prometheus from conda-forge, when they are first needed."""

import fcntl
import os
import shutil
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path

from server.launching.processes import StartError, run_module
from server.launching.unprivileged import find_accessible_folder
from server.places import get_servers_folder
from server.progress import step

CHANNEL = "conda-forge"
PACKAGES = ("postgresql ==18.6", "valkey-server ==9.1.0")
"""Existing state folders only open with PostgreSQL 18."""
UNLOCKED_PACKAGES = ("postgresql >=18,<19", "valkey-server >=9,<10")
"""What releases up to 0.5.0 installed. It stays, because it may have written data that an older version can't read."""
PROMETHEUS = ("prometheus >=2.34",)
STAMP = "installed"
ALTERNATIVES = """\
To use your own servers, set DATABASE_URL and REDIS_URL. To use an installed PostgreSQL 17 or later, set PG_BIN to the
folder of its programs."""


@cache
def ensure_programs() -> Path:
    """Return the folder of the programs, after installing them if necessary."""
    folder = find_accessible_folder(get_servers_folder())
    with lock_folder(folder):
        if not is_installed(folder) and not is_installed(folder, UNLOCKED_PACKAGES):
            with step("Installing PostgreSQL and Valkey", out=sys.stderr):
                install(folder)
    return folder / "bin"


def is_installed(folder: Path, packages: tuple[str, ...] | None = None) -> bool:
    stamp = folder / STAMP
    return stamp.exists() and stamp.read_text(encoding="utf-8") == "\n".join(packages or PACKAGES)


@contextmanager
def lock_folder(folder: Path) -> Iterator[None]:
    """Make other processes wait that want to install to this folder."""
    folder.mkdir(parents=True, exist_ok=True, mode=0o755)
    descriptor = os.open(folder, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)


def install(folder: Path) -> None:
    try:
        _replace_programs(folder, PACKAGES)
    except (StartError, OSError) as error:
        raise StartError(
            f"PostgreSQL and Valkey could not be installed from {CHANNEL}: {error}\n{ALTERNATIVES}"
        ) from None


def ensure_prometheus(folder: Path) -> None:
    ensure_packages(folder, PROMETHEUS)


def ensure_packages(folder: Path, packages: tuple[str, ...]) -> None:
    with lock_folder(folder):
        try:
            if not is_installed(folder, packages):
                _replace_programs(folder, packages)
        except (StartError, OSError) as error:
            sys.exit(f"It could not be installed from {CHANNEL}: {error}")


def _replace_programs(folder: Path, packages: tuple[str, ...]) -> None:
    for leftover in folder.iterdir():
        shutil.rmtree(leftover) if leftover.is_dir() else leftover.unlink()
    run_module("server.launching.conda_install", CHANNEL, str(folder.absolute()), *packages)
    (folder / STAMP).write_text("\n".join(packages), encoding="utf-8")


if __name__ == "__main__":
    ensure_prometheus(Path(sys.argv[1]))
