"""Runs in the Django shell of either checkout. Reads the name of a task, and prints its processor time."""

import itertools
import logging
import sys
from collections.abc import Callable
from typing import Any
from urllib.parse import urlencode

from django.db import connection
from django.test import Client
from django.urls import is_valid_path

from bench.pages.processor_time import make_clock
from registry.models import Integration, Person
from registry.services.authoring import integrations
from tests.console.browsing import form, read_fragment_form

SCRIPT = {"HX-Request": "true"}
FORM = "application/x-www-form-urlencoded"
RETRIES = "contracts.0.policy.retry.attempt_timeout_ms"
HAS_BLOCKS = bool(is_valid_path("/integrations/a/design/open/"))
Request = Callable[[], Any]


class Visitor:
    """Each method prepares the request that is measured. Each checkout has records of its own."""

    def __init__(self) -> None:
        self.ann = Person.objects.get(username="ann")
        self.client = Client(headers={"Host": "127.0.0.1"})
        self.client.force_login(self.ann)
        self.timeouts = itertools.count(1_000)
        self.draft = self.copy_payments("draft")
        self.by_size = {size: self.copy_payments(size, int(size)) for size in ("20", "200")}

    def copy_payments(self, name: str, operation_count: int = 0) -> str:
        version = Integration.objects.get(slug="orders-to-payments").in_force
        assert version is not None
        contract = version.document["contracts"][0]
        for number in range(len(contract["operations"]), operation_count):
            contract["operations"].append(contract["operations"][0] | {"name": f"op-{number}", "path": f"/op/{number}"})
        slug = f"{'blocks' if HAS_BLOCKS else 'forms'}-{name}"
        integrations.create(name=slug, slug=slug, document=version.document, by=self.ann)
        return f"/integrations/{slug}"

    def open(self, block: str) -> Request:
        if not HAS_BLOCKS:
            return self.get(f"{self.draft}/edit/contracts/")
        query = {"block": f"contracts[payments-api].{block}"}
        return lambda: self.client.get(f"{self.draft}/design/open/", query, headers=SCRIPT)

    def save(self, block: str) -> Request:
        page = self.open(block)()
        if HAS_BLOCKS:
            url, fields = "design/save/", read_fragment_form(page.json()["body"].partition(">")[2])
        else:
            url, fields = "edit/contracts/autosave/", form(page, "sheet")
        body = urlencode(fields | {RETRIES: next(self.timeouts)})
        return lambda: self.client.post(f"{self.draft}/{url}", body, FORM, headers=SCRIPT)

    def read(self, size: str) -> Request:
        return self.get(f"{self.by_size.get(size, self.draft)}/design/")

    def get(self, url: str) -> Request:
        return lambda: self.client.get(url)

    def comment(self, slug: str) -> Request:
        """Without blocks, a comment leads back to the whole review."""
        fields = {"path": "overview.purpose", "text": "Why?"}
        headers = SCRIPT if HAS_BLOCKS else {}
        return lambda: self.client.post(f"/integrations/{slug}/threads/", fields, headers=headers, follow=True)


def main() -> None:
    logging.disable(logging.INFO)
    visitor, read_clock = Visitor(), make_clock(connection)
    for line in sys.stdin:
        task, argument = line.split()
        request = getattr(visitor, task)(argument)
        started = read_clock()
        response = request()
        seconds = read_clock() - started
        assert response.status_code == 200, line
        assert task != "save" or response.json()["state"] == "saved"
        print(seconds, flush=True)


if __name__ == "__main__":
    main()
