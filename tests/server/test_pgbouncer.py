"""All pages work behind PgBouncer in transaction mode, in which each transaction may use another server connection."""

import shutil
import subprocess
import sys
from urllib.parse import parse_qsl, urlsplit

import httpx
import pytest
from django.urls import get_resolver

from registry.accounts import tokens
from server.launching.ports import find_free_port
from server.launching.unprivileged import drops_to_nobody, wrap_unprivileged
from tests.console.browsing import sign_in
from tests.database import owner_url
from tests.registry.dead_letters.brokers.servers import make_port_check, run_server
from tests.server.sites import Site, is_up, wait_until

pytestmark = [pytest.mark.faults, pytest.mark.django_db(transaction=True), pytest.mark.long("servers")]

RUN_TASKS = """
from django.conf import settings
from server.celery import app

app.loader.import_default_modules()
for entry in settings.CELERY_BEAT_SCHEDULE.values():
    app.tasks[entry["task"]]()
"""


@pytest.fixture
def pooled(tmp_path):
    """The URL of the test database behind a PgBouncer."""
    program = shutil.which("pgbouncer", path="/usr/sbin:/usr/bin")
    if not program or drops_to_nobody():
        pytest.skip("pgbouncer: apt install pgbouncer")
    parts, port = urlsplit(owner_url()), find_free_port()
    target = {"host": parts.hostname or "", "port": parts.port or 5432, "user": parts.username or ""}
    target |= dict(parse_qsl(parts.query))
    settings = tmp_path / "pgbouncer.ini"
    settings.write_text(
        f"[databases]\n* = host={target['host']} port={target['port']} user={target['user']}\n"
        f"[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\nauth_type = any\n"
        "pool_mode = transaction\ndefault_pool_size = 5\nmin_pool_size = 3\nserver_round_robin = 1\n"
    )
    # Like PostgreSQL, it refuses to run as root.
    command, _ = wrap_unprivileged([program, str(settings)])
    with run_server(command, tmp_path / "pgbouncer.log", is_ready=make_port_check(port)):
        yield f"postgresql://registry@127.0.0.1:{port}{parts.path}"


def list_paths(slug):
    """Return each address that needs at most the slug of an integration."""
    paths = set()
    for _, entries in get_resolver().reverse_dict.lists():
        for [(pattern, parameters), *_], *_ in entries:
            if set(parameters) <= {"slug"}:
                paths.add("/" + pattern % {"slug": slug})
    return sorted(paths)


def test_pages_live_settings_and_tasks_work_behind_pgbouncer(tmp_path, pooled, approved, catalog, ada):
    system, production = catalog.systems["order-service"], catalog.environments["production"]
    _, token = tokens.issue_service(name="tests", system=system, environment=production, by=ada)
    site = Site(tmp_path, find_free_port())
    site.environment["DATABASE_URL"] = pooled
    try:
        site.start("server.front")
        site.start_web()
        wait_until(lambda: is_up(site))
        ready = httpx.get(f"{site.url}/healthz/ready", timeout=30)
        assert {ready.json()["checks"][name] for name in ("postgresql", "migrations", "pool", "valkey")} == {"ok"}
        response = httpx.get(
            f"{site.url}/api/v1/settings/{approved.slug}", headers={"Authorization": f"Bearer {token}"}
        )
        assert response.status_code == 200, response.text
        cookies = {name: cookie.value for name, cookie in sign_in(ada).cookies.items()}
        with httpx.Client(base_url=site.url, cookies=cookies, timeout=60) as client:
            statuses = {path: client.get(path).status_code for path in list_paths(approved.slug)}
        assert [path for path, status in statuses.items() if status == 500] == []
        assert list(statuses.values()).count(200) > 80
        for arguments in (["verify_trail"], ["shell", "--command", RUN_TASKS]):
            command = [sys.executable, "manage.py", *arguments]
            process = subprocess.run(command, env=site.environment, capture_output=True, text=True, timeout=300)
            assert process.returncode == 0, process.stdout + process.stderr
    finally:
        site.stop()
