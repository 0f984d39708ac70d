"""Compares the demo's main pages with and without the code that hides withheld text."""

import argparse
from datetime import UTC, datetime

from bench import goals, machine
from bench.deployment import deploy
from bench.pages.visitors import OPEN_PAGES, measure_in_turns, start_visitor
from server.places import PROJECT

GOAL = 1.1
BASE = "/integrations/orders-to-payments"
PAGES = {
    "an API read": f"/api/v1{BASE}",
    "integrations": "/integrations/",
    "overview": f"{BASE}/",
    "design": f"{BASE}/design/",
    "live settings": f"{BASE}/live/",
    "design of a draft": "{draft}/design/",
    "review": "{review}/review/",
    "map": "/landscape/",
    "dead letters": "/dead-letters/",
    "search": "/search/?q=payments",
    "inbox": "/",
    "overview with checks": f"{BASE}/?show=checks",
    "changes": f"{BASE}/changes/",
    "problems": "/problems/",
    "account": "/account/",
    "audit log": "/trail/",
}
TEXT_COUNT = 10
SWITCH_OFF = """
from django.conf import settings
settings.MIDDLEWARE = [name for name in settings.MIDDLEWARE if "Withholding" not in name and "Advice" not in name]
settings.AUTHENTICATION_BACKENDS = ["django.contrib.auth.backends.ModelBackend"]
"""
WITHHOLD = f"""
from registry.models import Integration, Person
from registry.review import threads
from registry.withholding import acts
ivy = Person.objects.get(username="ivy")
revision = Integration.objects.filter(current__state="in_review").order_by("slug")[0].current
for number in range({TEXT_COUNT}):
    name = f"Made Upname{{number}}"
    threads.open_thread(revision, path="", text=f"Ask {{name}}.", by=ivy)
    acts.withhold(name, reason="A customer", by=ivy)
"""


def compare(rounds: int) -> dict[str, list[float]]:
    """Return the ratios of each page while nothing is withheld, and afterwards."""
    ratios: dict[str, list[float]] = {name: [] for name in PAGES}
    with deploy() as site:
        site.fill(PROJECT)
        with (
            start_visitor(site, SWITCH_OFF + OPEN_PAGES) as visit_plain,
            start_visitor(site, OPEN_PAGES) as visit,
        ):
            for withholds in (False, True):
                if withholds:
                    site.run("manage.py", "shell", "--no-imports", "-c", WITHHOLD)
                for name, url in PAGES.items():
                    ratios[name].append(measure_in_turns((visit_plain, url), (visit, url), rounds)[1])
    return ratios


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=21)
    options = parser.parse_args()
    ratios = compare(options.rounds)
    rows = "\n".join(f"| {name} | {before:.2f} | {after:.2f} |" for name, (before, after) in ratios.items())
    worst_ratios = {name: max(pair) for name, pair in ratios.items()}
    text = f"""## Pages with withheld text

`python -m bench.pages.withholding`, {datetime.now(UTC):%F}, on {machine.describe()}. Processor time of Python and \
PostgreSQL as a multiple of that without the masking code; medians of {options.rounds} requests in turns. The review \
and the audit log show all the texts' markers.

| page | nothing withheld | {TEXT_COUNT} texts withheld |
|---|---:|---:|
{rows}

{goals.name_misses(worst_ratios, GOAL)}
"""
    print(text)


if __name__ == "__main__":
    main()
