"""The image and the Compose file, with the manual's commands: an installation, a backup, and restores."""

import os
import shutil
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

import pytest

from console.manual import files as manual_files
from registry.support import sdk_packages
from server.places import PROJECT
from tests.image import images
from tests.image.hosts import create_disk, start_host
from tests.image.manual import read_script
from tests.image.visitors import check_restored_registry, visit, wait_for
from tests.programs import find_program

PRIVATE_FILES = ("backups/monday/pg-database.dump", "docs/monday/pg-database.dump", "deploy/secrets/secret_key", ".env")
NGINX = """
user root; pid {disk}/nginx.pid; error_log {disk}/nginx.log; events {{}}
http {{ client_body_temp_path {disk}/nginx; proxy_temp_path {disk}/nginx; {site} }}
"""


@pytest.fixture
def container(checkout, tmp_path):
    """A container of the image, which was built in a checkout with secrets and backups."""
    find_program("buildah")
    used_checkout = shutil.copytree(checkout, tmp_path / "used")
    for name in PRIVATE_FILES:
        (used_checkout / name).parent.mkdir(parents=True, exist_ok=True)
        (used_checkout / name).write_text("private")
    assert subprocess.check_output(["git", "status", "--porcelain"], cwd=used_checkout) == b""
    (used_checkout / "notes.txt").write_text("private")
    images.build_image(used_checkout)
    name = images.run_buildah("from", "--pull-never", images.IMAGE)
    yield name
    images.run_buildah("rm", name)
    images.run_buildah("rmi", "--prune")


@contextmanager
def start_docker_host(container, checkout, certificate):
    """Yield a host and its disk. It has the checkout in /srv/integration-registry, and nginx with the shipped file."""
    image_files = images.run_buildah("mount", container)
    with create_disk() as disk, start_host() as host:
        for name in ("image", "bin", "backups", "cron", "srv"):
            (disk / name).mkdir()
        shutil.copytree(checkout, disk / "srv/integration-registry")
        (disk / "image.json").write_text(images.run_buildah("inspect", container))
        (disk / "hosts").write_text("127.0.0.1 localhost postgres valkey\n")
        (disk / "bin/docker-compose").symlink_to(find_program("docker-compose"))
        engine = f'ENGINE={disk} PYTHONPATH={PROJECT} exec {sys.executable} -P -m tests.image.compose_engine "$@"'
        (disk / "bin/docker").write_text(f"#!/bin/sh\n{engine}\n")
        (disk / "bin/docker").chmod(0o755)
        site = (checkout / "deploy/nginx/registry.conf").read_text()
        site = site.replace("/etc/registry/tls", str(certificate.with_suffix("")))
        (disk / "nginx.conf").write_text(NGINX.format(disk=disk, site=site))
        host.environment |= {
            "PATH": f"{disk}/bin:{host.environment['PATH']}",
            "XDG_CACHE_HOME": str(images.TOOLS.parents[1]),
        }
        host.run(f"""
            cd {disk}
            mount --bind {image_files} image; mount --bind hosts /etc/hosts; mount --bind srv /srv
            mount --bind backups /var/backups; mount --bind cron /etc/cron.daily
            {find_program("nginx")} -e stderr -c {disk}/nginx.conf
        """)
        host.shell = ["env", "--chdir=/srv/integration-registry", *host.shell]
        try:
            yield host, disk
        finally:
            for log in disk.glob("*.log"):
                print(log.name, log.read_text()[-3_000:])


def check_image_files(container):
    project = Path(images.run_buildah("mount", container), "srv/registry")
    assert [name for name in (*PRIVATE_FILES, "notes.txt", "tests", ".git") if (project / name).exists()] == []
    assert (project / "docs/operate/containers.md").exists()
    sdk_files = {path.relative_to(project) for path in (project / "sdk").rglob("*") if path.is_file()}
    manual_paths = [*manual_files.list_pages().values(), *manual_files.list_attachments().values()]
    assert [path for path in manual_paths if not (project / path).exists()] == []
    served_files = {Path(path) for path in manual_paths if path.startswith("sdk/")}
    for language in sdk_packages.list_packages():
        served_files |= {Path("sdk", language, name) for name in sdk_packages.read_sources(language)}
    assert sdk_files == served_files


def test_image_installation_backup_and_restores(container, checkout, certificate):
    check_image_files(container)

    with start_docker_host(container, checkout, certificate) as (host, disk):
        output = host.run(read_script("containers.md", "Install with Compose"))
        with visit(host, certificate) as visitor:
            token = visitor.sign_first_integration(output)
            setting = visitor.read_setting(token)
        host.run(read_script("containers.md", "Upgrade with Compose"))
        host.run("docker compose check-health front web worker beat")

        assert "Warning" not in host.run(read_script("back-up.md", "Back up with Compose"))
        [backup] = os.listdir(disk / "backups/registry")
        output = host.run(read_script("back-up.md", "With Compose, in the same checkout", backup))
        with visit(host, certificate) as visitor:
            check_restored_registry(visitor, output, token, setting)

        shutil.copytree(disk / "srv/integration-registry/deploy/secrets", checkout / "deploy/secrets")
        shutil.copy(disk / "srv/integration-registry/.env", checkout)
        # As after any copy by root, the files no longer belong to the containers' user.
        saved_backups = shutil.copytree(disk / "backups/registry", checkout.with_name("backups"))

    with start_docker_host(container, checkout, certificate) as (host, disk):
        shutil.copytree(saved_backups, disk / "backups/registry")
        output = host.run(read_script("back-up.md", "With Compose, in a new checkout", backup))
        with visit(host, certificate) as visitor:
            check_restored_registry(visitor, output, token, setting)


def test_one_command_tries_a_fresh_clone(container, checkout, certificate):
    command, url = read_script("containers.md", "Try it first"), "http://127.0.0.1:8000"
    with start_docker_host(container, checkout, certificate) as (host, disk):
        host.run(command)
        log = disk / "registry.log"
        wait_for(lambda: "/invitation/" in log.read_text())
        with visit(host, certificate, url) as visitor:
            token = visitor.sign_first_integration(log.read_text())
            setting = visitor.read_setting(token)
            keys = visitor.client.get("/api/v1/keys").json()
            for package in sdk_packages.list_packages().values():
                assert visitor.client.get(f"/sdk/{package.file_name}").content == package.build()
        assert "starts again" not in log.read_text()

        host.run(f"docker compose -f compose.try.yml stop registry; {command}")
        with visit(host, certificate, url) as visitor:
            assert visitor.read_setting(token) == setting
            assert visitor.client.get("/api/v1/keys").json() == keys
        assert host.run("git status --porcelain --ignored") == ""
