"""Starts real servers once for all tests, before Django reads its settings. All xdist workers share them."""

import gc
import os
import secrets
import shutil
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from hypothesis import HealthCheck, Phase, settings

from server.launching.embedded import Postgres, Valkey
from tests.support import template_database

PREFIX = "registry-tests-"
settings.register_profile(
    "explore", derandomize=False, max_examples=1_000, deadline=None, suppress_health_check=list(HealthCheck)
)
# Use the same seed in each run. `--hypothesis-profile=explore` searches for new examples, and shrinks a failing one,
# which can take minutes.
settings.register_profile(
    "seeded",
    settings.get_profile("explore"),
    derandomize=True,
    max_examples=30,
    phases=(Phase.explicit, Phase.generate),
)
settings.load_profile("seeded")
NEEDS_NO_SERVER = ("--collect-only", "--help", "-h", "--version", "-V", "--markers", "--fixtures")

# Faster settings for tests, whose data does not have to survive a power failure.
TEST_OPTIONS = (
    *("fsync=off", "synchronous_commit=off", "full_page_writes=off", "max_connections=400"),
    *("autovacuum=off", "wal_level=minimal", "max_wal_senders=0"),
    # Without autovacuum, every search would read up to 4 MB of entries that earlier tests rolled back.
    "gin_pending_list_limit=64kB",
)


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_load_initial_conftests(early_config: pytest.Config, args: list[str]) -> Iterator[None]:
    os.environ["MODE"] = "test"
    for name in ("SECRET_KEY", "SIGNING_KEY"):
        os.environ.setdefault(name, secrets.token_hex(32))
    if worker := os.environ.get("PYTEST_XDIST_WORKER"):
        use_own_keyspace(worker)
    elif not any(argument in NEEDS_NO_SERVER for argument in args):
        start_servers(early_config.add_cleanup)
        template_database.ensure_template(os.environ["DATABASE_URL"])
    yield


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    """Besides this machine, tests may connect to the Valkey that `REDIS_URL` names."""
    if host := urlsplit(os.environ.get("REDIS_URL", "")).hostname:
        config.option.allow_hosts += f",{host}"


def pytest_collection() -> None:
    """Collect no garbage while modules are imported, because they leave hardly any."""
    gc.set_threshold(0)


def pytest_collection_finish() -> None:
    """Exclude imported modules from garbage collection, because they are needed until the end."""
    gc.freeze()
    gc.set_threshold(100_000, 50, 100)


def start_servers(at_end: Callable[[Callable[[], None]], None]) -> None:
    """Start the servers that have no URL in the environment."""
    wanted = {"DATABASE_URL": Postgres, "REDIS_URL": Valkey}
    missing = [name for name in wanted if not os.environ.get(name)]
    if not missing:
        return
    sweep()
    home = Path(tempfile.mkdtemp(prefix=f"{PREFIX}{os.getpid()}-"))
    at_end(lambda: shutil.rmtree(home, ignore_errors=True))
    os.environ.setdefault("STATE_DIR", str(home))
    if "DATABASE_URL" in missing:
        home.chmod(0o711)
        postgres = Postgres(home / "postgres", home / "run", home / "postgres.log", options=TEST_OPTIONS)
        at_end(postgres.stop)
        start_migrated(postgres)
        os.environ["DATABASE_URL"] = postgres.url
    if "REDIS_URL" in missing:
        valkey = Valkey(home / "valkey", home / "run", home / "valkey.log", options=("--appendonly", "no"))
        at_end(valkey.stop)
        valkey.start()
        os.environ["REDIS_URL"] = os.environ["REGISTRY_TEST_VALKEY"] = valkey.url


def start_migrated(postgres: Postgres) -> None:
    """Start the server with the template database, which the first run creates and keeps for later runs."""
    is_migrated = template_database.restore_cluster(postgres)
    postgres.start()
    if not is_migrated:
        template_database.ensure_template(postgres.url)
        postgres.stop()
        template_database.keep_cluster(postgres)
        postgres.start()


def sweep() -> None:
    """Remove the files of test runs that were killed."""
    for folder in Path(tempfile.gettempdir()).glob(f"{PREFIX}*-*"):
        pid = folder.name.removeprefix(PREFIX).partition("-")[0]
        if pid.isdigit() and not is_alive(int(pid)):
            shutil.rmtree(folder, ignore_errors=True)


def is_alive(pid: int) -> bool:
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return False
    except PermissionError:
        return True
    return True


def use_own_keyspace(worker: str) -> None:
    """Give each worker its own numbered database in the shared Valkey server, if the tests started that server."""
    if shared := os.environ.get("REGISTRY_TEST_VALKEY"):
        os.environ["REDIS_URL"] = f"{shared}?db={int(worker.removeprefix('gw')) % 63 + 1}"
