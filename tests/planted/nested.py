"""Runs pytest repeatedly, each time in a fork of this process: `python -m tests.planted.nested`.

The libraries, and packages in which no bug is planted, are already imported here. Each line of JSON on the input starts
a run, and the output is a line with its exit code.
"""

import gc
import importlib
import json
import os
import sys

import celery.app
import django.db.models
import django.forms
import django.template
import django.test
import django.urls
import graphql
import httpcore2
import hypothesis
import jsonschema
import markdown_it
import psycopg
import pydantic
import pytest
import redis
import yaml

PRELOADED_MODULES = (
    *(celery.app, django, graphql, httpcore2, hypothesis, jsonschema),
    *(markdown_it, psycopg, pydantic, pytest, redis, yaml),
)
EXTRA_MODULES = (
    *("amqp", "boto3", "confluent_kafka", "cryptography.hazmat.primitives.asymmetric.ed25519", "django.contrib.admin"),
    *("django.db.migrations", "httpx", "hypothesis.strategies", "nats", "pika", "pydantic.main", "requests"),
    *(
        "registry.releases.dialects",
        "registry.design.diff",
        "registry.exporting",
        "registry.importers",
        "registry.design.rules",
    ),
)


def main() -> int:
    for name in EXTRA_MODULES:
        importlib.import_module(name)
    gc.freeze()
    for line in sys.stdin:
        job = json.loads(line)
        child = os.fork()
        if not child:
            return run(**job)
        _, status = os.waitpid(child, 0)
        print(os.waitstatus_to_exitcode(status), flush=True)
    return 0


def run(log: str, arguments: list[str], environment: dict[str, str]) -> int:
    """Run pytest as `python -m pytest` would. Return the exit code."""
    with open(log, "wb") as output, open(os.devnull, "rb") as nothing:
        for number, file in enumerate((nothing, output, output)):
            os.dup2(file.fileno(), number)
    os.environ |= environment
    return int(pytest.main(arguments))


if __name__ == "__main__":
    sys.exit(main())
