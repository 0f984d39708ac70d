"""Test hosts with their own network, mounts and processes, where the manual's commands can use the usual ports."""

import ctypes
import os
import shutil
import subprocess
import tempfile
from contextlib import contextmanager
from pathlib import Path

CLONE_NEWNET = 0x40000000
HOST_NAME = "registry.example.com"
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"
# The first process has to collect those that have ended, which a shell does while it waits.
FIRST_PROCESS = "echo ready; while :; do sleep 1; done"


class Host:
    def __init__(self, first_process, has_own_network):
        self.namespaces = f"/proc/{first_process.pid}/ns"
        self.has_own_network = has_own_network
        self.shell = ["sh", "-ec"]
        self.environment = {"PATH": PATH, "HOME": "/root", "LANG": "C.UTF-8"}

    def run(self, script):
        """Run a shell script, and return its output. Every command in it has to succeed."""
        options = [f"--mount={self.namespaces}/mnt", f"--pid={self.namespaces}/pid_for_children"]
        if self.has_own_network:
            options.append(f"--net={self.namespaces}/net")
        # A pipe would stay open for as long as a started server runs.
        with tempfile.TemporaryFile("w+") as output:
            command = ["nsenter", *options, *self.shell, script]
            process = subprocess.run(
                command, env=self.environment, timeout=900, stdin=subprocess.DEVNULL, stdout=output, stderr=output
            )
            output.seek(0)
            text = output.read()
        assert process.returncode == 0, f"{script}\n{text[-5_000:]}"
        return text

    @contextmanager
    def enter_network(self):
        """Let this thread open its connections on the host."""
        with open("/proc/thread-self/ns/net") as own_network, open(f"{self.namespaces}/net") as host_network:
            _switch_network(host_network)
            try:
                yield
            finally:
                _switch_network(own_network)


def _switch_network(namespace):
    if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


@contextmanager
def start_host(*, has_own_network=True):
    """All processes of the host end with the block."""
    command = ["unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if has_own_network:
        command.append("--net")
    with subprocess.Popen([*command, "sh", "-c", FIRST_PROCESS], stdout=subprocess.PIPE, text=True) as first_process:
        try:
            assert first_process.stdout and first_process.stdout.readline() == "ready\n"
            host = Host(first_process, has_own_network)
            if has_own_network:
                host.run("ip link set lo up")
            yield host
        finally:
            first_process.kill()


@contextmanager
def create_disk():
    """A temporary folder that other users than root can enter, unlike those of pytest."""
    folder = Path(tempfile.mkdtemp(prefix="registry-host-"))
    folder.chmod(0o755)
    try:
        yield folder
    finally:
        shutil.rmtree(folder, ignore_errors=True)
