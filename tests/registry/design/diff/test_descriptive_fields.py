"""Only the declared fields describe, and no setting, alert or verdict follows from them."""

import json
from typing import Any

import pytest
import yaml

from registry.delivery.document import extract_served_part
from registry.design.alerts.routes import plan_alerts
from registry.design.diff import judge_records
from registry.design.diff.wording import name_binding_change
from registry.design.record import DesignRecord, documents
from tests.registry.design.diff.changed_fields import (
    DECLARED,
    FULL,
    is_wording_change,
    iter_leaves,
    list_changed_records,
    render_outputs,
)
from tests.registry.design.rules.sample import edit_sample

DESCRIPTIVE = {
    *("Overview.project", "Party.contact", "Topology.provider_store", "Topology.alert_system"),
    *("Tracing.tool", "Tracing.dashboard_url", "AlertRoute.escalation", "Scenario.expected"),
}


def drop_descriptions(node: Any) -> Any:
    """An alert's description quotes the escalation for its reader."""
    if isinstance(node, list):
        return [drop_descriptions(element) for element in node]
    if isinstance(node, dict):
        return {name: drop_descriptions(value) for name, value in node.items() if name != "description"}
    return node


def observe(record: DesignRecord) -> dict[str, Any]:
    outputs = render_outputs(record)
    for name in ("prometheus-rules", "prometheus-rule-tests", "prometheus-rule-resources"):
        outputs[name] = json.dumps(drop_descriptions(list(yaml.load_all(outputs[name], yaml.CSafeLoader))))
    plan = plan_alerts(record, "orders")
    outputs["receivers"] = {alert.key: plan.list_receivers(alert) for alert in plan.alerts}
    outputs["served part"] = extract_served_part(record, "production")
    return outputs


@pytest.mark.long("review")
def test_of_all_fields_only_the_listed_ones_describe_and_nothing_follows_from_them() -> None:
    observed = observe(FULL)
    assert any(observed["receivers"].values())
    seen_fields = set()
    for field, pointer, stated in iter_leaves():
        seen_fields.add(field)
        for changed in list_changed_records(pointer, stated):
            is_free = not name_binding_change(FULL, changed, frees_descriptive=True)
            assert is_free == (field in DESCRIPTIVE | DECLARED), pointer
            if field in DESCRIPTIVE:
                assert not is_wording_change(FULL, changed), pointer
                assert observe(changed) == observed, pointer
                assert judge_records(FULL, changed).effects == [], pointer
    assert seen_fields >= DESCRIPTIVE


@pytest.mark.parametrize(
    ("edits", "reason"),
    [
        ({"parties.0.contact": "https://chat.example.com/other"}, ""),
        ({"monitoring.tracing.dashboard_url": "https://other.example.com/d/1"}, ""),
        ({"overview.project": "See https://other.example.com"}, "a link in “Overview › Project” has changed"),
        ({"overview.purpose": "Ask eve@example.com"}, "a link in “Overview › Purpose” has changed"),
        ({"overview.project": "Other", "overview.criticality": "low"}, "“Overview › Criticality” has changed"),
        (
            {"overview.criticality": "low", "sla.support_hours": "Never"},
            "“Overview › Criticality” and 1 more have changed",
        ),
        ({"contracts.0.policy.timeouts.read_ms": 1_234}, "“Contracts › payments-api › Read timeout” has changed"),
        ({}, "no text of the record has changed"),
    ],
    ids=str,
)
def test_the_binding_change_is_named(edits: dict[str, Any], reason: str) -> None:
    before, after = documents.parse(edit_sample({})), documents.parse(edit_sample(edits))
    assert name_binding_change(before, after, frees_descriptive=True) == reason


def test_notes_that_define_the_protocol_still_bind() -> None:
    soap = {"notes": [{"title": "Operations"}], "contracts.0.protocol": "soap"}
    before, after = (documents.parse(edit_sample(soap | {"notes.0.text": text})) for text in ("GetStock", "GetAll"))
    assert name_binding_change(before, after, frees_descriptive=True) == "the notes may define the interface"
