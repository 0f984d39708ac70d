"""Starts the project with only Python and pip: creates .venv, installs a lock file, and runs the command there.

Uses only the standard library, because nothing is installed when it starts.
"""

import hashlib
import os
import sys
import sysconfig
from pathlib import Path
from typing import NoReturn

from server.packages import PYTHON, CannotInstall, install_packages, run
from server.places import PROJECT, VENV
from server.platforms import require_usable_system, warn_of_missing_builds
from server.progress import step

SYSTEM_BIN = Path("/usr/bin")

# For each command, its lock file and the arguments for Python.
COMMANDS = {
    "up": ("embedded", ["-m", "server.supervise"]),
    "test": ("dev", ["-m", "tests.support.command"]),
    "checks": ("dev", ["-m", "server.checks"]),
    "demo-clients": ("embedded", ["-m", "server.demo.clients"]),
    "install": ("dev", ["-c", "pass"]),
}
# For each lock file, those that contain all of its packages.
SUPERSETS = {"embedded": ("embedded", "dev"), "dev": ("dev",)}


def main(arguments: list[str]) -> int:
    require_usable_system()
    command, *rest = arguments
    lock, python_arguments = COMMANDS[command]
    try:
        install(lock)
    except CannotInstall as error:
        print(f"\n{error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130
    if command != "test":  # which keeps its bytecode beside the source, where pytest expects it
        keep_bytecode()
    return exec_in_venv([*python_arguments, *rest])


def keep_bytecode() -> None:
    """If the environment forbids writing bytecode, keep it inside .venv. Compiling takes two thirds of the loading."""
    if os.environ.pop("PYTHONDONTWRITEBYTECODE", ""):
        os.environ.setdefault("PYTHONPYCACHEPREFIX", str(VENV / "bytecode"))


def exec_in_venv(arguments: list[str]) -> NoReturn:
    os.chdir(PROJECT)
    sys.stdout.flush()
    os.execv(PYTHON, [str(PYTHON), *arguments])  # noqa: S606 - the Python just installed


def install(lock: str) -> None:
    """Create the virtual environment and install the lock file, unless that is already done."""
    is_usable = has_this_python(VENV)
    if is_usable and any(is_installed(superset) for superset in SUPERSETS[lock]):
        return
    warn_of_missing_builds()
    if not is_usable:
        with step("Making a virtual environment in .venv"):
            create_environment(VENV)
    requirements = PROJECT / "requirements" / f"{lock}.txt"
    with step(f"Installing {count_packages(requirements)} packages") as report:
        install_packages(requirements, report)
    get_stamp_path(lock).write_text(hash_lock(lock), encoding="ascii")


def has_this_python(folder: Path) -> bool:
    """Whether a virtual environment works, and was made with this version of Python."""
    return (folder / "bin" / f"python3.{sys.version_info.minor}").exists()


def create_environment(folder: Path) -> None:
    """Create a virtual environment, also in place of one whose Python was removed or is another version."""
    # Debian's python3 has no ensurepip, so an existing pip installs the packages from outside.
    run([find_fastest_python(), "-m", "venv", "--clear", "--without-pip", str(folder)])


def find_fastest_python() -> str:
    """Return this Python, or the system's Python of the same version if this one was compiled without optimizations.

    That is the default of pyenv, and makes Python code take half as long again.
    """
    system = SYSTEM_BIN / f"python3.{sys.version_info.minor}"
    is_optimized = "--enable-optimizations" in (sysconfig.get_config_var("CONFIG_ARGS") or "")
    return sys.executable if is_optimized or not system.exists() else str(system)


def is_installed(lock: str) -> bool:
    return get_stamp_path(lock).exists() and get_stamp_path(lock).read_text(encoding="ascii") == hash_lock(lock)


def get_stamp_path(lock: str) -> Path:
    return VENV / f".installed-{lock}"


def hash_lock(lock: str) -> str:
    """Return the hash of the lock file, with the Python version that installed it."""
    content = (PROJECT / "requirements" / f"{lock}.txt").read_bytes()
    return hashlib.sha256(content + str((VENV / "pyvenv.cfg").stat().st_mtime_ns).encode()).hexdigest()


def count_packages(requirements: Path) -> int:
    return sum("==" in line for line in requirements.read_text(encoding="utf-8").splitlines())
