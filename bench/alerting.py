"""Counts the requests and queries for reading what real servers have loaded. Needs Prometheus and Alertmanager."""

import argparse
from datetime import UTC, datetime

from bench import machine, performance
from bench.deployment import deploy

SIZES = (100, 1_000)
MEASURE = """
import json, os, shutil, tempfile, time, yaml
from pathlib import Path
from unittest.mock import patch
from django.db import connection
from django.test.utils import CaptureQueriesContext
from django.utils import timezone
from bench.pages import load
from registry.formats import monitoring
from registry.models import Alertmanager, Environment, LoadedRules, TelemetryServer
from registry.outgoing import outgoing_http
from registry.services.monitoring import designs
from registry.services.monitoring.alerting import alertmanager_reading, rule_reading
from server.demo import alerting
from server.launching.ports import find_free_port
load.fill(int(os.environ["COUNT"]), lambda *_: None)
subjects, home = list(designs.iter_subjects()), Path(os.environ["FOLDER"])
rules, routes = ("".join(monitoring.find(name).write(subjects)) for name in ("prometheus-rules", "alertmanager"))
ports = find_free_port(), find_free_port()
urls = [f"http://127.0.0.1:{port}" for port in ports]
(home / "rules.yml").write_text(rules)
(home / "prometheus.yml").write_text('{rule_files: [rules.yml], global: {evaluation_interval: 30s}}')
routes = alerting.build_alertmanager_config(yaml.load(routes, yaml.CSafeLoader), urls[0], urls[0], "unused")
(home / "routes.yml").write_text(json.dumps(routes))
command = [shutil.which("prometheus"), f"--config.file={home}/prometheus.yml", f"--storage.tsdb.path={home}/series"]
alerting.start_server(command, ports[0], home / "prometheus.log")
alerting.start_alertmanager(alerting.find_alertmanager(), home / "routes.yml", ports[1], home / "alertmanager.log")
columns = {"environment": Environment.objects.filter(is_production=True)[0], "changed_at": timezone.now()}
prometheus = TelemetryServer.objects.create(url=urls[0], **columns)
alertmanager = Alertmanager.objects.create(url=urls[1], **columns)
time.sleep(40)
with patch.object(outgoing_http, "send", wraps=outgoing_http.send) as send, CaptureQueriesContext(connection) as sql:
    started = time.process_time()
    rule_reading.read(prometheus.pk)
    alertmanager_reading.read(alertmanager.pk)
    seconds = time.process_time() - started
assert LoadedRules.objects.count() == len(subjects) and Alertmanager.objects.get().read_at
print(f"{len(subjects):,} | {send.call_count} | {len(sql)} | {seconds:.2f}")
"""


def measure(count: int) -> str:
    with deploy() as site:
        site.run("manage.py", "migrate")
        site.environment.update(COUNT=str(count), FOLDER=str(site.home), TELEMETRY_NETWORKS="127.0.0.0/8")
        return site.run("manage.py", "shell", "--no-imports", "-c", MEASURE).splitlines()[-1]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--write", action="store_true", help="write the results to the docs")
    options = parser.parse_args()
    rows = "\n".join(f"| {count:,} | {measure(count)} |" for count in SIZES)
    text = f"""## Reading loaded alerts

`python -m bench.alerting`, {datetime.now(UTC):%F}, on {machine.describe()}. The first reading of a real Prometheus \
and Alertmanager that have the generated files.

| integrations | with rules | requests | queries | the worker's processor time in s |
|---:|---:|---:|---:|---:|
{rows}
"""
    print(text)
    if options.write:
        performance.write("bench.alerting", text, performance.DETAILS)


if __name__ == "__main__":
    main()
