"""The files that `init` writes. The group `image` runs an installation with them."""

import os
import re
import subprocess
import sys

import pytest

from server.config.environment import read_file
from server.installation import command
from tests.programs import find_program


@pytest.fixture
def root(tmp_path, monkeypatch):
    program = tmp_path / "venv" / "bin" / "integration-registry"
    program.parent.mkdir(parents=True)
    program.write_text('#!/bin/sh\necho "$@"\n')
    program.chmod(0o755)
    monkeypatch.setattr(sys, "prefix", str(tmp_path / "venv"))
    return tmp_path / "root"


def init(root, *options):
    return command.main(["--host=registry.test", f"--root={root}", *options])


def read_tree(root):
    return {path: path.is_file() and path.read_bytes() for path in root.rglob("*")}


def test_secrets_are_fresh_and_private(root, tmp_path, capsys):
    assert init(root) == init(tmp_path / "second") == 0
    first, second = (read_file(folder / "etc/registry/registry.env") for folder in (root, tmp_path / "second"))
    output = capsys.readouterr().out
    for name in ("SECRET_KEY", "SIGNING_KEY", "METRICS_TOKEN", "DATABASE_URL"):
        assert first[name] != second[name] and first[name] not in output
    modes = {path.name: path.stat().st_mode & 0o777 for path in (root / "etc/registry").iterdir()}
    assert modes == {"registry.env": 0o640, "owner.env": 0o600, "database.sql": 0o600, "alert-rules.yml": 0o644}


def test_files_below_another_root_name_each_other_there(root):
    init(root, "--port=8001", "--https-port=8443", "--database-host=db.test:5433")
    arguments = subprocess.check_output([root / "usr/local/sbin/registry-admin", "migrate"], text=True).split()
    folder = root / "etc/registry"
    assert arguments == ["--env-file", f"{folder}/registry.env", "--env-file", f"{folder}/owner.env", "migrate"]
    settings = read_file(folder / "registry.env")
    assert (settings["PUBLIC_URL"], settings["PORT"]) == ("https://registry.test:8443", "8001")
    assert settings["DATABASE_URL"].endswith("@db.test:5433/registry")
    site = (root / "etc/nginx/conf.d/registry.conf").read_text()
    assert all(part in site for part in ("127.0.0.1:8001;", "listen 8443 ", "name registry.test;", f"{folder}/tls.key"))


@pytest.mark.parametrize(("port", "redirects"), [(443, True), (8443, False)])
def test_http_leads_to_https_on_the_usual_port(root, port, redirects):
    init(root, f"--https-port={port}")
    site = (root / "etc/nginx/conf.d/registry.conf").read_text()
    assert ("listen 80;" in site, "308 https://registry.test$request_uri" in site) == (redirects, redirects)


@pytest.mark.long("servers")
@pytest.mark.parametrize("zone", ["Europe/Berlin", "America/New_York"])
def test_systemd_backs_up_on_every_day_of_the_year(root, monkeypatch, zone):
    init(root)
    monkeypatch.setenv("TZ", zone)
    [calendar] = re.findall("OnCalendar=(.*)", (root / "etc/systemd/system/registry-backup.timer").read_text())
    options = ["--base-time=2027-01-01 00:00 UTC", "--iterations=365"]
    output = subprocess.check_output([find_program("systemd-analyze"), "calendar", *options, calendar], text=True)
    assert len(set(re.findall(r"\(in UTC\): \w+ (2027-\S+)", output))) == 365


@pytest.mark.long("servers")
def test_systemd_accepts_the_units(root):
    init(root)
    folder = root / "etc/systemd/system"
    units = [folder / name for name in ("registry@serve.service", "registry-backup.service", "registry-backup.timer")]
    process = subprocess.run([find_program("systemd-analyze"), "verify", *units], capture_output=True, text=True)
    assert process.returncode == 0 and "registry" not in process.stderr, process.stderr


def test_no_existing_file_is_overwritten_and_nothing_is_added_beside_it(root, tmp_path, capsys):
    init(root)
    paths = [path.relative_to(root) for path in root.rglob("*") if path.is_file() or path.is_symlink()]
    assert len(paths) == 10
    for number, path in enumerate(paths):
        other_root = tmp_path / str(number)
        (other_root / path).parent.mkdir(parents=True)
        (other_root / path).write_text("mine")
        before = read_tree(other_root)
        assert init(other_root) == 1
        assert read_tree(other_root) == before
        assert f"exist already:\n  {other_root / path}\n" in capsys.readouterr().err


def test_a_failure_halfway_leaves_nothing_behind(root, capsys):
    root.mkdir()
    (root / "var").write_text("not a folder")
    assert init(root) == 1
    assert os.listdir(root) == ["var"]
    assert f"{root}/var" in capsys.readouterr().err


def test_a_new_host_keeps_the_old_keys_and_settings(root, tmp_path):
    old_file = tmp_path / "old.env"
    old_file.write_text(
        'SECRET_KEY="it\'s "\nSIGNING_KEY_FILE=/keys/signing\nOIDC_GROUPS=\'{\n"all": []}\'\n'
        "DATABASE_URL_FILE=/old\nFRONT_DATABASE_URL=postgresql://old/registry\nPUBLIC_URL=https://old.test\n"
    )
    assert init(root, f"--settings-from={old_file}") == 0
    old_settings, settings = read_file(old_file), read_file(root / "etc/registry/registry.env")
    assert {name for name in old_settings if settings.get(name) == old_settings[name]} == {
        "SECRET_KEY",
        "SIGNING_KEY_FILE",
        "OIDC_GROUPS",
    }
    assert "SIGNING_KEY" not in settings


def test_old_settings_without_keys_are_refused(root, tmp_path, capsys):
    (tmp_path / "owner.env").write_text("DATABASE_URL=postgresql://old/registry")
    assert init(root, f"--settings-from={tmp_path / 'owner.env'}") == 1
    assert "has no SECRET_KEY" in capsys.readouterr().err and not root.exists()


@pytest.mark.parametrize("option", ["--host=a;b", "--port=0", "--database-host=a/b", "--certificate=missing.crt"])
def test_a_wrong_option_is_named(root, option, capsys):
    with pytest.raises(SystemExit):
        init(root, option)
    assert f"argument {option.partition('=')[0]}:" in capsys.readouterr().err and not root.exists()
