"""Runs Tinyproxy on loopback. It only connects to this machine."""

import re
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from server.launching.ports import find_free_port
from tests.programs import find_program
from tests.registry.dead_letters.brokers import servers

CONFIGURATION = """
Listen 127.0.0.1
Port {port}
LogFile "{folder}/requests.log"
LogLevel Connect
BasicAuth registry secret
Filter "{folder}/hosts"
FilterDefaultDeny Yes
"""


@dataclass(frozen=True, slots=True)
class Proxy:
    url: str
    log: Path

    def list_requests(self) -> list[str]:
        """Return the method and target of each request, such as `CONNECT 127.0.0.1:443`."""
        return re.findall(r"Request \(file descriptor \d+\): (\S+ \S+)", self.log.read_text())


@contextmanager
def run_proxy(folder: Path) -> Iterator[Proxy]:
    port, configuration = find_free_port(), folder / "tinyproxy.conf"
    (folder / "hosts").write_text("^127\\.0\\.0\\.1$\n^localhost$\n")
    configuration.write_text(CONFIGURATION.format(port=port, folder=folder))
    command = [find_program("tinyproxy"), "-d", "-c", str(configuration)]
    with servers.run_server(command, folder / "tinyproxy.log", is_ready=servers.make_port_check(port)):
        yield Proxy(f"http://registry:secret@127.0.0.1:{port}", folder / "requests.log")
