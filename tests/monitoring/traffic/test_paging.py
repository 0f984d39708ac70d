"""Real clients lose their providers, while a real Prometheus and Alertmanager run with the registry's files."""

import json
import re
import subprocess
import threading
import time
from contextlib import ExitStack, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import httpx
import pytest
import yaml
from django.utils import timezone

from registry.models import Measurement
from registry.monitoring.rendering.alertmanager import HEADLINE, SECRETS, TEXT, render_alertmanager
from server.launching.ports import find_free_port
from server.supervise import is_responding
from tests import telemetry
from tests.console.browsing import sign_in
from tests.monitoring.traffic import recording, shop
from tests.programs import find_program
from tests.registry.dead_letters.brokers.servers import run_server
from tests.registry.monitoring.observations.waiting import wait_until
from tests.registry.monitoring.rendering.subjects import EVERYTHING, FAST, OPEN, build_payments

pytestmark = pytest.mark.long("telemetry")
SUMMARY = re.compile(r"[\d.]+ % of calls to (\w+) failed in the last 5 minutes")


@contextmanager
def run_pager():
    """Yield the URL of a stand-in for PagerDuty's API of events, and the events that it got."""
    events = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            events.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response(202)
            self.end_headers()

        def log_message(self, *_):
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}", events
        server.shutdown()


def run_alertmanager(home, address, routes, pager_url):
    config = yaml.safe_load(routes.replace(SECRETS, str(home))) | {"global": {"pagerduty_url": pager_url}}
    config["route"] |= {"group_wait": "1s", "group_interval": "2s"}
    del config["receivers"][-1]["webhook_configs"]  # No registry listens here.
    (home / "alertmanager.yml").write_text(json.dumps(config))
    for team in shop.ON_CALL.values():
        (home / f"pagerduty-{team}").write_text(team)
    command = [
        find_program("alertmanager", "prometheus-alertmanager"),
        f"--config.file={home / 'alertmanager.yml'}",
        f"--storage.path={home / 'alerts'}",
        f"--web.listen-address={address}",
        "--cluster.listen-address=",
    ]
    return run_server(command, home / "alertmanager.log", is_ready=lambda: is_responding(f"http://{address}/-/ready"))


def list_incidents(events):
    """Return the team and the provider of each incident. Later events with its key only update it."""
    incidents = {}
    for event in list(events):
        assert event["event_action"] == "trigger" and event["client_url"].endswith("/?environment=production")
        provider = SUMMARY.findall(event["payload"]["summary"])[0]
        incidents[event["dedup_key"]] = event["routing_key"], provider
    return sorted(incidents.values())


def test_eight_outages_page_the_right_team_once_and_make_eight_rows(catalog, ann, sign, tmp_path):
    def read_pairs():
        time.sleep(2)
        telemetry.run_worker()
        return Measurement.objects.exclude(integration=None).count()

    browser, alertmanager = sign_in(ann), f"127.0.0.1:{find_free_port()}"
    expected = sorted({(shop.ON_CALL[pair[0]], pair[1]) for pair in shop.PAIRS if pair[1] in shop.FAILING_PROVIDERS})
    with ExitStack() as stack:
        providers, ports = stack.enter_context(recording.run_services(tmp_path))
        jobs = [{"job_name": job, "static_configs": [{"targets": [f"127.0.0.1:{ports[job]}"]}]} for job in ports]
        config = {
            "global": {"scrape_interval": "2s", "evaluation_interval": "2s"},
            "scrape_configs": jobs,
            "rule_files": ["rules*.yml"],
            "alerting": {"alertmanagers": [{"static_configs": [{"targets": [alertmanager]}]}]},
        }
        prometheus = stack.enter_context(telemetry.run_prometheus(tmp_path, config))
        shop.approve_designs({name: provider.address for name, provider in providers.items()}, ann, sign)
        telemetry.connect(prometheus)
        wait_until(lambda: read_pairs() == len(shop.PAIRS), "all pairs are found")
        pager_url, events = stack.enter_context(run_pager())
        routes = browser.get("/api/v1/monitoring/alertmanager").content.decode()
        stack.enter_context(run_alertmanager(tmp_path, alertmanager, routes, pager_url))
        (tmp_path / "rules.yml").write_bytes(browser.get("/api/v1/monitoring/prometheus-rules").content)
        httpx.post(f"{prometheus}/-/reload").raise_for_status()
        for name, phase in zip(
            shop.FAILING_PROVIDERS, ("hanging", "failing", "gone", "hanging", "gone") * 2, strict=False
        ):
            providers[name].switch(phase)
        wait_until(lambda: read_pairs() and len(list_incidents(events)) >= len(expected), "all teams are paged")
        read_pairs()
        assert list_incidents(events) == expected and len(expected) == 8
        cards = browser.get("/problems/").context["cards"]
        assert sorted(card.outage.system.slug for card in cards) == shop.FAILING_PROVIDERS


def test_a_page_only_lists_what_is_firing(tmp_path):
    def send(alert_name, metric, **times):
        labels = {"alertname": alert_name, "metric": metric, "integration": design.slug, "severity": "critical"}
        alert = {"labels": labels, "annotations": {"summary": metric}, **times}
        count = len(events)
        httpx.post(f"http://{address}/api/v2/alerts", json=[alert]).raise_for_status()
        wait_until(lambda: len(events) > count, "a notification")
        return events[-1]["event_action"], events[-1]["payload"]["summary"]

    design, address = build_payments(EVERYTHING | {"target": "shop"}), f"127.0.0.1:{find_free_port()}"
    breaker, budget = (OPEN, "integration_circuit_open"), (FAST, "error_budget")
    with run_pager() as (url, events), run_alertmanager(tmp_path, address, "".join(render_alertmanager([design])), url):
        send(*breaker)
        assert send(*budget) == ("trigger", "integration_circuit_open; error_budget")
        assert send(*breaker, endsAt=timezone.now().isoformat()) == ("trigger", "error_budget")
        assert send(*budget, endsAt=timezone.now().isoformat()) == ("resolve", "error_budget")


@pytest.mark.parametrize("template", [TEXT, HEADLINE])
def test_alertmanager_can_fill_in_the_texts_for_chat_and_mail(template, tmp_path):
    alerts = [{"Status": status, "Annotations": {"summary": f"It is {status}"}} for status in ("resolved", "firing")]
    (tmp_path / "alerts.json").write_text(json.dumps({"Status": "firing", "Alerts": alerts}))
    options = ["--template.glob=none", f"--template.text={template}", "--template.data=alerts.json"]
    message = subprocess.check_output([find_program("amtool"), "template", "render", *options], cwd=tmp_path, text=True)
    assert message.strip() == "It is firing"
