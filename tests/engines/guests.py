"""A Debian with systemd under QEMU. It can't connect to anything, and listens on loopback only."""

import os
import shlex
import socket
import subprocess
from contextlib import contextmanager
from unittest import mock

import pytest

from server.launching.ports import find_free_port
from tests.image import images
from tests.image.hosts import HOST_NAME
from tests.image.visitors import wait_for
from tests.programs import find_program
from tests.registry.dead_letters.brokers.servers import make_port_check, run_server

# The guest has no udev, which is slow under emulation. So its drivers and its address are set here.
SET_UP = r"""
mktirfs -o /initrd -m no -M no --include-modules=virtio_blk,virtio_net "$(ls /lib/modules)"
printf '#!/bin/sh\nip link set eth0 up\nip address add 10.0.2.15/24 dev eth0\n' >/etc/rc.local
chmod 755 /etc/rc.local
echo guest >/etc/hostname; echo 127.0.0.1 localhost guest >/etc/hosts; : >/etc/resolv.conf
for unit in serial-getty@ttyS0.service getty.target apt-daily.timer apt-daily-upgrade.timer; do
    ln -sf /dev/null /etc/systemd/system/$unit
done
install -d -m 700 /root/.ssh
"""


def find_file_system(name):
    root = images.TOOLS / "image" / name
    if os.geteuid() != 0 or not (root / ".installed").exists():
        pytest.skip("root and the guests' file systems: .ci/long engines")
    return root


class Guest:
    def __init__(self, key, ports):
        self.ports = ports
        self.folder = "/root"
        options = ["StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null", "LogLevel=error", "ConnectTimeout=120"]
        self.ssh = [find_program("ssh"), "-F", "none", "-i", str(key), "-p", str(ports[22])]
        self.ssh += [*(f"-o{option}" for option in options), "root@127.0.0.1"]

    def attempt(self, script):
        command = [*self.ssh, f"cd {self.folder} && LANG=C.UTF-8 sh -ec {shlex.quote(script)} 2>&1"]
        return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=3_600)

    def run(self, script):
        """Run a shell script, and return its output. Every command in it has to succeed."""
        process = self.attempt(script)
        assert process.returncode == 0, f"{script}\n{process.stdout[-5_000:]}{process.stderr}"
        return process.stdout

    def wait_until(self, condition):
        """Wait for a command to succeed, for five minutes of the guest's time."""
        self.run(f"for _ in $(seq 100); do if {condition}; then exit; fi; sleep 3; done; exit 1")

    def wait_for_boot(self):
        wait_for(lambda: self.attempt("test ! -e /run/rebooting").returncode == 0)
        self.run("systemctl is-system-running --wait || { systemctl --failed; exit 1; }")

    def reboot(self):
        self.run("touch /run/rebooting; systemd-run --on-active=1 --timer-property=AccuracySec=1 systemctl reboot")
        self.wait_for_boot()

    def enter_network(self):
        """Return a patch under which the manual's host name resolves to the guest's forwarded ports."""
        resolve = socket.getaddrinfo

        def resolve_guest(host, port, *rest, **options):
            if host == HOST_NAME:
                return resolve("127.0.0.1", self.ports[port], *rest, **options)
            return resolve(host, port, *rest, **options)

        return mock.patch("socket.getaddrinfo", resolve_guest)

    @contextmanager
    def share_ports(self, *, of_guest=(), of_tests=()):
        """Make ports of one side's loopback reachable on the other side's."""
        options = [f"-L127.0.0.1:{port}:127.0.0.1:{port}" for port in of_guest]
        options += [f"-R127.0.0.1:{port}:127.0.0.1:{port}" for port in of_tests]
        with subprocess.Popen([*self.ssh, "-N", *options], stderr=subprocess.DEVNULL) as tunnel:
            try:
                yield
            finally:
                tunnel.terminate()


def choose_processor(kernel):
    kvm = ["-accel", "kvm", "-cpu", "host"]
    if can_boot(kernel, kvm):
        return kvm
    # The clock counts instructions, so that no timeout in the guest depends on the load of this machine.
    return ["-accel", "tcg", "-cpu", "Nehalem", "-icount", "shift=0,sleep=on"]


def can_boot(kernel, processor):
    """Boot the kernel until it misses its disk. Inside a virtual machine, KVM may start and then never get that far."""
    command = [
        *(find_program("qemu-system-x86_64"), *processor, "-m", "512"),
        *("-nodefaults", "-display", "none", "-serial", "stdio", "-no-reboot"),
        *("-kernel", str(kernel), "-append", "console=ttyS0 quiet panic=-1"),
    ]
    try:
        boot = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, timeout=20)
    except subprocess.TimeoutExpired:
        return False
    return b"Unable to mount root" in boot.stdout


@contextmanager
def start_guest(root):
    """Boot a copy of this file system."""
    key, disk, console = (root.with_suffix(suffix) for suffix in (".key", ".disk", ".log"))
    subprocess.run(["chroot", root, "sh", "-ec", SET_UP], check=True)
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    os.replace(f"{key}.pub", root / "root/.ssh/authorized_keys")
    subprocess.run([find_program("mke2fs"), "-q", "-t", "ext4", "-m", "0", "-d", root, disk, "8G"], check=True)
    guest = Guest(key, {port: find_free_port() for port in (22, 80, 443)})
    forwards = ",".join(f"hostfwd=tcp:127.0.0.1:{outer}-:{inner}" for inner, outer in guest.ports.items())
    command = [
        *(find_program("qemu-system-x86_64"), *choose_processor(root / "vmlinuz"), "-m", "4096"),
        *("-nodefaults", "-display", "none", "-serial", "stdio"),
        *("-kernel", str(root / "vmlinuz"), "-initrd", str(root / "initrd")),
        *("-append", "root=/dev/vda rootfstype=ext4 rw console=ttyS0 quiet mitigations=off norandmaps"),
        *("-drive", f"file={disk},format=raw,if=virtio,cache=unsafe"),
        *("-nic", f"user,model=virtio-net-pci,restrict=on,{forwards}"),
    ]
    with run_server(command, console, is_ready=make_port_check(guest.ports[22])):
        try:
            guest.wait_for_boot()
            yield guest
        except Exception:
            print(console.read_text(errors="replace")[-3_000:])
            print(guest.attempt("journalctl -n 60; docker compose logs --tail 20").stdout)
            raise
