"""The registry's processes are copies of a supervisor that has loaded their code."""

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from server.launching.forks import CAN_FORK
from server.launching.ports import find_free_port
from tests.server.sites import Site, is_up, wait_until
from tests.server.supervised import list_children

pytestmark = pytest.mark.skipif(not CAN_FORK, reason="only Linux forks")

LOAD = """
import os, sys
from pathlib import Path
from server.launching import forks
forks.load_shared_code(forks.WEB_MODULES + forks.TASK_MODULES)
print("threads", len(os.listdir("/proc/self/task")))
print("sockets", sum(path.is_socket() for path in Path("/proc/self/fd").iterdir()))
heavy = "boto3 confluent_kafka docx fastavro google.protobuf grpc mmdr openpyxl PIL pygraphviz typst".split()
print("heavy", [name for name in heavy if name in sys.modules])
"""

READ_STATE_AFTER_LOADING = """
import json
from django.conf import settings
from django.templatetags.static import static
from server.launching import forks
from server.places import DEMO_ACCESS_FILE
forks.load_shared_code(forks.WEB_MODULES)
(settings.STATE_DIR / DEMO_ACCESS_FILE).touch()
settings.STATIC_ROOT.mkdir()
manifest = {"version": "1.1", "paths": {"app.css": "app.123.css"}}
(settings.STATIC_ROOT / "staticfiles.json").write_text(json.dumps(manifest))
print(bool(settings.IS_DEMO), static("app.css"))
"""


def test_shared_code_has_no_thread_connection_or_heavy_library():
    loading = subprocess.run(
        [sys.executable, "-c", LOAD], stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    assert loading.stdout.splitlines() == ["threads 1", "sockets 0", "heavy []"], loading.stderr


@pytest.mark.slow
def test_copies_see_the_demo_and_the_static_files_that_are_prepared_after_loading(tmp_path):
    environment = os.environ | {"MODE": "development", "STATE_DIR": str(tmp_path)}
    command = [sys.executable, "-c", READ_STATE_AFTER_LOADING]
    assert subprocess.check_output(command, env=environment, text=True) == "True /static/app.123.css\n"


@pytest.mark.faults
@pytest.mark.django_db(transaction=True)
def test_serve_replaces_killed_processes_and_stops_them_all(tmp_path):
    site = Site(tmp_path, find_free_port())
    supervisor = site.start("server.serve")

    def list_processes():
        return list_children(supervisor.pid, "registry-web") | list_children(supervisor.pid, "registry-front")

    try:
        wait_until(lambda: is_up(site))
        # A process that ends before this counts as one that can't start.
        wait_until(lambda: "all web processes have started" in (tmp_path / "site.log").read_text())
        killed = list_processes()
        assert len(killed) == 3
        for pid in killed:
            os.kill(pid, signal.SIGKILL)
        wait_until(lambda: not any(Path(f"/proc/{pid}").exists() for pid in killed))
        wait_until(lambda: len(list_processes()) == 3 and is_up(site))
        replacements = list_processes()
        supervisor.terminate()
        assert supervisor.wait(60) == 0
        assert not any(Path(f"/proc/{pid}").exists() for pid in replacements)
    finally:
        site.stop()
    assert (tmp_path / "site.log").read_text().count("ended (signal SIGKILL)") == 3


@pytest.mark.faults
@pytest.mark.django_db(transaction=True)
def test_the_answering_process_and_its_replacement_are_copies_of_the_supervisor(tmp_path):
    site = Site(tmp_path, find_free_port())
    site.environment["WEB_PROCESSES"] = "1"
    supervisor = site.start("server.serve")
    try:
        wait_until(lambda: "all web processes have started" in (tmp_path / "site.log").read_text())
        [web] = list_children(supervisor.pid, "registry-web")
        [answering] = list_children(web, "registry-web")

        os.kill(answering, signal.SIGKILL)
        wait_until(lambda: not Path(f"/proc/{answering}").exists() and is_up(site))
        assert len(list_children(web, "registry-web")) == 1
    finally:
        site.stop()
