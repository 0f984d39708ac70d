"""PostgreSQL and Valkey for benchmarks."""

import os
import secrets
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from server.launching.embedded import Postgres, Valkey, find_postgres_bin
from server.progress import step

# The data doesn't have to survive a power failure.
OPTIONS = ("fsync=off", "synchronous_commit=off", "full_page_writes=off", "max_wal_size=4GB", "shared_buffers=512MB")


@contextmanager
def run_servers() -> Iterator[str]:
    """Use the PostgreSQL and Valkey servers from the environment, or start temporary ones."""
    home = Path(tempfile.mkdtemp(prefix="registry-bench-"))
    home.chmod(0o711)
    os.environ |= {"MODE": "test", "LOG_LEVEL": "ERROR", "DJANGO_SETTINGS_MODULE": "server.settings"}
    for name in ("SECRET_KEY", "SIGNING_KEY"):
        os.environ.setdefault(name, secrets.token_hex(32))
    os.environ.setdefault("STATE_DIR", str(home))
    is_temporary = not os.environ.get("DATABASE_URL")
    with ExitStack() as stack:
        stack.callback(shutil.rmtree, home, ignore_errors=True)
        if is_temporary:
            postgres = Postgres(home / "postgres", home / "run", home / "postgres.log", options=OPTIONS)
            stack.callback(postgres.stop)
            find_postgres_bin()  # installs it at the first start
            with step("Starting PostgreSQL"):
                postgres.start()
            os.environ["DATABASE_URL"] = postgres.url
        if not os.environ.get("REDIS_URL"):
            valkey = Valkey(home / "valkey", home / "run", home / "valkey.log", options=("--appendonly", "no"))
            stack.callback(valkey.stop)
            with step("Starting Valkey"):
                valkey.start()
            os.environ["REDIS_URL"] = valkey.url
        yield f"from conda-forge ({', '.join(OPTIONS)})" if is_temporary else "by DATABASE_URL"
