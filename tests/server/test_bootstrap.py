"""The choice of the Python interpreter for the virtual environment, and how its packages are installed."""

import os
import shutil
import subprocess
import sys
import sysconfig

import pytest

from server import bootstrap, packages
from server.places import PROJECT

SYSTEM_PYTHON = f"python3.{sys.version_info.minor}"


@pytest.fixture
def system(monkeypatch, tmp_path):
    """The folder in which the system's Python is searched for."""
    monkeypatch.setattr(bootstrap, "SYSTEM_BIN", tmp_path)
    return tmp_path


@pytest.mark.parametrize(
    ("compiled_with", "is_there", "is_taken"),
    [("--enable-shared", True, True), ("--enable-shared", False, False), ("'--enable-optimizations'", True, False)],
    ids=["without optimisation", "the only one", "optimised"],
)
def test_system_python_is_preferred_over_an_unoptimized_build(system, monkeypatch, compiled_with, is_there, is_taken):
    monkeypatch.setattr(sysconfig, "get_config_var", lambda name: compiled_with)
    if is_there:
        (system / SYSTEM_PYTHON).touch()
    assert bootstrap.find_fastest_python() == (str(system / SYSTEM_PYTHON) if is_taken else sys.executable)


def test_an_environment_whose_python_was_removed_is_created_again(tmp_path):
    bootstrap.create_environment(tmp_path)
    python = tmp_path / "bin" / "python"
    python.unlink()
    python.symlink_to(tmp_path / "removed")
    bootstrap.create_environment(tmp_path)
    assert subprocess.run([python, "-c", "import sys"], check=False).returncode == 0


@pytest.mark.long("servers")
@pytest.mark.parametrize(("is_forbidden", "folder"), [("1", ".venv"), ("", "server")], ids=["forbidden", "allowed"])
def test_bytecode_is_kept_inside_the_environment_if_writing_it_is_forbidden(tmp_path, is_forbidden, folder):
    shutil.copytree(PROJECT / "server", tmp_path / "server", ignore=shutil.ignore_patterns("__pycache__"))
    shutil.copy(PROJECT / "manage.py", tmp_path)
    (tmp_path / "server" / "supervise.py").write_text("import server.clock")
    (tmp_path / "server" / "clock.py").write_text("")
    (tmp_path / "requirements").mkdir()
    (tmp_path / "requirements" / "embedded.txt").touch()
    bootstrap.create_environment(tmp_path / ".venv")
    environment = {"PATH": os.environ["PATH"], "PYTHONDONTWRITEBYTECODE": is_forbidden}
    mark_installed = "from server.bootstrap import *; get_stamp_path('embedded').write_text(hash_lock('embedded'))"
    for arguments in (["-c", mark_installed], ["manage.py", "up"]):
        subprocess.run([sys.executable, *arguments], cwd=tmp_path, env=environment, check=True)

    compiled = [path.relative_to(tmp_path) for path in tmp_path.rglob("*.pyc")]
    assert {path.parts[0] for path in compiled} == {folder}
    assert any(path.name.startswith("clock.") for path in compiled)


def test_uv_uses_the_index_and_certificates_of_pips_configuration():
    pip_config = (
        "global.cert='/etc/ssl/company.pem'\nglobal.index-url='https://old.example/simple'\nglobal.timeout='60'\n"
        "install.find-links='/opt/wheels\\n/opt/more'\n:env:.index-url='https://user:pass@pypi.example/simple'\n"
    )
    assert packages.read_pip_settings(pip_config) == {
        "UV_DEFAULT_INDEX": "https://user:pass@pypi.example/simple",
        "UV_FIND_LINKS": "/opt/wheels,/opt/more",
        "SSL_CERT_FILE": "/etc/ssl/company.pem",
    }


@pytest.mark.long("servers")
def test_pip_installs_the_packages_if_uv_fails(monkeypatch, tmp_path):
    """As on a platform without uv, or with an index that has no uv."""
    commands = []

    def follow(command, environment=None):
        commands.append(command)
        yield from ["Collecting django==5.2\n", "Downloading\n", "Collecting redis==7\n"]

    def run(command):
        raise packages.CannotInstall("No matching distribution found for uv")

    monkeypatch.setattr(packages, "run", run)
    monkeypatch.setattr(packages, "follow", follow)
    progress: list[str] = []
    packages.install_packages(tmp_path / "base.txt", progress.append)
    assert progress == ["1 fetched", "2 fetched"]
    (command,) = commands
    assert "pip" in command
    assert command[-2:] == ["-r", str(tmp_path / "base.txt")]


def test_an_environment_of_another_python_is_not_used(tmp_path):
    bootstrap.create_environment(tmp_path)
    assert bootstrap.has_this_python(tmp_path)
    (tmp_path / "bin" / f"python3.{sys.version_info.minor}").rename(tmp_path / "bin" / "python3.11")
    assert not bootstrap.has_this_python(tmp_path)
