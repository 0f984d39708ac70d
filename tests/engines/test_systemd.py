"""The manual's commands for one machine, under systemd. Only their downloads run outside the guest."""

import re
import subprocess

import pytest

from server.places import PROJECT
from tests.engines.brokers import check_broker_clients
from tests.engines.guests import find_file_system, start_guest
from tests.image.debian import install_programs, run_with_downloads, start_debian
from tests.image.manual import read_commands, read_script
from tests.image.repositories import create_repository
from tests.image.visitors import check_restored_registry, read_text, visit, wait_for
from tests.sdk.released.checkouts import COMMITS

UNITS = ("registry@serve", "registry@worker", "registry@beat")
LAST_RELEASE = list(COMMITS.values())[-1]


def test_installation_faults_backup_and_restore(disk, checkout, certificate):
    install_programs(find_file_system("guest"), disk / "root", checkout, certificate)
    with start_guest(disk / "root") as guest:
        output = guest.run("".join(read_commands("install.md", "Steps")[1:]))
        with visit(guest, certificate) as visitor:
            token = visitor.sign_first_integration(output)
            setting = visitor.read_setting(token)
            check_sandbox(guest, visitor)
            check_broker_clients(guest)
            for disturb in (kill_children, kill_main_processes, fill_disk, reboot):
                disturb(guest, visitor)
                wait_for_all_processes(guest, visitor)
                assert visitor.read_setting(token) == setting

            backup = let_timer_back_up(guest)
            output = guest.run(read_script("back-up.md", "After a loss", backup))
            wait_for_all_processes(guest, visitor)
            check_restored_registry(visitor, output, token, setting)


def wait_for_all_processes(guest, visitor):
    """Valkey forgets the earlier heartbeats, so that only running processes count."""
    guest.run("valkey-cli --scan --pattern '*-seen*' | xargs -r valkey-cli del")
    visitor.wait_for_all_processes()


def check_sandbox(guest, visitor):
    for unit in (*UNITS, "registry-backup"):
        guest.run(f"systemd-analyze security --threshold=30 {unit}.service")
    assert visitor.client.get("/integrations/shop-to-payments/exports/pdf/").content.startswith(b"%PDF")
    assert re.search(r"<text[^>]*>[^<]*Payments", visitor.client.get("/landscape/").text)


def kill_children(guest, visitor):
    """The front, the web processes and the worker's pool come back without systemd."""
    for unit in UNITS[:2]:
        guest.run(f"pkill -KILL --parent $(systemctl show --value -p MainPID {unit})")
    guest.wait_until("journalctl -p err -u registry@serve | grep 'front ended'")
    assert count_restarts(guest) == [0, 0, 0]


def kill_main_processes(guest, visitor):
    for unit in UNITS:
        guest.run(f"systemctl kill --kill-whom=main --signal=KILL {unit}")
    wait_for(lambda: count_restarts(guest) == [1, 1, 1])


def count_restarts(guest):
    return [int(count) for count in guest.run(f"systemctl show --value -p NRestarts {' '.join(UNITS)}").split()]


def fill_disk(guest, visitor):
    """PostgreSQL confirms some more writes, until it needs a new page or a checkpoint. The latter stops it."""
    form, confirmed_names = visitor.client.get("/teams/new/"), []
    guest.run("fallocate -l $(($(df --output=avail / | tail -1) - 9000))K /filler; ! cat /dev/zero >>/filler")
    for name in ("Team A", "Team B", "Team C"):
        if visitor.send(form, "[name=contact]", name=name).history:
            confirmed_names.append(name)
    guest.wait_until("cat /dev/zero >>/filler; su - postgres -c 'psql -c CHECKPOINT'; pg_lsclusters | grep down")
    page = visitor.send(form, "[name=contact]", name="Team without room")
    assert page.status_code == 503 and "disk is full" in read_text(page)
    assert visitor.client.get("/healthz/settings").status_code == 200

    guest.run("rm /filler; systemctl restart postgresql")
    visitor.wait_for_all_processes()
    visitor.submit(form, "[name=contact]", name="Team with room")
    stored_names = guest.run("echo SELECT name FROM registry_team | su - postgres -c 'psql -At registry'").splitlines()
    assert {*confirmed_names, "Team with room"} <= set(stored_names) and "Team without room" not in stored_names


def reboot(guest, visitor):
    guest.reboot()
    assert "timed out" not in guest.run("journalctl --boot=-1 -u 'registry@*' -t systemd")


def let_timer_back_up(guest):
    """Move the clock to the next night, and return the backup's name."""
    guest.run("date -u -s 'tomorrow 02:31'")
    guest.wait_until("journalctl -u registry-backup | grep -E 'Finished|Failed'")
    assert "Finished" in guest.run("journalctl -u registry-backup")
    return guest.run("ls /var/backups/registry").split()[-1]


@pytest.fixture
def last_release(tmp_path):
    folder = tmp_path / "last-release"
    folder.mkdir()
    archive = subprocess.check_output(["git", "archive", LAST_RELEASE], cwd=PROJECT)
    subprocess.run(["tar", "-x"], cwd=folder, input=archive, check=True)
    return create_repository(folder)


def test_upgrade_from_the_last_release(disk, last_release, checkout, certificate):
    root = disk / "root"
    _, write_settings, create_tables, start, create_account = read_commands("install.md", "Steps")
    download, link, switch = read_script("upgrade.md", "On one machine").partition("ln -sfn")
    install_programs(find_file_system("guest"), root, last_release, certificate)
    run_with_downloads(root, download, checkout)
    # Under emulation, the last release's migrations would take longer than all the rest.
    with start_debian(root) as host:
        host.run("/etc/init.d/postgresql start; /etc/init.d/valkey-server start")
        output = host.run(f"{write_settings}{create_tables}{create_account}/etc/init.d/postgresql stop")

    with start_guest(root) as guest:
        guest.run(start)
        with visit(guest, certificate) as visitor:
            token = visitor.sign_first_integration(output)
            setting = visitor.read_setting(token)
            assert "Applying" in guest.run(link + switch)
            wait_for_all_processes(guest, visitor)
            assert visitor.read_setting(token) == setting and visitor.can_sign_in()
            guest.run("registry-admin verify_trail")
