"""Installs a lock file into .venv: with uv, which takes seconds, or with pip if uv fails.

Uses only the standard library, because nothing is installed when it starts.
"""

import ast
import os
import re
import subprocess
import sys
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

from server.places import PROJECT, VENV

PYTHON = VENV / ("Scripts/python.exe" if os.name == "nt" else "bin/python")
UV_LOCK = PROJECT / "requirements" / "uv.txt"
UV_SETTINGS = {
    "index-url": "UV_DEFAULT_INDEX",
    "extra-index-url": "UV_INDEX",
    "find-links": "UV_FIND_LINKS",
    "cert": "SSL_CERT_FILE",
}
"""The settings of pip that uv has under other names. It doesn't read pip's configuration."""
PIP_SOURCES = ("global", "install", ":env:")
"""The parts of pip's configuration. Later ones take precedence."""


class CannotInstall(Exception):
    """The message says what is missing and how to get it."""


def install_packages(lock: Path, report: Callable[[str], None]) -> None:
    """Install the packages of a lock file, and call `report` with the progress."""
    pip = find_pip()
    install = [*pip, "install", "--require-hashes", "--disable-pip-version-check", "--progress-bar=off", "-r"]
    try:
        run([*install, str(UV_LOCK)])
        uv = [str(PYTHON), "-m", "uv", "pip", "install", "--python", str(PYTHON), "--require-hashes", "--system-certs"]
        for line in follow([*uv, "-r", str(lock)], build_uv_environment(pip)):
            report(line.strip())
    except CannotInstall:
        for number, _ in enumerate(line for line in follow([*install, str(lock)]) if line.startswith("Collecting ")):
            report(f"{number + 1} fetched")


def find_pip() -> list[str]:
    """Return a pip command that installs into .venv: its own pip, or another Python's with the option --python."""
    candidates = [[str(PYTHON), "-m", "pip"]]
    for python in (sys.executable, getattr(sys, "_base_executable", sys.executable)):
        candidates.append([python, "-m", "pip", "--python", str(PYTHON)])
    for candidate in candidates:
        if subprocess.run([*candidate, "--version"], capture_output=True, check=False).returncode == 0:
            return candidate
    if subprocess.run([str(PYTHON), "-m", "ensurepip"], capture_output=True, check=False).returncode == 0:
        return candidates[0]
    raise CannotInstall(
        f"No pip of version 22.3 or newer was found for {sys.executable}.\n"
        "Install it (Debian: apt install python3-pip; elsewhere: python3 -m ensurepip --upgrade) and start again."
    )


def build_uv_environment(pip: list[str]) -> Mapping[str, str]:
    """Return the environment for uv, with the package index and the certificates of pip's configuration."""
    pip_config = subprocess.run([*pip, "config", "list"], capture_output=True, text=True, check=False).stdout
    # With hashes, it is safe to take a package from whichever index has its version.
    return {"UV_INDEX_STRATEGY": "unsafe-best-match"} | read_pip_settings(pip_config) | os.environ


def read_pip_settings(pip_config: str) -> dict[str, str]:
    """Convert the output of `pip config list` to uv's environment variables."""
    settings = {}
    for source in PIP_SOURCES:
        for name, value in re.findall(rf"^{source}\.([a-z-]+)=(.+)$", pip_config, re.MULTILINE):
            if name in UV_SETTINGS:
                separator = "," if name == "find-links" else " "
                settings[UV_SETTINGS[name]] = separator.join(ast.literal_eval(value).split())
    return settings


def run(command: list[str]) -> None:
    process = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if process.returncode:
        raise CannotInstall(f"{' '.join(command)} failed:\n{process.stdout}")


def follow(command: list[str], environment: Mapping[str, str] | None = None) -> Iterator[str]:
    """Yield each line that a command prints while it runs."""
    output: list[str] = []
    with subprocess.Popen(
        command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=environment
    ) as process:
        for line in process.stdout or ():
            output.append(line)
            yield line
    if process.returncode:
        raise CannotInstall("The packages could not be installed:\n" + "".join(output[-20:]))
