"""Writes releases to the registry in DATABASE_URL with its own services: `python -m tests.faults.writer`.

Reads one command per line from its input, and prints the result as a line of JSON.
"""

import json
import os
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

import django

os.environ.setdefault("DJANGO_SETTINGS_MODULE", "server.settings")
django.setup()

from django.db import Error, close_old_connections, connection  # noqa: E402

from registry.accounts import tokens  # noqa: E402
from registry.authoring import integrations  # noqa: E402
from registry.models import Environment, Integration, Person, Release, System, Token  # noqa: E402
from registry.releases import releases  # noqa: E402
from registry.review import submitting  # noqa: E402
from tests import sample_data  # noqa: E402

NAMES = ("orders-to-payments", "refunds", "vouchers", "invoices")
ended = threading.Event()
threads: list[threading.Thread] = []


def setup() -> dict[str, str]:
    """Create integrations that are in force, and a token that can read their settings."""
    leads = {name: sample_data.create_person(name, f"{name.title()} Lead") for name in ("cora", "paul", "ivy")}
    ada = sample_data.create_person("ada", "Ada Adams", group="administrators")
    ann = sample_data.create_person("ann", "Ann Archer", group="lead-architects")
    zoe = sample_data.create_person("zoe", "Zoe Zimmer", group="approvers")
    sample_data.create_catalog(by=ada, **leads)
    roles = {"author": ann, "consumer_lead": leads["cora"], "provider_lead": leads["paul"], "platform": leads["ivy"]}
    sign = sample_data.make_signer({**roles, "approver": zoe})
    for name in NAMES:
        integration = integrations.create(name=name.title(), slug=name, document=sample_data.build_document(), by=ann)
        assert integration.current is not None
        sign(submitting.submit(integration.current, by=ann, if_match=integration.current.etag, change_note="First"))
    return token()


def token() -> dict[str, str]:
    system, place = System.objects.get(slug="order-service"), Environment.objects.get(slug="production")
    ada = Person.objects.get(username="ada")
    issued, secret = tokens.issue_service(name="ci", system=system, environment=place, by=ada)
    return {"id": str(issued.pk), "token": secret}


def revoke(pk: str) -> dict[str, float]:
    tokens.revoke(Token.objects.get(pk=pk), by=Person.objects.get(username="ada"))
    return {"at": time.time()}


def publish(name: str) -> dict[str, Any]:
    place = Environment.objects.get(slug="production")
    integration = Integration.objects.select_related("in_force").get(slug=name)
    assert integration.in_force is not None
    release = releases.publish(integration.in_force, place, by=Person.objects.get(username="zoe"), reason="A test")
    return {"number": release.number, "etag": release.etag, "at": time.time()}


def write(count: str) -> dict[str, int]:
    """Start this number of writers, which run until the command `end`. Operations that fail because the database was
    killed are repeated.
    """
    ended.clear()
    for place in range(int(count)):
        threads.append(threading.Thread(target=_write, args=(NAMES[place % len(NAMES)],), daemon=True))
        threads[-1].start()
    return {"writers": len(threads)}


def _write(name: str) -> None:
    while not ended.is_set():
        try:
            publish(name)
        except Error:
            connection.close()
            ended.wait(0.1)
        ended.wait(0.05)
    connection.close()


def end() -> dict[str, Any]:
    ended.set()
    for thread in threads:
        thread.join()
    threads.clear()
    rows = Release.objects.filter(environment__slug="production").order_by("number")
    return {"releases": list(rows.values_list("number", "integration__slug"))}


COMMANDS: dict[str, Callable[..., Any]] = {
    command.__name__: command for command in (setup, token, revoke, publish, write, end)
}


def main() -> None:
    for line in sys.stdin:
        name, *arguments = line.split()
        close_old_connections()
        print(json.dumps(COMMANDS[name](*arguments)), flush=True)


if __name__ == "__main__":
    main()
