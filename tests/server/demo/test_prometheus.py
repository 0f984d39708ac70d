"""The demo goes on if its Prometheus can't be installed."""

import threading
import time

from registry.demo import services
from server.demo import prometheus


def test_the_demo_says_that_it_runs_without_prometheus(tmp_path, monkeypatch):
    (tmp_path / "file").touch()
    monkeypatch.setattr(prometheus, "FOLDER", tmp_path / "file" / "prometheus")
    demo_prometheus = prometheus.DemoPrometheus("", "")
    first_note = demo_prometheus.note
    thread = threading.Thread(target=demo_prometheus.run, daemon=True)
    thread.start()
    deadline = time.monotonic() + 60
    while demo_prometheus.note == first_note and time.monotonic() < deadline:
        time.sleep(0.05)
    assert demo_prometheus.note.startswith("The demo runs without Prometheus")
    assert "Not a directory" in demo_prometheus.note
    assert thread.is_alive(), "a thread that ends would restart all of the demo's services"


def test_each_host_has_one_caller_because_the_provider_answers_by_host():
    hosts = [calls.host for calls in services.load_plain_calls()]
    assert len(set(hosts)) == len(hosts)
