"""A row with "Alert engineering" offers the alert on refused calls."""

from pathlib import Path

import pytest

from registry.authoring import integrations
from registry.design.record import documents
from registry.design.rules import check
from registry.importers.base import ImportOptions
from registry.importers.documents import design_document
from tests.console.browsing import sign_in
from tests.console.document.blocks import PlainForm, parse

CODE = "refusal-alert-missing"
LABEL = "Add the alert on refused calls"
COVERAGE = "It covers 401, 403 and 429 together, or their codes in gRPC and GraphQL"


def list_hints(statuses, protocol="rest", metrics=()):
    errors = [{"status": status, "action": "alert_and_stop"} for status in statuses]
    document = {"contracts": [{"protocol": protocol, "errors": errors}], "monitoring": {"metrics": list(metrics)}}
    return [finding for finding in check(documents.parse(document)) if finding.code == CODE]


@pytest.mark.long("document")
def test_one_click_adds_the_alert_and_removes_the_hint(draft, ann):
    text = Path(__file__).with_name("filled.txt").read_text(encoding="utf-8")
    document = design_document.read(text, ImportOptions()).document
    integration = integrations.create(name="Filled", slug="filled", document=document, by=ann)
    before = integration.revisions.get().record.monitoring.metrics
    client = sign_in(ann)
    url = "/integrations/filled/design/"
    form = parse(client.get(url).content).find("button", value=LABEL).find_parent("form")
    fields = {field["name"]: field.get("value", "") for field in form.select("input[name]")}
    client.post(form["action"], PlainForm(ann, "sla", slug="filled").fields | fields | {"text": LABEL})
    *others, added = documents.parse(integration.revisions.get().document).monitoring.metrics
    assert (tuple(others), added.name) == (before, "integration_filled_calls_refused_percent")
    assert LABEL not in client.get(url).content.decode()


@pytest.mark.parametrize(("protocol", "status"), [("rest", "401"), ("rest", "4xx"), ("grpc", "PERMISSION_DENIED")])
def test_a_refusal_gets_the_hint(protocol, status):
    [hint] = list_hints([status], protocol)
    assert (hint.severity, hint.repair.label) == ("hint", LABEL)


@pytest.mark.parametrize(("protocol", "hints"), [("graphql", 1), ("rest", 0)])
def test_a_refusing_code_only_gets_the_hint_in_graphql(protocol, hints):
    errors = [{"status": "200", "code": "FORBIDDEN", "action": "alert_and_stop"}]
    findings = check(documents.parse({"contracts": [{"protocol": protocol, "errors": errors}]}))
    assert [finding.message.split()[0] for finding in findings if finding.code == CODE] == ["FORBIDDEN"] * hints


def test_the_alert_is_not_offered_for_what_it_does_not_count():
    assert list_hints(["501"]) == []
    assert list_hints(["403"], "websocket") == []
    [hint] = list_hints(["401", "403", "501"])
    assert hint.fix.endswith(f"{COVERAGE}, but not 501.")


def test_a_metric_without_a_threshold_is_not_added_twice():
    [hint] = list_hints(["403"], metrics=[{"name": "integration_a_calls_refused_percent"}])
    assert hint.repair is None
