"""PostgreSQL and Valkey are installed from conda-forge. A failure says why, and how to do without."""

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


def test_changed_package_list_needs_a_new_installation(monkeypatch):
    folder = programs.ensure_programs().parent
    assert programs.is_installed(folder)
    monkeypatch.setattr(programs, "PACKAGES", ("postgresql >=19,<20",))
    assert not programs.is_installed(folder)
