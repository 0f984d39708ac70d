"""Compares pages of the demo with those of an earlier release, on one database, with and without an outage."""

import argparse
import sys

from bench import goals, machine
from bench.deployment import deploy
from bench.pages.visitors import OPEN_PAGES, fill_with_commit, measure_in_turns, start_visitor

GOAL = 1.1
RELEASE_0_10 = "df321b261"
PATHS = ("/integrations/orders-to-payments/", "/integrations/orders-to-loyalty/", "/problems/")
REPORT = """
import os, time
from datetime import timedelta
from django.utils import timezone
from registry.models import Environment, Release, System
from registry.releases import instances
from registry.releases.instances import Breaker, Counters, IntegrationReport
from registry.monitoring import sampling
from registry.monitoring.promises import storing
now, calls, is_failing = timezone.now(), 1_000, bool(os.environ["IS_FAILING"])
production = Environment.objects.get(slug="production")
release = Release.objects.in_force().get(integration__slug="orders-to-payments", environment=production)
report = IntegrationReport(
    release=release.number,
    counters={"payments-api": Counters(calls, calls * is_failing, latency=(calls, *[0] * 13), refused=0, not_found=0)},
    breakers={"payments-api": Breaker("open" if is_failing else "closed", now)},
)
instances.report(
    system=System.objects.get(slug="order-service"), environment=production, instance=f"bench-{time.time_ns()}",
    sdk="bench", started_at=now - timedelta(seconds=30), integrations={"orders-to-payments": report}, now=now,
)
sampling.sample()
storing.refresh()
"""


def compare(commit: str, paths: list[str], rounds: int) -> dict[str, float]:
    ratios = {}
    with deploy() as site:
        old_code = fill_with_commit(site, commit)
        with start_visitor(site, OPEN_PAGES, old_code) as visit_old, start_visitor(site, OPEN_PAGES) as visit_new:
            for situation, is_failing in (("while calls work", ""), ("in an outage", "1")):
                for path in paths:
                    # An instance counts as silent after 90 seconds, so each page gets a new report.
                    site.run("manage.py", "shell", "--no-imports", "-c", REPORT, IS_FAILING=is_failing)
                    seconds, ratio = measure_in_turns((visit_old, path), (visit_new, path), rounds)
                    print(f"{path} {situation}: {seconds * 1_000:.0f} ms, {ratio:.2f} times {commit}", flush=True)
                    ratios[f"{path} {situation}"] = ratio
    return ratios


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("paths", nargs="*", default=PATHS, help="pages that both versions have")
    parser.add_argument("--against", metavar="COMMIT", default=RELEASE_0_10)
    parser.add_argument("--rounds", type=int, default=41)
    options = parser.parse_args()
    ratios = compare(options.against, options.paths, options.rounds)
    print(f"Processor time of Python and PostgreSQL, on {machine.describe()}. {goals.name_misses(ratios, GOAL)}")
    sys.exit(round(max(ratios.values()), 2) > GOAL)


if __name__ == "__main__":
    main()
