"""Runs in the Django shell. Reads the name of a task, and prints its processor time or its bytes."""

import copy
import html
import itertools
import json
import logging
import os
import re
import sys

from django.db import connection
from django.test import Client

from bench.pages.processor_time import make_clock
from registry.authoring import integrations
from registry.models import Integration, Person

SCRIPT = {"HX-Request": "true"}


class DraftPage:
    """Creates a draft, and requests it as a browser would. Each method returns the bytes sent and received."""

    def __init__(self, size: str) -> None:
        ann = Person.objects.get(username="ann")
        self.client = Client(headers={"Host": "127.0.0.1"})
        self.client.force_login(ann)
        version = Integration.objects.get(slug="orders-to-payments").in_force
        assert version is not None
        contract = version.document["contracts"][0]
        if size != "usual":
            copies = [contract | {"name": f"api-{number}"} for number in range(1, int(size))]
            version.document["contracts"] = [contract, *copies]
        slug = f"draft-{size}-{os.getpid()}"
        integrations.create(name=slug, slug=slug, document=version.document, by=ann)
        self.url = f"/integrations/{slug}/design/"
        self.seen = str(contract["policy"]["retry"]["attempt_timeout_ms"])
        self.timeouts = itertools.count(int(self.seen) + 1)
        page = self.client.get(self.url).text
        self.version = html.unescape(re.findall('data-state="(draft[^"]*)"', page)[0])
        self.remarks = read_remarks(page)

    def read(self) -> int:
        response = self.client.get(self.url)
        assert response.status_code == 200
        return len(response.content)

    def edit(self) -> int:
        text = str(next(self.timeouts))
        typed = {"place": "contracts.~0.policy.retry.attempt_timeout_ms", "text": text, "seen": self.seen}
        page = {"version": self.version, "remarks": self.remarks}
        body = json.dumps({"edits": [{"key": text, "texts": [typed]}], "page": page})
        response = self.client.post(f"{self.url}edits/", body, "application/json", headers=SCRIPT)
        reply = response.json()
        assert reply["outcomes"][0]["saved"]
        self.seen, self.version = text, reply["version"]
        for place, block in reply["blocks"].items():
            self.remarks.pop(place, None)
            self.remarks |= read_remarks(block)
        return len(body) + len(response.content)


def read_remarks(markup: str) -> dict[str, str]:
    return dict(re.findall('data-block="([^"]*)"[^>]* data-remarks="([^"]*)"', markup))


def main() -> None:
    logging.disable(logging.INFO)
    pages = {size: DraftPage(size) for size in ("usual", "1", "10", "42")}
    pages["approved"] = copy.copy(pages["usual"])
    pages["approved"].url = "/integrations/orders-to-payments/design/"
    read_clock = make_clock(connection)
    for line in sys.stdin:
        task, size = line.split()
        if task == "bytes":
            print(pages[size].edit(), flush=True)
            continue
        started = read_clock()
        getattr(pages[size], task)()
        print(read_clock() - started, flush=True)


if __name__ == "__main__":
    main()
