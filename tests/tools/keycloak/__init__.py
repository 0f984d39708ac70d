"""Runs Keycloak on loopback with one realm, in memory."""

import json
import os
import signal
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from server.launching.ports import find_free_port
from tests.programs import find_program

START_SCRIPT = Path(__file__).parent / "server" / "bin" / "kc.sh"
REALM_FILE = START_SCRIPT.parents[1] / "data" / "import" / "realm.json"
START_TIMEOUT_S = 240


@contextmanager
def run_keycloak(realm: dict[str, Any], folder: Path) -> Iterator[str]:
    """Yield the realm's issuer."""
    find_program("java")
    if not START_SCRIPT.exists():
        pytest.skip("Keycloak: tests/tools/keycloak/install")
    port, log = find_free_port(), folder / "keycloak.log"
    REALM_FILE.parent.mkdir(parents=True, exist_ok=True)
    REALM_FILE.write_text(json.dumps(realm))
    command = [str(START_SCRIPT), "start", "--optimized", "--import-realm", "--cache=local", "--hostname-strict=false"]
    command += ["--http-enabled=true", "--http-host=127.0.0.1", f"--http-port={port}"]
    environment = os.environ | {"JAVA_OPTS_APPEND": "-XX:TieredStopAtLevel=1"}
    with (
        log.open("w") as output,
        subprocess.Popen(command, env=environment, stdout=output, stderr=output, start_new_session=True) as process,
    ):
        try:
            ends_at = time.monotonic() + START_TIMEOUT_S
            while "Listening on" not in log.read_text():
                assert process.poll() is None and time.monotonic() < ends_at, log.read_text()
                time.sleep(0.2)
            yield f"http://127.0.0.1:{port}/realms/{realm['realm']}"
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
