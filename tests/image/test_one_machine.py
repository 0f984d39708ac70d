"""The manual's commands on a bare Debian: an installation from a Git URL, backups, and restores."""

import os
import shutil
import time
from contextlib import contextmanager
from pathlib import Path

import httpx

from tests.image import images
from tests.image.debian import copy_folder, install_programs, start_debian
from tests.image.manual import read_commands, read_script
from tests.image.visitors import check_restored_registry, visit

BACKUPS = "var/backups/registry"


@contextmanager
def boot(root):
    with start_debian(root) as host:
        host.run("for name in postgresql valkey-server nginx; do /etc/init.d/$name start; done")
        yield host


def test_the_installation_has_thirteen_commands():
    script = read_script("install.md", "Steps").replace("\\\n", "")
    assert len(script.splitlines()) == 13 and not set(script) & set(";&|")


def test_installation_backup_and_restores(disk, checkout, certificate):
    first_root, second_root = disk / "first", disk / "second"
    install_programs(images.DEBIAN, first_root, checkout, certificate)
    shutil.copy(Path(__file__).with_name("systemctl.py"), first_root / "usr/local/bin/systemctl")
    copy_folder(first_root, second_root)

    with boot(first_root) as host:
        output = host.run("".join(read_commands("install.md", "Steps")[1:]))
        with visit(host, certificate) as visitor:
            token = visitor.sign_first_integration(output)
            setting = visitor.read_setting(token)
        with host.enter_network():
            redirect = httpx.get("http://registry.example.com/a?b", trust_env=False)
        assert redirect.headers["Location"] == "https://registry.example.com/a?b"
        host.run("""grep '^save ""' /etc/valkey/valkey.conf""")
        host.run(read_script("processes.md", "Connections in nginx"))

        long_ago = time.time() - 40 * 24 * 60 * 60
        for name in ("daily-old", "kept-by-hand"):
            (first_root / BACKUPS / name).mkdir(parents=True)
            os.utime(first_root / BACKUPS / name, (long_ago, long_ago))
        assert "Warning" not in host.run(read_script("back-up.md", "Back up on one machine"))
        by_hand, backup, kept = sorted(os.listdir(first_root / BACKUPS))
        assert (by_hand, kept) == ("before-upgrade", "kept-by-hand") and backup != "daily-old"
        assert "are restored" in host.run(read_script("back-up.md", "Test a backup", backup))
        host.run(read_script("back-up.md", "Delete old data"))
        shutil.copy(first_root / "etc/registry/registry.env", second_root / "root")
        copy_folder(first_root / BACKUPS, second_root / BACKUPS)

        output = host.run(read_script("back-up.md", "After a loss", backup))
        with visit(host, certificate) as visitor:
            check_restored_registry(visitor, output, token, setting)

    with boot(second_root) as host:
        output = host.run(read_script("back-up.md", "On a new host", backup))
        with visit(host, certificate) as visitor:
            check_restored_registry(visitor, output, token, setting)
        host.run("systemctl stop registry@serve registry@worker registry@beat")
