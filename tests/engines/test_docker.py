"""The manual's commands for both Compose files, on Docker."""

import shutil
from concurrent.futures import ThreadPoolExecutor, wait

from server.launching.ports import find_free_port
from server.places import PROJECT
from tests.engines import stand_in_images
from tests.engines.guests import find_file_system, start_guest
from tests.image.debian import copy_folder
from tests.image.manual import read_script
from tests.image.visitors import visit

DOCKERFILE = f"FROM {stand_in_images.BUILT_IMAGE}\nCOPY registry/migrations registry/migrations\n"
MIGRATION = """
from django.db import migrations
class Migration(migrations.Migration):
    dependencies = [("registry", "{last}")]
    operations = [migrations.RunSQL("{statement}")]
"""


def test_installation_upgrades_reboot_and_trial(disk, checkout, certificate):
    prepare_host(disk / "root", checkout, certificate)
    with start_guest(disk / "root") as guest:
        guest.run(stand_in_images.LOAD)
        guest.folder = "/srv/integration-registry"
        output = guest.run(read_script("containers.md", "Install with Compose"))
        with visit(guest, certificate) as visitor:
            token = visitor.sign_first_integration(output)
            setting = visitor.read_setting(token)
            check_ports_and_metrics(guest)
            check_failed_upgrades(guest, visitor, token)
            check_upgrade(guest)
            assert visitor.read_setting(token) == setting

            guest.reboot()
            visitor.wait_for_all_processes()
            assert visitor.read_setting(token) == setting and visitor.can_sign_in()
            guest.wait_until("docker ps -q --filter health=healthy | wc -l | grep -x 8")
        guest.run("docker compose down")
        check_trial(guest, certificate)


def prepare_host(root, checkout, certificate):
    copy_folder(find_file_system("docker-guest"), root)
    stand_in_images.add_registry_image(root, checkout)
    stand_in_images.add_server_images(root, checkout)
    copy_folder(checkout, root / "srv/integration-registry")
    (root / "srv/integration-registry/Dockerfile").write_text(DOCKERFILE)
    shutil.copy(checkout / "deploy/nginx/registry.conf", root / "etc/nginx/conf.d")
    (root / "etc/registry").mkdir()
    for suffix in (".crt", ".key"):
        shutil.copy(certificate.with_suffix(suffix), root / f"etc/registry/tls{suffix}")


def check_ports_and_metrics(guest):
    addresses = guest.run("ss -Hltnp | awk '/docker-proxy/ {print $4}'").split()
    assert sorted(addresses) == ["127.0.0.1:8000", "127.0.0.1:9090", "127.0.0.1:9093"]
    query = "wget -qO- http://127.0.0.1:9090/api/v1/query?query=up==1"
    guest.wait_until(f"docker exec integration-registry-prometheus-1 {query} | grep front:8000")


def add_migration(guest, statement):
    last = max(path.stem for path in (PROJECT / "registry/migrations").glob("0*.py"))
    guest.run(f"cat >registry/migrations/9999_next.py <<'END'{MIGRATION.format(last=last, statement=statement)}END")


def check_failed_upgrades(guest, visitor, token):
    """A typo and a failed migration replace no container, and cost no request."""
    containers = guest.run("docker ps -q")
    guest.run("echo EMAIL_URL=mail.example.com:587 >>.env")
    assert "EMAIL_URL" in fail_to_upgrade(guest, visitor, token)
    guest.run("sed -i /EMAIL_URL/d .env")
    add_migration(guest, "SELECT 1 / 0")
    assert "division by zero" in fail_to_upgrade(guest, visitor, token)
    assert guest.run("docker ps -q") == containers


def fail_to_upgrade(guest, visitor, token):
    with ThreadPoolExecutor() as pool:
        upgrade = pool.submit(guest.attempt, read_script("containers.md", "Upgrade with Compose"))
        while not wait([upgrade], timeout=2).done:
            assert visitor.request_setting(token).status_code == 200
    assert upgrade.result().returncode != 0
    return upgrade.result().stdout


def check_upgrade(guest):
    add_migration(guest, "CREATE TABLE next_release ()")
    output = guest.run(read_script("containers.md", "Upgrade with Compose"))
    assert output.index("9999_next") < output.index("front-1  Recreate")
    # `up` runs the service `migrate` once more. The new front doesn't wait for that.
    assert output.rindex("front-1  Started") < output.index("migrate-1  Exited")
    guest.run("docker exec integration-registry-web-1 test -e registry/migrations/9999_next.py")


def check_trial(guest, certificate):
    port = find_free_port()
    guest.run("rm -r .env deploy/secrets")
    guest.run(f"(PORT={port} {read_script('containers.md', 'Try it first')}) >/root/trial.log 2>&1 &")
    guest.wait_until("grep /invitation/ /root/trial.log")
    with guest.share_ports(of_guest=[port]), visit(guest, certificate, f"http://127.0.0.1:{port}") as visitor:
        token = visitor.sign_first_integration(guest.run("cat /root/trial.log"))
        assert visitor.read_setting(token)["contracts"]
