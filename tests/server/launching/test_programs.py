"""PostgreSQL and Valkey are installed from conda-forge. A failure says why, and how to do without."""

import subprocess

import pytest

from server.launching import programs
from server.launching.ports import find_free_port
from server.launching.processes import StartError


def test_an_unreachable_channel_is_named_and_leaves_nothing(monkeypatch, tmp_path):
    channel = f"http://127.0.0.1:{find_free_port()}/channel"
    monkeypatch.setattr(programs, "CHANNEL", channel)
    (tmp_path / "of an interrupted installation").touch()
    with pytest.raises(StartError) as refusal:
        programs.install(tmp_path)
    assert all(phrase in str(refusal.value) for phrase in (channel, "DATABASE_URL", "REDIS_URL", "PG_BIN"))
    assert not programs.is_installed(tmp_path)
    assert not list(tmp_path.iterdir())


def test_changed_package_list_needs_a_new_installation(monkeypatch, tmp_path):
    (tmp_path / programs.STAMP).write_text("\n".join(programs.PACKAGES))
    assert programs.is_installed(tmp_path)
    monkeypatch.setattr(programs, "PACKAGES", ("postgresql >=19,<20",))
    assert not programs.is_installed(tmp_path)


def test_the_servers_of_an_older_release_are_kept(monkeypatch, tmp_path):
    monkeypatch.setattr(programs, "CHANNEL", f"http://127.0.0.1:{find_free_port()}/channel")
    monkeypatch.setattr(programs, "find_accessible_folder", lambda folder: tmp_path)
    (tmp_path / "installed").write_text("postgresql >=18,<19\nvalkey-server >=9,<10")
    (tmp_path / "bin").mkdir()
    assert programs.ensure_programs.__wrapped__().exists()


@pytest.mark.long("servers")
def test_a_new_installation_has_the_locked_versions(tmp_path):
    programs.install(tmp_path)
    for program, package in zip(("postgres", "valkey-server"), programs.PACKAGES, strict=True):
        _, version = package.split(" ==")
        assert version in subprocess.check_output([tmp_path / "bin" / program, "--version"], text=True)
