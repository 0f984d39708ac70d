"""On another operating system, the first command says what to do. The systems are simulated."""

import platform
import subprocess
import sys

import pytest

from server.places import PROJECT
from server.platforms import warn_of_missing_builds

AS_WINDOWS = """
import platform, runpy, sys
platform.system = lambda: "Windows"
sys.modules.update(dict.fromkeys(["fcntl", "grp", "pwd", "resource", "termios"]))
runpy.run_module(sys.argv.pop(1), run_name="__main__")
"""


@pytest.mark.parametrize("command", ["manage install", "server --version"])
def test_windows_is_sent_to_wsl(command):
    process = subprocess.run([sys.executable, "-c", AS_WINDOWS, *command.split()], cwd=PROJECT, capture_output=True)
    assert process.returncode == 1
    assert b"wsl --install" in process.stderr and b"Traceback" not in process.stderr


@pytest.mark.parametrize(
    ("system", "machine", "libc", "is_warned"),
    [
        ("Linux", "aarch64", "glibc", False),
        ("Linux", "x86_64", "musl", True),
        ("Darwin", "arm64", "", False),
        ("Darwin", "x86_64", "", True),
        ("FreeBSD", "amd64", "", True),
    ],
)
def test_a_system_without_builds_is_sent_to_compose(system, machine, libc, is_warned, monkeypatch, capsys):
    monkeypatch.setattr(platform, "system", lambda: system)
    monkeypatch.setattr(platform, "machine", lambda: machine)
    monkeypatch.setattr(platform, "libc_ver", lambda: (libc, ""))
    warn_of_missing_builds()
    assert ("compose.try.yml" in capsys.readouterr().err) == is_warned
