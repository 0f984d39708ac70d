"""Brings images into the guest's Docker, which can neither pull nor download anything.

Unpacking them is too slow under emulation. So Docker loads an almost empty layer, and the files are moved into it.
"""

import hashlib
import json
import shutil
import tarfile

import yaml

from tests.engines.guests import find_file_system
from tests.image import images
from tests.image.debian import copy_folder

BUILT_IMAGE = "built-outside:latest"
START_POSTGRES = """
export PGDATA=/var/lib/postgresql/data
if [ ! -d $PGDATA ]; then
    install -o postgres $POSTGRES_PASSWORD_FILE /tmp/password
    runuser -u postgres -- initdb -U $POSTGRES_USER --pwfile /tmp/password --locale C.UTF-8
    echo "CREATE DATABASE $POSTGRES_DB" | runuser -u postgres -- postgres --single template1
    echo host all all all scram-sha-256 >>$PGDATA/pg_hba.conf
fi
exec setpriv --reuid postgres --regid postgres --init-groups postgres -h '*'
"""
SERVERS: dict[str, dict[str, object]] = {
    "postgres": {"Entrypoint": ["sh", "-ec", START_POSTGRES], "StopSignal": "SIGINT"},
    "valkey": {"Entrypoint": ["sh", "-c", 'exec "$@" --protected-mode no', "sh"], "WorkingDir": "/data"},
    "prometheus": {"Entrypoint": ["prometheus"]},
    "alertmanager": {"Entrypoint": ["prometheus-alertmanager"]},
}
SERVERS_PATH = f"PATH=/usr/lib/postgresql/{images.POSTGRES_VERSION}/bin:/usr/sbin:/usr/bin"
LOAD = """
for folder in /images/*; do
    name=$(tar -c -C $folder/archive . | docker load -q | sed -n '1s/Loaded image: //p')
    mv $folder/files/* $(docker image inspect --format '{{.GraphDriver.Data.UpperDir}}' $name)
done
"""


def add_registry_image(root, checkout):
    images.build_image(checkout)
    container = images.run_buildah("from", "--pull-never", images.IMAGE)
    try:
        settings = json.loads(images.run_buildah("inspect", container))["Docker"]["config"]
        _add_images(root / "images/registry", images.run_buildah("mount", container), {BUILT_IMAGE: settings})
    finally:
        images.run_buildah("rm", container)
        images.run_buildah("rmi", "--prune")


def add_server_images(root, checkout):
    """Debian's four servers get the names of the Compose file's images."""
    services = yaml.safe_load((checkout / "docker-compose.yml").read_text())["services"]
    settings = {services[name]["image"]: {"Env": [SERVERS_PATH], **own} for name, own in SERVERS.items()}
    _add_images(root / "images/servers", find_file_system("servers"), settings)
    files = root / "images/servers/files"
    shutil.rmtree(files / f"var/lib/postgresql/{images.POSTGRES_VERSION}")
    for name in ("prometheus", "alertmanager"):
        (files / name).mkdir()
        shutil.chown(files / name, 65534, 65534)


def _add_images(folder, files, settings_by_name):
    archive = folder / "archive"
    archive.mkdir(parents=True)
    copy_folder(files, folder / "files")
    with tarfile.open(archive / "layer.tar", "w") as layer:
        layer.addfile(tarfile.TarInfo(f".{folder.name}"))
    digest = hashlib.sha256((archive / "layer.tar").read_bytes()).hexdigest()
    base = {"os": "linux", "architecture": "amd64", "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]}}
    manifest = []
    for number, (name, settings) in enumerate(settings_by_name.items()):
        (archive / f"{number}.json").write_text(json.dumps({**base, "config": settings, "history": [{}]}))
        manifest.append({"Config": f"{number}.json", "RepoTags": [name], "Layers": ["layer.tar"]})
    (archive / "manifest.json").write_text(json.dumps(manifest))
