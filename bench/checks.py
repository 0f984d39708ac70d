"""python -m bench.checks: how long one worker takes for the synthetic checks that are due every five minutes.

The provider is on this machine and responds after a given time.
"""

import argparse
import resource
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from ipaddress import ip_network

from bench.servers import run_servers

CHECKS, RESPONSE_MS = 1_000, 200


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m bench.checks", description=__doc__)
    parser.add_argument("--checks", type=int, default=CHECKS, help="checks, each of its own integration")
    parser.add_argument("--response-ms", type=int, default=RESPONSE_MS, help="how long the provider takes")
    options = parser.parse_args()
    with run_servers():
        import django

        django.setup()
        with ThreadingHTTPServer(("127.0.0.1", 0), make_provider(options.response_ms / 1_000)) as server:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            seconds, processor = run(options.checks, server.server_port)
            server.shutdown()
    text = (
        f"{options.checks:,} checks of a provider that takes {options.response_ms} ms ran in {seconds:.0f} s "
        "on one worker,"
        f" with {processor:.0f} s of processor time, the provider's included. They are due every 300 s."
    )
    print(text)
    return int(seconds > 300)


def make_provider(response_s: float) -> type[BaseHTTPRequestHandler]:
    class Provider(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            time.sleep(response_s)
            self.send_response(200)
            self.send_header("Content-Length", "2")
            self.end_headers()
            self.wfile.write(b"{}")

        def log_message(self, format: str, *args: object) -> None:  # noqa: A002
            pass

    return Provider


def run(count: int, port: int) -> tuple[float, float]:
    """Run all checks once, and return the seconds by the clock and of the processor."""
    from django.conf import settings
    from django.core.management import call_command
    from django.utils import timezone

    from registry.models import Environment, Integration, Person, SyntheticCheck
    from registry.monitoring import synthetic_runs

    call_command("migrate", verbosity=0)
    settings.CHECK_NETWORKS = [ip_network("127.0.0.0/8")]
    by, now = Person.objects.create(username="bench"), timezone.now()
    environment = Environment.objects.create(slug="production", name="Production", position=1)
    contract = {
        "name": "api",
        "protocol": "rest",
        "base_urls": [{"environment": "production", "url": f"http://127.0.0.1:{port}"}],
    }
    for number in range(count):
        integration = Integration.objects.create(
            slug=f"i-{number}", name=f"I {number}", created_at=now, updated_at=now, created_by=by
        )
        revision = integration.revisions.create(
            number=1, major=1, minor=0, state="approved", document={"contracts": [contract]}, approved_at=now,
            content_hash=f"{number:064x}", created_by=by, created_at=now, updated_at=now,
        )  # fmt: skip
        Integration.objects.filter(pk=integration.pk).update(current=revision, in_force=revision)
        SyntheticCheck.objects.create(
            integration=integration,
            environment=environment,
            contract="api",
            path="/health",
            started_by=by,
            started_at=now,
            due_at=now,
        )
    started, before = time.monotonic(), resource.getrusage(resource.RUSAGE_SELF)
    completed = 0
    while completed < count:
        completed += synthetic_runs.run_due()
    after = resource.getrusage(resource.RUSAGE_SELF)
    assert not SyntheticCheck.objects.exclude(outcome="passed").exists()
    return time.monotonic() - started, after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


if __name__ == "__main__":
    sys.exit(main())
