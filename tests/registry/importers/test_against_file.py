"""Each fact of an operation or a message is in the record, or the report lists it. A plain reading is the judge."""

import json
import random

import pytest
import yaml

from registry.design.record import documents
from registry.design.rules import check
from registry.importers import ImportOptions, read

from .corpus import sample
from .described_calls import FLOW, KEY, READ, SCHEMES, WRITE, describe_calls, describe_place
from .plain_reading import list_silent_differences
from .public_files import EXPECTED

SECURITIES = [[], [READ], [WRITE], [KEY], [KEY, READ], [KEY | WRITE], [{}, KEY], [{"token": []}], [{"digest": []}]]
SLOT = {"type": "object", "properties": {"slot": {"type": "integer"}}}
ATTRIBUTES = {"properties": {"specversion": {"const": "1.0"}, "type": {"type": "string"}}}
EXTENDED = {"allOf": [ATTRIBUTES, {"properties": {"type": {"const": "com.example.booked"}, "data": SLOT}}]}
CLOUD_EVENT = {"specversion": "1.0", "id": "1", "type": "com.example.booked", "source": "/slots", "data": {"slot": 1}}
MESSAGES = [
    {"payload": SLOT, "examples": [{"payload": {"slot": 1}}, {"payload": {"slot": 2}}]},
    {"payload": SLOT, "examples": [{"payload": '{"slot": 1}'}]},
    {"payload": SLOT, "headers": {"properties": {"ce_specversion": {}}}},
    {"payload": EXTENDED, "examples": [{"payload": CLOUD_EVENT}]},
    {"$ref": "#/components/messages/shared"},
]


def describe_messages(channels, protocol="kafka", **server):
    server |= {"url": "{region}.example.com", "protocol": protocol, "variables": {"region": {"default": "eu"}}}
    components = {"securitySchemes": SCHEMES, "messages": {"shared": {"payload": SLOT}}}
    parts = {"servers": {"main": server}, "channels": channels, "components": components}
    return {"asyncapi": "2.6.0", "info": {"title": "Slots"}} | parts


def pick_fields(chance, **choices):
    return {name: chance.choice(options) for name, options in choices.items() if chance.random() < 0.6}


def generate_calls(chance):
    examples = [{"a": {"value": {"slot": slot}}, "b": {"value": {"slot": 2}}} for slot in (1, "wrong")]
    examples.append({"a": {"externalValue": "slot.json"}})
    key, server = {"name": "Idempotency-Key", "in": "header"}, {"url": "https://files.example.com"}
    paths = {}
    for path in ("/a", "/b", "/c"):
        body = {"content": {"application/json": {"schema": SLOT} | pick_fields(chance, examples=examples)}}
        operation = pick_fields(
            chance, security=SECURITIES, parameters=[[key]], servers=[[server]], **{"x-timeout": [90]}
        )
        operation["responses"] = {chance.choice(["200", "2XX", "404"]): body}
        paths[path] = {chance.choice(["get", "post"]): operation}
    return describe_calls(paths, **pick_fields(chance, security=SECURITIES))


def generate_messages(chance):
    channels = {}
    for address in ("/a", "/b", "/c"):
        operation = {"message": chance.choice(MESSAGES)} | pick_fields(chance, security=SECURITIES)
        channels[address] = {chance.choice(["publish", "subscribe"]): operation}
    return describe_messages(
        channels, chance.choice(["kafka", "ws", "wss"]), **pick_fields(chance, security=SECURITIES)
    )


def import_description(description, *only):
    return read(json.dumps(description), options=ImportOptions(only=only))


@pytest.mark.long("importing")
@pytest.mark.parametrize("generate", [generate_calls, generate_messages])
def test_generated_descriptions_lose_nothing_silently(generate):
    for seed in range(150):
        chance = random.Random(seed)
        description = generate(chance)
        only = chance.choice([(), ("/a",)]) if "paths" in description else ()
        assert list_silent_differences(description, import_description(description, *only)) == [], seed


@pytest.mark.slow
@pytest.mark.parametrize("name", [name for name, counts in EXPECTED.items() if counts[0].endswith("api")])
def test_sample_files_lose_nothing_silently(name):
    class Loader(yaml.CSafeLoader):
        """Leaves dates as they are written."""

    Loader.add_constructor("tag:yaml.org,2002:timestamp", lambda _, node: node.value)
    description = json.loads(json.dumps(Loader(sample(name)).get_single_data()))
    assert list_silent_differences(description, read(sample(name), name)) == []


@pytest.mark.parametrize(
    ("securities", "only", "expected"),
    [
        ([[READ], [WRITE]], (), {"scopes": ["read", "write"], "details": None}),
        ([[READ], [WRITE]], ("/1",), {"scopes": ["write"]}),
        ([[WRITE, READ], [READ]], (), {"scopes": ["read"]}),
        ([[{"oauth": []}]], (), {"scopes": None}),
        ([[READ], [KEY], [KEY]], (), {"type": "api_key", "scopes": None, "details": "Not for GET /0."}),
        ([[KEY], [], []], (), {"details": "Only for GET /0."}),
        ([[KEY], []], ("/1",), {"type": "none"}),
        ([[READ | KEY]], (), {"second_type": "api_key", "details": "The second credential is sent as X-Key."}),
    ],
)
def test_credentials_are_those_of_the_selected_operations(securities, only, expected):
    paths = {f"/{number}": {"get": {"security": security}} for number, security in enumerate(securities)}
    [contract] = import_description(describe_calls(paths), *only).document["contracts"]
    assert {field: contract["authentication"].get(field) for field in expected} == expected


def test_a_setting_of_all_selected_operations_is_that_of_the_contract():
    paths = {"/a": {"get": {"x-timeout": "2s"}, "put": {"x-timeout": 2_000}}, "/b": {"get": {}}}
    [contract] = import_description(describe_calls(paths), "/a").document["contracts"]
    assert contract["policy"] == {"timeouts": {"total_ms": 2_000}}


def test_frames_keep_their_channels():
    channels = {address: {"publish": {"message": {"payload": SLOT}}} for address in ("slots/book", "slots/cancel")}
    [contract] = import_description(describe_messages(channels, "wss")).document["contracts"]
    assert [frame["channel"] for frame in contract["definition"]["frames"]] == list(channels)


def describe_response(schema, status="200", **media):
    response = {"content": {"application/json": {"schema": schema} | media}}
    return describe_calls({"/a": {"get": {"responses": {status: response}}}})


def describe_event(message, address="slots", protocol="kafka", **channel):
    return describe_messages({address: {"subscribe": {"message": message}} | channel}, protocol)


def describe_exchange(kind, address="slots"):
    bindings = {"amqp": {"is": "routingKey", "exchange": {"name": "slots", "type": kind}}}
    return describe_event({"payload": SLOT}, address, "amqp", bindings=bindings)


VALID = {
    "anchor": describe_response(describe_place("#Place", **{"$id": "#Place"})),
    "tuple": describe_event({"payload": {"items": [SLOT], "additionalItems": False}}),
    "pattern": describe_response({"type": "string", "pattern": r"^\p{L}+$"}),
    "body of 204": describe_response(SLOT, "204"),
    "wrong example": describe_response(SLOT, example={"slot": "a"}),
    "wrong frame": describe_event({"payload": SLOT, "examples": [{"payload": {"slot": "a"}}]}, protocol="wss"),
    "partial envelope": describe_event({"payload": EXTENDED, "examples": [{"payload": {"specversion": "1.0"}}]}),
    "another type": describe_event({"payload": EXTENDED, "examples": [{"payload": CLOUD_EVENT | {"type": "a"}}]}),
    "source of the example": describe_event({"payload": ATTRIBUTES, "examples": [{"payload": CLOUD_EVENT}]}),
    "fanout": describe_exchange("fanout"),
    "headers exchange": describe_exchange("headers"),
    "key with a parameter": describe_exchange("topic", "slots.{depot}"),
    "key with a slash": describe_exchange("topic", "slots/{depot}/booked"),
}


@pytest.mark.parametrize("name", VALID)
def test_a_valid_description_needs_no_repair(name):
    findings = check(documents.parse(import_description(VALID[name]).document))
    codes = {finding.code for finding in findings if finding.severity == "error"}
    assert [code for code in codes if not code.endswith(("-missing", "-incomplete", "-unnamed"))] == []


@pytest.mark.parametrize(
    ("reference", "name"),
    [("#Place", {"$id": "#Place"}), ("#Place", {"$anchor": "Place"}), ("file://slot.json#/definitions/place", {})],
)
def test_a_schema_is_found_by_its_name(reference, name):
    [event] = import_description(describe_place(reference, **name)).document["events"]
    assert json.loads(event["data_schema"])["properties"]["place"]["type"] == "integer"


def test_a_second_key_on_a_topic_is_listed():
    messages = [{"bindings": {"kafka": {"key": {"const": key}}}} for key in ("depot", "slot")]
    notes = import_description(describe_event({"oneOf": messages})).left_out
    assert "This message has another key than its topic, which states depot." in [note.text for note in notes]


@pytest.mark.parametrize(("only", "code"), [(("/a",), "NO_SLOT"), ((), None)])
def test_the_error_code_of_one_operation_is_not_stated_for_others(only, code):
    description = describe_response({}, "404", example={"code": "NO_SLOT"})
    description["paths"]["/b"] = {"get": {"responses": {"404": {}}}}
    [contract] = import_description(description, *only).document["contracts"]
    assert [row.get("code") for row in contract["errors"]] == [code]


@pytest.mark.parametrize(
    "scheme",
    [
        {"type": "oauth2", "flows": {"authorizationCode": FLOW | {"authorizationUrl": "https://example.com/ask"}}},
        {"type": "oauth2", "flows": {"clientCredentials": FLOW, "password": {"tokenUrl": "https://example.com/a"}}},
        {"type": "openIdConnect", "openIdConnectUrl": "https://example.com/discovery"},
    ],
)
def test_flows_limits_and_response_headers_are_listed_once(scheme):
    limit = {"name": "limit", "in": "query", "schema": {"type": "integer", "maximum": 9}}
    item = {"get": {"parameters": [limit], "responses": {"200": {"headers": {"ETag": {}}}}}}
    components = {"securitySchemes": {"oauth": scheme}}
    description = describe_calls({"/a": item, "/b": item}, security=[READ], components=components)
    imported = import_description(description)
    assert list_silent_differences(description, imported) == []
    assert len(imported.left_out) == 3


def test_a_note_about_the_authentication_of_webhooks_names_them():
    description = describe_calls({"/a": {"get": {}}}, security=[READ], webhooks={"booked": {"post": {}}})
    [note] = [note for note in import_description(description).left_out if "authentication" in note.target_pointer]
    assert note.text.startswith("The contract for webhooks and callbacks has no authentication")
    assert note.path_in_source == "/webhooks/booked/post"
