"""Ports for servers that are started a little later."""

import random
import socket

PORTS = range(20_000, 32_768)
"""Below the ports that Linux and macOS assign by themselves, which another program may get at any moment."""


def find_free_port() -> int:
    """Return a loopback port that nothing listens on. No other call returns it while this process runs."""
    for port in random.SystemRandom().sample(PORTS, 100):
        with socket.socket() as probe, socket.socket(type=socket.SOCK_DGRAM) as claim:
            try:
                claim.bind(("127.0.0.1", port))
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
            # The UDP port of the same number stays bound. It keeps other processes away, and leaves TCP to the server.
            claim.detach()
            return port
    raise OSError(f"No free port was found between {PORTS[0]} and {PORTS[-1]}.")
