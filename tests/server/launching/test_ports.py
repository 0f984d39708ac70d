"""A free port stays free until its server starts, whatever other tests do meanwhile."""

import socket
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

import pytest

from server.launching.ports import find_free_port
from server.places import PROJECT

COUNT = 400
HOLDER = f"""
from server.launching.ports import find_free_port
print(*(find_free_port() for _ in range({COUNT})), flush=True)
input()
"""
ASSIGNED_PORTS = Path("/proc/sys/net/ipv4/ip_local_port_range")


@contextmanager
def hold_ports():
    """Yield the free ports that another process has found."""
    command = [sys.executable, "-c", HOLDER]
    with subprocess.Popen(command, cwd=PROJECT, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        assert holder.stdout
        try:
            yield set(map(int, holder.stdout.readline().split()))
        finally:
            holder.kill()


@pytest.mark.long("servers")
def test_no_port_is_returned_twice():
    with hold_ports() as first_ports, hold_ports() as second_ports:
        assert len(first_ports | second_ports) == 2 * COUNT


def test_no_port_is_assigned_to_another_server():
    if ASSIGNED_PORTS.exists() and int(ASSIGNED_PORTS.read_text().split()[0]) < 32_768:
        pytest.skip("This machine assigns lower ports than Linux does by default.")
    with hold_ports() as ports:
        assert len(ports) > COUNT / 2
        for _ in range(2_000):
            with socket.create_server(("127.0.0.1", 0)) as other_server:
                assert other_server.getsockname()[1] not in ports


def test_a_server_can_listen_on_the_port():
    address = ("127.0.0.1", find_free_port())
    with socket.create_server(address) as server, socket.create_connection(address) as client:
        assert client.getpeername() == server.getsockname()
