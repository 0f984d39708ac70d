"""No form undoes a colleague's change.

The forms are found on the pages of all routes. Each is opened twice, one field is saved in the newer tab, and then the
older tab is saved. The judge is what the page shows afterwards. It knows nothing of the guard.
"""

import ast
import re
from dataclasses import dataclass
from typing import Any
from urllib.parse import urljoin

import pytest
from django.urls import reverse
from django.utils import timezone
from model_bakery import baker

from registry.accounts import tokens
from registry.authoring import lifecycle, lists
from registry.catalog import custom_fields
from registry.importing import followed_sources
from registry.importing.description_updates import Selection
from registry.models import (
    Alertmanager,
    Comment,
    DeadLetterSource,
    Environment,
    Integration,
    Observation,
    Organisation,
    Person,
    TelemetryServer,
    Token,
)
from registry.monitoring import synthetic_checks
from registry.notifications import webhooks
from registry.review import approvals
from server.places import PROJECT
from tests.access import company
from tests.awkward import tour
from tests.awkward.forms import SOON, get_type, list_controls
from tests.awkward.visitor import find_route, is_page, parse_page, undone
from tests.console.browsing import text
from tests.registry.importers.samples import PAYMENTS

NEW_ROWS = {
    *("approval-rule-new", "away", "broker-new", "broker-queues", "change-set-new", "connect", "custom-field-new"),
    *("environment-new", "integration-new", "redrive-new", "source-new", "token-personal", "token-rotate"),
    *("token-service", "webhook-new"),
}
VERSIONS = {"design-tick", "edit-yaml", "letter-edit", "live-change", "restore", "submit"}
"""These write a version of a draft or message, and their services compare it with the version that was read."""
PLANS = {"override-extend", "override-new", "release", "wait-longer"}
NO_EDITS = NEW_ROWS | VERSIONS | PLANS | {"list-columns"}
"""Forms that are filled in when they open, but send no stored row back. A list's columns come from its address."""
VIEWS_WITHOUT_EDITS = {
    *("corrections.discard", "destinations.source_destinations", "invitations.invite"),
    "new_integration._render_first_page",
    *("organisation.set_up", "organisation.set_up_with_first_account", "drafts_aside.put_aside", "sources.new"),
    "withholdings.search",
}


@dataclass
class Tab:
    url: str
    action: str
    element: Any

    @property
    def controls(self):
        return {control.name: control for control in list_controls(self.element) if get_type(control) != "hidden"}

    @property
    def name(self):
        return find_route(self.action).url_name

    def read(self):
        fields: dict[str, list[str]] = {name: [] for name in self.controls}
        for name, content in self.element.form_values():
            fields.setdefault(name, []).append(content.removeprefix("\n"))
        return fields

    def find_again(self, response):
        tabs = [tab for tab in list_tabs(response) if tab.action == self.action]
        return max(tabs, key=lambda tab: len(tab.controls.keys() & self.controls.keys()))


def list_tabs(response):
    url = response.wsgi_request.get_full_path()
    elements = [element for element in parse_page(response).forms if element.method == "POST"]
    return [Tab(url, urljoin(url, element.get("action", "")).partition("#")[0], element) for element in elements]


def find_filled_forms(client, urls):
    tabs: dict[Any, Tab] = {}
    for url in urls:
        response = client.get(url)
        if response.status_code == 200 and is_page(response):
            for tab in list_tabs(response):
                fields = tab.read()
                if any(any(fields[name]) for name in tab.controls):
                    tabs.setdefault((tab.name, min(tab.controls)), tab)
    return list(tabs.values())


def list_other_entries(tab, name):
    """Return what one could enter instead. An address keeps its server."""
    control, shown = tab.controls[name], tab.read()[name]
    kind, old_text = get_type(control), "".join(shown)
    options = [box.get("value", "on") for box in list_controls(tab.element) if box.name == name]
    if kind == "checkbox":
        return [sorted({*shown} ^ {option}) for option in options[:2]]
    if kind in ("radio", "select"):
        options = control.value_options if kind == "select" else options
        return [[option] for option in reversed(options) if option not in shown][:2]
    if kind == "number":
        return [[str(int(old_text or 0) + step)] for step in (1, 2)]
    if kind == "date":
        return [[SOON]]
    if kind == "password" or ("url" in name and not old_text.endswith("/path")):
        return []
    return [[old_text + ending] for ending in ("one", "two")]


def try_older_tab(client, tab, name):
    """Return the faults, or None if a colleague can't change this field alone."""

    def reload():
        return tab.find_again(client.get(tab.url)).read().get(name)

    shown, entries = tab.read(), list_other_entries(tab, name)
    if not entries or client.post(tab.action, shown | {name: entries[0]}).status_code != 302:
        return None
    if (saved := reload()) in (shown[name], None):
        return None
    own_entry = entries[1] if entries[1:] else shown[name]
    response = client.post(tab.action, shown | {name: own_entry})
    if response.status_code != 409 or reload() != saved:
        return [f"{tab.name}: {name} {'is undone' if reload() != saved else 'gives no conflict'}"]
    if get_type(tab.controls[name]) in ("text", "textarea") and " ".join(own_entry[0].split()) not in text(response):
        return [f"{tab.name}: the typed {name} is lost"]
    if client.post(tab.action, tab.find_again(response).read()).status_code != 302 or reload() != saved:
        return [f"{tab.name}: saving again doesn't keep {name}"]
    return []


@pytest.fixture
def urls(visitor, side, file_host, settings):
    """The pages of all routes, with a row for each that the demo lacks."""
    by, address = visitor.person, f"{file_host.url}/path"
    settings.WEBHOOK_NETWORKS = settings.SOURCE_NETWORKS
    by.is_superuser = True
    by.save()
    own, production = Integration.objects.get(slug=side.values["slug"]), Environment.objects.get(slug="production")
    for model in (Alertmanager, TelemetryServer):
        model.objects.update_or_create(environment=production, defaults={"url": address, "changed_at": timezone.now()})
    tokens.issue_personal(name="Script", person=by, by=by)
    Token.objects.update(pinned_release="0.8.0")
    lists.save(page="integrations", name="Mine", query="order=name", is_shared=False, by=by)
    DeadLetterSource.objects.update(stack_header="x-stack")
    Organisation.objects.update(name="Shop", has_open_enums=True, review_months={"high": 12})
    synthetic_checks.start(own, production, side.values["contract"], path="/health", by=by)
    lifecycle.deprecate(own, ends_on=timezone.localdate(), by=by)
    file_host.publish(PAYMENTS)
    followed = followed_sources.follow(own, url=f"{file_host.url}/api/openapi.yaml", selection=Selection(), by=by)
    colleague = Person.objects.get(username="ann")
    Person.objects.filter(pk=colleague.pk).update(is_staff=True)
    unknown_call = baker.make(
        Observation,
        state="undesigned",
        environment=production,
        consumer="web",
        provider="pay",
        unknown_names={"web": "order-service"},
    )
    rows = {
        "people/key": colleague,
        "comments/key": baker.make(Comment, thread_id=side.values["threads/key"], by=by, text="Why?"),
        "custom-fields/key": custom_fields.save(slug="site", name="Site", subject="system", kind="text", by=by),
        "webhooks/key": webhooks.save(
            name="Chat", url=address.replace("http:", "https:"), kinds=["review.signed", "contract.broken"], by=by
        )[0],
        "approval-rules/key": approvals.save_rule(
            name="Short", weight=500, minimums={"author": 1, "approver": 1}, by=by
        ),
    }
    side = company.Side(side.values | {name: row.pk for name, row in rows.items()})
    routes = [route for route in company.iter_routes() if not route.startswith("/api/") and "/exports/" not in route]
    return [
        reverse("observed-name", args=[unknown_call.pk, "consumer"]),
        f"/integrations/{own.slug}/sources/new/?source={followed.pk}",
        *tour.list_urls(side, routes),
    ]


@pytest.mark.long("sweeps")
@pytest.mark.parametrize("field_count", [1, pytest.param(None, marks=pytest.mark.long("sweeps"), id="all")])
def test_an_older_tab_undoes_nothing(visitor, urls, field_count):
    tabs = find_filled_forms(visitor.client, urls)
    faults: list[Any] = []
    for tab in tabs:
        if tab.name in NO_EDITS:
            continue
        tried_count = 0
        for name in tab.controls:
            with undone():
                field_faults = try_older_tab(visitor.client, tab, name)
            faults += field_faults or []
            tried_count += field_faults is not None
            if tried_count == field_count:
                break
        if not tried_count:
            faults.append(f"{tab.name}: no field could be changed. If it edits no row, list it in NO_EDITS")
    assert faults == []
    assert {tab.name for tab in tabs} >= {"source-settings", "synthetic-check", *NO_EDITS}


@pytest.mark.long("sweeps")
def test_a_view_that_fills_in_a_form_uses_the_guard():
    """This also finds the forms of rows that the demo lacks."""
    unguarded = set()
    for file in (PROJECT / "console").rglob("*.py"):
        source = file.read_text()
        functions = [node for node in ast.parse(source).body if isinstance(node, ast.FunctionDef)]
        for function in functions if "initial=" in source or "instance=" in source else ():
            code = ast.unparse(function)
            if re.search(r"Form\b.*\b(initial|instance)=", code) and not re.search(r"edit_pages|older_tabs", code):
                unguarded.add(f"{file.stem}.{function.name}")
    assert unguarded == VIEWS_WITHOUT_EDITS
