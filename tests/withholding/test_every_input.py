"""Types a key into each text input of every form and request body, and searches what was written and logged.

Mails and webhooks are sent from tables, so the tables cover them.
"""

import json
import logging
import re
from functools import partial
from urllib.parse import urljoin

import pytest
from django.db import connection, transaction
from django.db.models import Q
from django.utils import timezone
from model_bakery import baker

from registry.access.withholding.tables import EDITABLE
from registry.audit import webhook_queue
from registry.models import Integration, Membership, Person, Team, Webhook, Withholding
from tests import sample_data
from tests.access import company
from tests.console.browsing import read_fragment_form, sign_in
from tests.console.document.blocks import Window, parse
from tests.withholding.traces import KEY, MARK, find_tables

pytestmark = [pytest.mark.django_db, pytest.mark.long("sweeps")]
RECORDS = {"revision", "indexedparty", "indexedsystem", "indexedtopic", "indexedevent", "upload", "changesetentry"}
"""Records, and what is about to become one. They are never masked."""
SETTINGS = {"broker", "deadlettersource", "sourcedestination", "telemetryserver", "syntheticcheck", "namerule"}
"""Their values have to reach another server as they are, and can be edited."""
TEXT_INPUTS = "textarea[name], input[name]:not([type]), input[name][type=text]"
OUTGOING = re.compile(
    "brokers|telemetry|/sources|/look|dead-letters/(new|add)|single-sign-on|sign-out|/sessions|/connect/"
)
"""These would call another server, or end the session."""


class Judge:
    typed = KEY

    def __init__(self, caplog):
        person, self.side, _ = company.set_up("operator")
        person.groups.add(sample_data.get_group("lead-architects"))
        Membership.objects.create(person=person, team=Team.objects.get(slug="customer"), is_lead=True)
        baker.make(Webhook, kinds=list(webhook_queue.KINDS), url="http://127.0.0.1:9/", created_by=person)
        self.client, self.caplog = sign_in(person), caplog
        Window(self.client, "orders-to-loyalty").type("overview.purpose", "Something to submit.")
        self.leaks, self.accepted = {}, set()
        caplog.set_level(logging.INFO)

    def attempt(self, name, send):
        tables = set()

        def note_table(execute, sql, *arguments):
            tables.update(re.findall(r'(?:INSERT INTO|UPDATE) "?(registry_\w+)', str(sql)))
            return execute(sql, *arguments)

        self.caplog.clear()
        with transaction.atomic():
            with connection.execute_wrapper(note_table):
                response = send()
            if tables and response.status_code < 400:
                self.accepted.add(name)
            places = self.find_leaks(tables)
            transaction.set_rollback(True)
        if MARK in self.caplog.text:
            places.add("the log")
        if places:
            self.leaks[name] = sorted(places)

    def find_leaks(self, tables):
        places = find_tables(MARK, tables) - RECORDS - SETTINGS
        if not Integration.objects.filter(search_text__icontains=MARK).exists() and "registry_revision" in tables:
            places.discard("integration")  # It repeats the record's purpose and project.
        return places

    def require_no_leaks(self, at_least):
        print(f"{len(self.accepted)} inputs accepted the key:", *sorted(self.accepted), sep="\n")
        assert not self.leaks, "\n".join(f"{name}: {places}" for name, places in self.leaks.items())
        assert len(self.accepted) >= at_least


class WithheldJudge(Judge):
    """Withheld text reaches no table that is shown unmasked, and no name that an address is made from."""

    typed = "northwind"

    def __init__(self, caplog):
        super().__init__(caplog)
        Withholding.objects.create(text=self.typed, reason="A customer", by=Person.objects.all()[0], at=timezone.now())

    def find_leaks(self, tables):
        places = find_tables(self.typed, tables & {model._meta.db_table for model in EDITABLE})
        if Integration.objects.filter(Q(slug__icontains=self.typed) | Q(name__icontains=self.typed)).exists():
            places.add("integration")
        return places


def iter_forms(judge):
    urls = [judge.side.url(route) for route in company.iter_routes() if not route.startswith(("/api/", "/manual/"))]
    for integration in Integration.objects.filter(current__state="in_review"):
        urls.append(f"/integrations/{integration.slug}/review/")
    for url in urls:
        if not OUTGOING.search(url):
            page = judge.client.get(url).getvalue()
            for form in re.findall(rb"<form\b.*?</form>", page, re.DOTALL):
                yield url, parse(form.decode()).form


def fill_form(form):
    fields = read_fragment_form(form.decode_contents())
    for control in form.select("[required][name]"):
        options = [option["value"] for option in control.select("option[value]") if option["value"]]
        usual = {"date": "2099-01-01", "number": "1", "email": "someone@example.com"}.get(control.get("type"), "plain")
        fields[control["name"]] = fields.get(control["name"]) or control.get("value") or next(iter(options), usual)
    return fields


@pytest.mark.parametrize(("kind", "at_least"), [(Judge, 60), (WithheldJudge, 15)])
def test_no_form_lets_a_key_through(caplog, kind, at_least):
    judge, attempts = kind(caplog), {}
    for url, form in iter_forms(judge):
        for button in form.select("button:not([type=button])"):
            action = urljoin(url, button.get("formaction") or form.get("action", ""))
            if form.get("method") != "post" or OUTGOING.search(action):
                continue
            fields = fill_form(form) | {button.get("name", "button"): button.get("value", "")}
            # A username is what someone signs in with, so it can't be masked.
            for control in form.select(f":is({TEXT_INPUTS}):not([name=username])"):
                name = f"{action} {button.get('name', '')} {control['name']}"
                attempts[name] = partial(judge.client.post, action, fields | {control["name"]: judge.typed})
    for name, send in attempts.items():
        judge.attempt(name, send)
    judge.require_no_leaks(at_least)


def fill_body(shape, side):
    known = {"environment": "staging", "to": side.values["release"], "version": "1.0", "system": "loyalty-service"}
    body = {}
    for name in shape.get("required", ()):
        field = shape["properties"][name]
        usual = {"integer": 30, "array": [], "object": {}, "boolean": True}.get(field.get("type"), "plain")
        body[name] = known.get(name) or (field.get("enum") or field.get("examples") or [usual])[0]
    return body


@pytest.mark.parametrize(("kind", "at_least"), [(Judge, 35), (WithheldJudge, 5)])
def test_no_request_body_lets_a_key_through(caplog, kind, at_least):
    judge = kind(caplog)
    description = json.loads(judge.client.get("/api/schema/?format=json").content)
    for path, operations in description["paths"].items():
        url = judge.side.url(re.sub(r"\{(\w+)\}", r"<\1>", path)).replace("in-force", "draft")
        for method, operation in operations.items():
            schema = operation.get("requestBody", {}).get("content", {}).get("application/json", {}).get("schema", {})
            if "$ref" not in schema or OUTGOING.search(url):
                continue
            shape = description["components"]["schemas"][schema["$ref"].rpartition("/")[2]]
            headers = {"If-Match": judge.client.get(url.removesuffix("/submit")).get("ETag", "*")}
            for name, field in shape.get("properties", {}).items():
                if '"string"' in json.dumps(field):
                    typed = {"array": [judge.typed], "object": {"plain": judge.typed}}.get(
                        field.get("type"), judge.typed
                    )
                    body = json.dumps(fill_body(shape, judge.side) | {name: typed})
                    send = partial(judge.client.generic, method.upper(), url, body, "application/json", headers=headers)
                    judge.attempt(f"{method} {path} {name}", send)
    judge.require_no_leaks(at_least)


def walk(node):
    yield node
    if not node.is_value:
        for child in node:
            yield from walk(child)


def test_a_key_that_was_removed_from_any_field_leaves_no_trace(draft, ann):
    window, leaks = Window(sign_in(ann)), {}
    nodes = {node.pattern: node for node in walk(window.root) if node.is_value and isinstance(node.stored, str)}
    assert len(nodes) > 30
    for pattern, node in nodes.items():
        with transaction.atomic():
            for text in (KEY[:14], KEY, node.stored):
                window.type(node.address, text)
            if tables := find_tables(MARK):
                leaks[pattern] = tables
            transaction.set_rollback(True)
    assert leaks == {}
