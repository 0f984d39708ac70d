"""The consumers that are judged. Each function builds its program if necessary, and returns the command."""

import sys
from collections.abc import Callable

from server.demo.runtimes import SMALL_JVM, build_java_classpath
from server.places import PROJECT
from tests.sdk.languages import install_node_packages, require_java


def build_python_command(kind):
    script = PROJECT / "sdk/contract/consumer_python.py"
    return ["env", f"PYTHONPATH={PROJECT / 'sdk/python/src'}", sys.executable, str(script), kind]


def build_java_command(kind):
    require_java()
    return [
        "java",
        *SMALL_JVM,
        "-cp",
        build_java_classpath("spring-boot-starter"),
        "integrationregistry.ConsumerHarness",
        kind,
    ]


def build_node_command(kind):
    install_node_packages()
    return ["node", str(PROJECT / "sdk/node/test/consumer-harness.js"), kind]


CONSUMERS: dict[str, Callable[[], list[str]]] = {
    "django": lambda: build_python_command("django"),
    "psycopg": lambda: build_python_command("psycopg"),
    "psycopg-async": lambda: build_python_command("psycopg-async"),
    "sqlalchemy": lambda: build_python_command("sqlalchemy"),
    "sqlalchemy-async": lambda: build_python_command("sqlalchemy-async"),
    "java-spring": lambda: build_java_command("spring"),
    "java-jdbc": lambda: build_java_command("jdbc"),
    "node-pool": lambda: build_node_command("pool"),
    "node-client": lambda: build_node_command("client"),
}
