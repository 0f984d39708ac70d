"""Records with differing values get the same edit by hand. Copying gives the same record, or leaves it out."""

import json
import random
from collections import Counter
from copy import deepcopy

import pytest

from registry.design.change_sets.copying import copy_change
from registry.design.change_sets.edits import DoesNotFit, apply_edits
from registry.design.record import documents

AUTHOR = {
    "scopes": ["read"],
    "statuses": [500, 429],
    "groups": ["shop"],
    "read_ms": 2_000,
    "scheme": "http",
    "host": "pay.example.com",
    "path": "/v1",
    "properties": {"id": "string", "sum": "integer"},
    "required": ["id"],
    "fields": ["id"],
}
OTHERS: dict[str, list[object]] = {
    "scopes": [[], ["read", "refund"], ["v2"]],
    "statuses": [[429], [503, 500], []],
    "groups": [["stock"], ["stock", "shop"]],
    "read_ms": [200, None, 1_500],
    "scheme": ["https"],
    "host": ["eu.pay.example.com", "gateway.example.com"],
    "path": ["/v2", "/eu/v1", "", "/v1/"],
    "properties": [{"id": "string", "own": "boolean"}, {"id": "integer", "sum": "integer"}, {"tax": "string"}],
    "required": [[], ["sum", "id"]],
    "fields": [["own", "id"], ["own"]],
}


def add(new):
    return lambda items: list(dict.fromkeys([*items, new]))


EDITS = [
    ("scopes", add("v2")),
    ("scopes", lambda scopes: [scope for scope in scopes if scope != "read"]),
    ("statuses", add(504)),
    ("groups", add("audit")),
    ("groups", lambda groups: [group.replace("shop", "store") for group in groups]),
    ("read_ms", lambda _: 1_500),
    ("scheme", lambda _: "https"),
    ("host", lambda host: host.replace("pay.", "payments.")),
    ("path", lambda path: path.replace("v1", "v3")),
    ("properties", lambda types: {"tax": "integer"} | types),
    ("properties", lambda types: {name: kind for name, kind in types.items() if name != "sum"}),
    ("required", add("tax")),
    ("fields", add("tax")),
]


def build_record(facts):
    schema: dict[str, object] = {"properties": {name: {"type": kind} for name, kind in facts["properties"].items()}}
    if facts["required"]:
        schema["required"] = facts["required"]
    avro = {"type": "record", "name": "Paid", "fields": [{"name": name, "type": "long"} for name in facts["fields"]]}
    contract = {
        "name": "api",
        "protocol": "rest",
        "provider": "pay",
        "authentication": {"scopes": facts["scopes"]},
        "base_urls": [
            {"environment": "production", "url": "{scheme}://{host}{path}".format(**facts)},
            {"environment": "staging", "url": "https://staging.example.com"},
        ],
        "policy": {"retry": {"retry_on_statuses": facts["statuses"]}, "timeouts": {"read_ms": facts["read_ms"]}},
    }
    event = {"name": "paid", "data_schema": json.dumps(schema), "avro_schema": json.dumps(avro, indent=2)}
    topic = {"name": "orders", "consumer_groups": facts["groups"]}
    return documents.parse({"contracts": [contract], "events": [event], "topics": [topic]})


def to_plain(record):
    document = documents.dump(record)
    document["events"][0]["data_schema"] = json.loads(document["events"][0]["data_schema"])
    return document


def edit_by_hand(facts, edits):
    facts = deepcopy(facts)
    for name, edit in edits:
        facts[name] = edit(facts[name])
    return facts


@pytest.mark.long("authoring")
def test_a_copy_equals_the_edit_by_hand():
    chance = random.Random(1)
    outcomes: Counter[str] = Counter()
    for _ in range(400):
        edits = chance.sample(EDITS, chance.randint(1, 3))
        own = AUTHOR | {name: chance.choice(OTHERS[name]) for name in chance.sample(list(OTHERS), 4)}
        expected, target = edit_by_hand(own, edits), build_record(own)
        try:
            copy = copy_change(build_record(AUTHOR), build_record(edit_by_hand(AUTHOR, edits)), target)
        except DoesNotFit:
            copy = None
        if copy is None or copy.questions:
            assert any(own[name] != AUTHOR[name] for name, _ in edits)
            outcomes["left out"] += 1
            continue
        assert to_plain(apply_edits(target, copy.edits)) == to_plain(build_record(expected))
        changed = [name for name in own if expected[name] != own[name]]
        if any(own[name] != AUTHOR[name] or name in ("scopes", "groups") for name in changed):
            assert copy.doubts, changed
        outcomes["asked" if copy.doubts else "ticked"] += 1
    assert 10 < outcomes["left out"] < min(outcomes["asked"], outcomes["ticked"])


@pytest.mark.parametrize(
    ("name", "texts", "reason"),
    [
        ("proto_schema", ["message A {}", "message B {}", "message C {}"], "it has another text"),
        ("data_schema", ["{}", '{"a": 1}', None], "it has none"),
        ("data_schema", ["{}", '{"a": 1}', '{"a": true}'], "it differs at a"),
        ("data_schema", ["{}", '{"a": 1}', '{"b": 0.10000000000000000001}'], "without a loss"),
        ("data_schema", ["{}", '{"a": 1}', "{"], "without a loss"),
        ("example", ['{"fields": [1]}', '{"fields": [2]}', '{"fields": [3]}'], "it differs at fields"),
    ],
)
def test_an_unclear_change_names_its_reason(name, texts, reason):
    records = (documents.parse({"events": [{"name": "paid", name: text}]}) for text in texts)
    with pytest.raises(DoesNotFit, match=reason):
        copy_change(*records)


def test_a_location_that_is_no_url_is_left_out():
    contract = {"name": "files", "protocol": "file", "provider": "bank"}
    locations = ("sftp://old/in", "sftp://new/in", "the shared drive")
    records = (documents.parse({"contracts": [contract | {"definition": {"location": text}}]}) for text in locations)
    with pytest.raises(DoesNotFit, match="another form"):
        copy_change(*records)


def test_a_new_topic_with_the_authors_group_is_asked_about():
    empty, with_topic = documents.parse({}), documents.parse({"topics": [{"name": "a", "consumer_groups": ["shop"]}]})
    assert copy_change(empty, with_topic, empty).doubts == ["Each consumer has its own value: Topics › a."]


@pytest.mark.parametrize(("name", "is_own"), [("retry_on_statuses", False), ("delays_ms", True)])
def test_another_order_is_an_own_value_only_where_it_matters(name, is_own):
    policies = [{"retry": {name: numbers}} for numbers in ([500, 429], [429, 503], [429, 500])]
    records = (documents.parse({"contracts": [{"name": "api", "policy": policy}]}) for policy in policies)
    assert bool(copy_change(*records).doubts) == is_own
