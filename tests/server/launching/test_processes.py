"""A start waits for a server that is alive, and gives up on one that ends."""

import signal
import threading
import time
from functools import partial
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from server.launching import processes
from server.supervise import is_responding


def start(script, tmp_path, is_ready):
    log = tmp_path / "server.log"
    launch = partial(processes.spawn, ["/bin/sh", "-c", script], log=log, exit_signal=signal.SIGTERM, env={})
    return processes.start_until_ready(launch, is_ready, name="The server", log=log, seconds=0.1)


@pytest.mark.long("servers")
def test_slow_server_is_awaited_beyond_the_time_for_restarts(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr(processes, "NOTE_EVERY_S", 0.2)
    ready = tmp_path / "ready"
    process = start(f"sleep 1; touch {ready}; exec sleep 60", tmp_path, ready.exists)
    assert process.poll() is None
    processes.stop(process, by=signal.SIGTERM)
    assert "The server is still starting after" in capsys.readouterr().err


def test_server_that_keeps_ending_fails_with_its_log(tmp_path):
    with pytest.raises(processes.StartError, match=r"(?s)The server did not start.*no space left"):
        start("echo no space left", tmp_path, lambda: False)


class SlowHandler(BaseHTTPRequestHandler):
    def do_GET(self):
        time.sleep(2.5)
        self.send_response(200)
        self.end_headers()


@pytest.mark.long("servers")
def test_slow_answer_counts_and_no_proxy_is_asked(monkeypatch):
    monkeypatch.setenv("http_proxy", "http://127.0.0.1:1")
    with HTTPServer(("127.0.0.1", 0), SlowHandler) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        assert is_responding(f"http://127.0.0.1:{server.server_port}/")
