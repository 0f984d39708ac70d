"""Without a schema, an example of another shape is never harmless."""

import json
from typing import Any

import pytest

from registry.design.diff.verdicts import judge_records
from registry.design.record import documents

BODY: dict[str, Any] = {
    "amount": 49.9,
    "paid": True,
    "buyer": {"id": "7"},
    "lines": [{"sku": "a", "n": 1}, {"sku": "b", "n": 2}],
}
SCHEMA = '{"type": "object", "properties": {"amount": {"type": "number"}}}'
pytestmark = pytest.mark.parametrize("place", ["request", "response", "event", "frame"])


def build_record(place, example, schema=None):
    operation: dict[str, Any] = {"method": "POST", "path": "/refunds"}
    contract: dict[str, Any] = {"name": "api", "protocol": "rest", "operations": [operation]}
    document = {"contracts": [contract]}
    if place == "request":
        operation |= {"request_example": example, "request_schema": schema}
    elif place == "response":
        operation["responses"] = [{"status": 200, "body_example": example, "body_schema": schema}]
    elif place == "event":
        document["events"] = [{"name": "refund.DONE", "example": example, "data_schema": schema}]
    else:
        contract |= {
            "protocol": "websocket",
            "definition": {"frames": [{"name": "tick", "example": example, "body_schema": schema}]},
        }
    return documents.parse_stored(document)


def judge(place, example, old_schema=None, new_schema=None):
    return judge_records(build_record(place, json.dumps(BODY), old_schema), build_record(place, example, new_schema))


def iter_other_shapes(node):
    """Yield copies in which one field is added, removed, renamed or of another type."""
    yield None
    yield [node]
    yield 1 if isinstance(node, str | bool) else "text"
    if isinstance(node, dict):
        yield node | {"extra": 1}
        for name, child in node.items():
            others = {key: node[key] for key in node if key != name}
            yield others
            yield others | {name.upper(): child}
            yield from (others | {name: changed} for changed in iter_other_shapes(child))
    elif isinstance(node, list):
        yield from ([changed, *node[1:]] for changed in iter_other_shapes(node[0]))


def test_every_other_shape_is_not_compared(place):
    for example in (*map(json.dumps, iter_other_shapes(BODY)), "{}", "<refund/>", None):
        assert judge(place, example).name == "not_compared", example


def test_other_values_are_harmless(place):
    assert judge(place, json.dumps(BODY | {"amount": 3, "lines": BODY["lines"][:1]}, sort_keys=True)).name == "harmless"


def test_only_a_schema_with_fields_in_both_versions_takes_over(place):
    example = json.dumps(BODY).replace("amount", "amountCents")
    assert judge(place, example, SCHEMA, SCHEMA).name == "harmless"
    assert judge(place, example, None, SCHEMA).name == "not_compared"
    [sentence] = judge(place, example, '{"type": "object"}', '{"type": "object"}').not_compared
    assert "has another shape at amount, amountCents." in sentence
