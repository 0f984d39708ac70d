"""Compares a message through the SDKs for Java and Node.js with the template's steps, as bench.messages does."""

import argparse
import os
import sys
from datetime import UTC, datetime
from pathlib import Path

import psycopg

from bench import goals, machine
from server.demo.runtimes import build_java_classpath
from server.launching.embedded import find_postgres_bin
from server.places import PROJECT
from tests.postgres_servers import run_postgres

sys.path.extend([str(PROJECT / "sdk/python/src"), str(PROJECT / "sdk/contract")])
from integration_registry import schema

from tests.sdk.languages import install_node_packages, run_command

GOAL, RECEIVE_GOAL = 1.2, 1.1


def measure_ratios(message_count: int) -> tuple[dict[str, float], dict[str, float]]:
    """Return the ratios of `handle` to the steps, and of `receive` to `handle`."""
    install_node_packages()
    commands = (["java", "-cp", build_java_classpath("spring-boot-starter"), "Messages.java"], ["node", "messages.cjs"])
    ratios, receive_ratios = {}, {}
    with run_postgres(find_postgres_bin()) as url, psycopg.connect(url, autocommit=True) as database:
        database.execute(f"{schema('bench_events')}; CREATE TABLE bench_invoices (id text PRIMARY KEY)")
        # JDBC only takes credentials as parameters.
        address = f"postgresql://{url.rpartition('@')[2]}?user={database.info.user}&password={database.info.password}"
        for command in commands:
            for line in run_command([*command, address, str(message_count)], Path(__file__).parent).splitlines():
                name, ratio, receive_ratio = line.split("\t")
                ratios[name], receive_ratios[name] = float(ratio), float(receive_ratio)
    return ratios, receive_ratios


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--messages", type=int, default=6_000, help="the first half only warms up")
    options = parser.parse_args()
    ratios, receive_ratios = measure_ratios(options.messages)
    rows = "\n".join(f"| {name} | {ratio:.2f} | {receive_ratios[name]:.2f} |" for name, ratio in ratios.items())
    report = f"""## Messages through the SDKs for Java and Node.js

`python -m bench.consumers`, {datetime.now(UTC):%F}, on {machine.describe()}.
PostgreSQL on loopback, without fsync, at a load of {os.getloadavg()[0]:.1f}.
The time for a new message whose effect is one row, as a multiple of the template's steps in plain SQL and one
transaction. Those ignore the source. Medians of {options.messages // 2:,} pairs.

| transaction | `handle` | `receive` as a multiple of `handle` |
|---|---:|---:|
{rows}

`handle`: {goals.name_misses(ratios, GOAL)}
`receive`: {goals.name_misses(receive_ratios, RECEIVE_GOAL)}
In the second column, both sides parse the body. Without a source, `receive` stores a second row for the topic.
"""
    print(report)


if __name__ == "__main__":
    main()
