"""Compares the processor time of the main pages with that of a released commit, on the same demo database."""

import argparse
import json
import os
import statistics
import subprocess
import sys
from collections import defaultdict
from datetime import UTC, datetime
from pathlib import Path

from bench import machine, performance
from bench.deployment import Deployment, deploy
from server.places import PROJECT

RELEASED = "307f565"
MAX_RATIO = 1.3
BASE = "/integrations/orders-to-payments"
SAME_PAGES = {
    "an API read": f"/api/v1{BASE}",
    "integrations": "/integrations/",
    "overview": f"{BASE}/",
    "design": f"{BASE}/design/",
    "live settings": f"{BASE}/live/",
    "editor of contracts": "{draft}/edit/contracts/",
    "review": "{review}/review/",
    "map": "/landscape/",
    "dead letters": "/dead-letters/",
    "search": "/search/?q=payments",
}
MERGED_PAGES = {
    "inbox": ("/", ["/", "/notices/"]),
    "overview with checks": (f"{BASE}/?show=checks", [f"{BASE}/", f"{BASE}/monitoring/", f"{BASE}/observations/"]),
    "changes": (f"{BASE}/changes/", [f"{BASE}/history/", f"{BASE}/live/releases/?environment=production"]),
    "problems": ("/problems/", ["/live/", "/alerts/", "/findings/", "/observations/"]),
    "account": ("/account/", ["/account/", "/account/security/"]),
}
"""The address of each, and those of the released pages that it replaces."""
PAGES = {name: (url, [url]) for name, url in SAME_PAGES.items()} | MERGED_PAGES
# Runs in both checkouts, so it only uses what both have.
MEASURE = """
import json, logging, os, statistics, time
from django.db import connection
from django.test import Client
from registry.models import Integration, Person
logging.disable(logging.INFO)
client = Client(headers={"Host": "127.0.0.1"})
client.force_login(Person.objects.get(username="ann"))
def find_base(state):
    return "/integrations/" + Integration.objects.filter(current__state=state).order_by("slug")[0].slug
def read_clock():
    with open(f"/proc/{connection.connection.info.backend_pid}/schedstat") as counter:
        return time.process_time() + int(counter.read().split()[0]) / 1e9
def measure(url):
    started = read_clock()
    assert client.get(url).status_code == 200, url
    return read_clock() - started
bases = {"draft": find_base("draft"), "review": find_base("in_review")}
def measure_all(urls):
    return sum(statistics.median([measure(url.format(**bases)) for _ in range(14)][5:]) for url in urls)
print(json.dumps({name: measure_all(urls) for name, urls in json.loads(os.environ["PAGES"]).items()}))
"""


def measure(site: Deployment, code: Path) -> dict[str, float]:
    pages = {name: [url] if code == PROJECT else released_urls for name, (url, released_urls) in PAGES.items()}
    output = site.run("manage.py", "shell", "--no-imports", "-c", MEASURE, code=code, PAGES=json.dumps(pages))
    return dict(json.loads(output.splitlines()[-1]))


def compare(commit: str, rounds: int) -> dict[str, float]:
    """Return the processor time of each page as a multiple of that in the commit."""
    ratios = defaultdict(list)
    with deploy() as site:
        released = site.home / "old"
        archive = subprocess.check_output(["git", "archive", "--prefix=old/", commit], cwd=PROJECT)
        subprocess.run(["tar", "x"], input=archive, cwd=site.home, check=True)
        site.fill(released)
        site.run("-m", "server", "migrate")
        for code in (released, PROJECT):
            site.run("manage.py", "collectstatic", "--no-input", code=code)
        for _ in range(rounds):
            old_seconds, new_seconds = measure(site, released), measure(site, PROJECT)
            for name in PAGES:
                ratios[name].append(new_seconds[name] / old_seconds[name])
    return {name: statistics.median(values) for name, values in ratios.items()}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--from", dest="commit", default=RELEASED)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--write", action="store_true", help="write the results to bench/results.md")
    options = parser.parse_args()
    ratios = compare(options.commit, options.rounds)
    rows = "\n".join(f"| {name} | {ratio:.2f} |" for name, ratio in ratios.items())
    text = f"""## Pages against a release

`python -m bench.pages.against_release`, {datetime.now(UTC):%F}, on {machine.describe()}, at a load of \
{os.getloadavg()[1]:.1f}. Processor time of Python and PostgreSQL for the demo's pages, as a multiple of that at \
{options.commit}; medians of {options.rounds} rounds in turns.
A merged page is compared with the sum of those it replaces.

| page | ratio |
|---|---:|
{rows}
"""
    print(text)
    if options.write:
        performance.write("bench.pages.against_release", text, performance.DETAILS)
    return int(max(ratios.values()) > MAX_RATIO)


if __name__ == "__main__":
    sys.exit(main())
