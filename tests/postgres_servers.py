"""Runs a PostgreSQL server of any version on a free port of loopback, for tests of installations."""

import os
import shutil
import socket
import subprocess
import tempfile
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from server.launching.unprivileged import create_private_folder, wrap_unprivileged


@dataclass
class Server:
    port: int
    sockets: Path
    """The superuser needs no password on the socket in this folder."""
    url: str


def find_free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


@contextmanager
def run_postgres(programs, superuser="postgres", password="password"):
    home = Path(tempfile.mkdtemp(prefix="registry-postgres-"))
    home.chmod(0o755)
    cluster = home / "cluster"
    create_private_folder(cluster)
    (home / "password").write_text(password)
    (home / "password").chmod(0o644)
    port = find_free_port()

    def run(program, *arguments):
        command, user = wrap_unprivileged([str(programs / program), "-D", str(cluster), *arguments])
        environment = {"PATH": os.environ["PATH"]}
        subprocess.run(command, user=user, cwd="/", env=environment, check=True, stdout=subprocess.DEVNULL)

    try:
        authentication = ("--auth-local=trust", "--auth-host=scram-sha-256", f"--pwfile={home / 'password'}")
        run("initdb", "--no-sync", "--encoding=UTF8", "--locale=C.UTF-8", f"--username={superuser}", *authentication)
        run("pg_ctl", "start", "-l", str(cluster / "log"), "-o", f"-F -h 127.0.0.1 -p {port} -k {cluster}")
        try:
            yield Server(port, cluster, f"postgresql://{superuser}:{password}@127.0.0.1:{port}/postgres")
        finally:
            run("pg_ctl", "stop", "--mode=immediate")
    finally:
        shutil.rmtree(home)
