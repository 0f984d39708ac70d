"""A limit never reads as harmless, and reviewers see the verdict that `sync` reports."""

import copy
import json
from typing import Any

import pytest

from registry import permissions
from registry.definitions import schema_effects
from registry.diff import changes
from registry.importers import Folder
from registry.models import Description, Integration, Review, Revision
from registry.record import documents
from registry.services.authoring import description_updates, readiness, revisions, verdicts
from registry.services.review import approvals, reviews, submitting
from tests import landscape, states
from tests.api.conftest import client_for as client_for

PAGES = "/integrations/orders-to-payments"
MONEY = {"type": "object", "required": ["cents"], "properties": {"cents": {"type": "integer"}}}
API: dict[str, Any] = {
    "openapi": "3.1.0",
    "info": {"title": "Payments", "version": "1"},
    "servers": [{"url": "https://payments.example.com/v1"}],
    "paths": {
        "/payments": {
            "post": {
                "parameters": [{"name": "X-Shop", "in": "header", "schema": {"type": "string", "maxLength": 20}}],
                "requestBody": {"content": {"application/json": {"schema": {"$ref": "#/components/schemas/Money"}}}},
                "responses": {
                    "201": {"content": {"application/json": {"schema": {"$ref": "#/components/schemas/Money"}}}},
                    "400": {"content": {"application/json": {"schema": {"$ref": "#/components/schemas/Problem"}}}},
                },
            }
        }
    },
    "components": {"schemas": {"Money": MONEY, "Problem": {"properties": {"title": {"type": "string"}}}}},
}
POST = ("paths", "/payments", "post")
SCHEMAS = ("components", "schemas")
TENANT = {"name": "tenant", "in": "query", "required": True}
PARAMETERS = API["paths"]["/payments"]["post"]["parameters"]


def edit(document, path, value):
    edited = parent = copy.deepcopy(document)
    for step in path[:-1]:
        parent = parent[step]
    parent[path[-1]] = value
    return edited


def sync(content, author, filename="api.json", contract="payments-api"):
    integration = Integration.objects.get()
    files = content if filename is None else {filename: json.dumps(content)}
    folder = Folder({path: text.encode() for path, text in files.items()}, main=next(iter(files)))
    descriptions = description_updates.read(integration, folder, description_updates.Selection(contract))
    return description_updates.apply(integration, descriptions, by=author)


def submit(draft, author):
    justifications = {finding.key: "Agreed." for finding in revisions.list_findings(draft)}
    return submitting.submit(draft, by=author, if_match=draft.etag, change_note="Sync", justifications=justifications)


@pytest.fixture
def judge_sync(integration, ann, sign, monkeypatch):
    """Return a function that approves one description, and judges the change to another."""

    def judge(old, new, **options):
        with monkeypatch.context() as patch:
            # The findings of an imported contract are not the subject here.
            patch.setattr(submitting, "_refuse_errors", lambda findings: None)
            states.approve(submit(sync(old, ann, **options), ann), sign)
        return readiness.assess(sync(new, ann, **options)).verdict

    return judge


def judge_bodies(old, new):
    """Judge a change to the schemas of responses, one for each operation."""
    records = []
    for schemas in (old, new):
        operations = [
            {"name": f"get-{number}", "responses": [{"status": 200, "body_schema": schema and json.dumps(schema)}]}
            for number, schema in enumerate(schemas)
        ]
        records.append(documents.parse({"contracts": [{"name": "api", "operations": operations}]}))
    return verdicts.judge_records(*records)


def test_many_harmless_changes_do_not_hide_a_breaking_one():
    new_fields = {f"field{number}": {"type": "string"} for number in range(60)}
    old = {"properties": {"first": {}, "last": {"type": "integer"}}}
    new = {"properties": {"first": {"properties": new_fields}, "last": {"type": "string"}}}
    assert judge_bodies([old], [new]).name == "breaking"


def test_many_copies_of_a_reworded_schema_do_not_hide_a_breaking_change():
    shared = MONEY | {"description": "An amount. " * 800}
    reworded = MONEY | {"description": "A sum. " * 1_200}
    retyped = edit(MONEY, ("properties", "cents"), {"type": "string"})
    verdict = judge_bodies([shared] * 40 + [MONEY], [reworded] * 40 + [retyped])
    assert verdict.breaking == ["Contracts › api › Operations › get-40 › Responses › 200 › Body schema: changed."]
    assert verdict.not_compared == []


@pytest.mark.parametrize(
    ("old", "new", "verdict"),
    [
        ({"not": {"type": "null"}}, {"not": {"type": "string"}}, "not_compared"),
        ({}, {"patternProperties": {"title": {"type": "string"}}}, "not_compared"),
        ({"items": [{"type": "string"}]}, {"items": [{"type": "number"}]}, "not_compared"),
        (
            {"allOf": [{"maxLength": 9}, {"maxLength": 5}]},
            {"allOf": [{"maxLength": 9}, {"maxLength": 7}]},
            "not_compared",
        ),
        (
            {"if": {"$ref": "#/$defs/A"}, "$defs": {"A": {"type": "string"}}},
            {"if": {"$ref": "#/$defs/A"}, "$defs": {"A": {"type": "number"}}},
            "not_compared",
        ),
        (MONEY, None, "not_compared"),
        (MONEY, [1], "not_compared"),
        (
            {"not": {"type": "null", "title": "Old"}},
            {"not": {"type": "null", "title": "New"}, "x-team": "a"},
            "harmless",
        ),
        ({"additionalProperties": {"type": "string"}}, {"additionalProperties": {"type": "number"}}, "breaking"),
        ({"allOf": [{"allOf": [MONEY]}]}, {"allOf": [{"allOf": [MONEY | {"required": []}]}]}, "breaking"),
    ],
)
def test_schema_change_without_a_rule_is_not_compared(old, new, verdict):
    assert judge_bodies([old or {"title": "Any"}], [new]).name == verdict


def test_change_beyond_the_step_limit_is_not_compared(monkeypatch):
    monkeypatch.setattr(schema_effects, "MAX_STEPS", 3)
    old = {"properties": {f"beyond{number}": {"type": "string"} for number in range(9)}}
    assert judge_bodies([old], [edit(old, ("properties", "beyond8", "type"), "number")]).name == "not_compared"
    assert judge_bodies([old], [edit(old, ("properties", "beyond8", "title"), "Last")]).name == "harmless"


def test_proto_change_is_breaking_after_many_new_fields_and_not_compared_beyond_the_limit(monkeypatch):
    new_fields = " ".join(f"string field{number} = {number};" for number in range(2, 60))
    old, new = (
        documents.parse({"contracts": [{"name": "api", "definition": {"proto": f'syntax = "proto3"; {message}'}}]})
        for message in ("message A { int32 id = 1; }", f"message A {{ {new_fields} string id = 1; }}")
    )
    assert verdicts.judge_records(old, new).name == "breaking"
    monkeypatch.setattr(changes, "MAX_ASSESSED_LENGTH", 100)
    assert verdicts.judge_records(old, new).name == "not_compared"


def test_required_header_that_is_added_in_the_editor_is_breaking():
    headers = ("contracts", 0, "operations", 0, "headers")
    old = documents.parse(landscape.DOCUMENT)
    for is_required, verdict in ((True, "breaking"), (False, "harmless")):
        new_headers = [*documents.dump(old.contracts[0].operations[0].headers), {"name": "X", "required": is_required}]
        new = documents.parse(edit(landscape.DOCUMENT, headers, new_headers))
        assert verdicts.judge_records(old, new).name == verdict


@pytest.mark.parametrize(
    ("path", "value", "not_compared"),
    [
        (
            (*POST, "parameters", 0, "schema", "maxLength"),
            10,
            "POST /payments: x-shop (header) › schema › maxLength changed.",
        ),
        ((*POST, "requestBody", "required"), True, "POST /payments: request body › required was added."),
        ((*POST, "security"), [{"key": []}], "POST /payments: security › key was added."),
        (
            ("servers", 0, "url"),
            "https://payments.example.com/v2",
            "API: servers › https://payments.example.com/v1 was removed.",
        ),
        (
            (*SCHEMAS, "Problem", "properties"),
            {},
            "POST /payments: responses › 400 › content › application/json › schema › title was removed.",
        ),
        (
            (*SCHEMAS, "Money", "discriminator"),
            {"propertyName": "kind"},
            "POST /payments: request body › content › application/json › schema › discriminator was added.",
        ),
        ((*POST, "parameters"), [*PARAMETERS, TENANT | {"required": False}], None),
        ((*POST, "parameters", 0, "name"), "x-shop", None),
        ((*POST, "responses", "404"), {"description": "Unknown"}, None),
        ((*SCHEMAS, "Problem", "description"), "Why it failed", None),
        ((*SCHEMAS, "Money", "properties", "note"), {"type": "string"}, None),
    ],
)
def test_change_that_the_import_drops_is_not_compared(judge_sync, path, value, not_compared):
    verdict = judge_sync(API, edit(API, path, value))
    assert (verdict.breaking, verdict.not_compared) == ([], [not_compared] if not_compared else [])


def test_change_to_a_schema_that_is_too_long_for_the_record_is_not_compared(judge_sync):
    large = edit(API, (*SCHEMAS, "Money", "description"), "An amount. " * 20_000)
    verdict = judge_sync(large, edit(large, (*SCHEMAS, "Money", "properties", "cents", "type"), "string"))
    assert verdict.not_compared == [
        "POST /payments: request body › content › application/json › schema › cents › type changed."
    ]


def test_change_to_an_avro_logical_type_is_not_compared(judge_sync):
    time = {"name": "at", "type": {"type": "long", "logicalType": "timestamp-millis"}}
    old = {"type": "record", "name": "Paid", "fields": [time]}
    new_time = edit(time, ("type", "logicalType"), "timestamp-micros")
    new = old | {"fields": [{"name": "note", "type": "string", "default": ""}, new_time]}
    verdict = judge_sync(old, new, filename="paid.avsc", contract="")
    assert verdict.not_compared == ["Paid: at › type › logicalType changed."]


def test_change_to_the_headers_of_an_asyncapi_message_is_not_compared(judge_sync):
    message = {"name": "Paid", "payload": MONEY, "headers": {"properties": {"tenant": {"type": "string"}}}}
    old = {"asyncapi": "2.6.0", "info": {"title": "Pay"}, "channels": {"paid": {"subscribe": {"message": message}}}}
    path = ("channels", "paid", "subscribe", "message")
    new = edit(old, (*path, "headers", "properties", "tenant", "type"), "integer")
    new = edit(new, (*path, "payload", "properties", "note"), {"type": "string"})
    verdict = judge_sync(old, new, contract="")
    assert verdict.not_compared == ["paid: send › messages › message › headers › tenant › type changed."]


def test_change_to_an_imported_proto_package_is_not_compared(judge_sync):
    main = 'syntax = "proto3"; package pay; import "money.proto"; service Pay { rpc Get(m.Money) returns (m.Money); }'
    old, new = (
        {"pay.proto": main, "money.proto": f'syntax = "proto3"; package m; message Money {{ {fields} }}'}
        for fields in ("int64 cents = 1;", 'int64 cents = 1 [json_name = "c"]; string note = 2;')
    )
    verdict = judge_sync(old, new, filename=None, contract="pay")
    assert (verdict.breaking, verdict.not_compared) == ([], ["m.Money: cents = 1 › JSON name changed."])


@pytest.mark.parametrize(
    ("path", "value", "in_inbox", "on_pages", "version"),
    [
        ((*POST, "parameters"), [*PARAMETERS, TENANT], ", breaking.", "tenant (query) is now required.", "2.0"),
        ((*POST, "requestBody", "required"), True, ", not fully compared.", "required was added.", "1.1"),
    ],
    ids=["breaking", "not compared"],
)
def test_reviewers_see_the_verdict_of_sync(
    judge_sync, ann, zoe, sign, client, client_for, path, value, in_inbox, on_pages, version
):
    judge_sync(API, edit(API, path, value))
    draft = Revision.objects.latest("number")
    assert not readiness.assess(draft).is_ready
    [sentence] = client_for(ann).get(f"/api/v1{PAGES}/descriptions").json()["breaking_changes"]
    assert sentence.endswith(on_pages)
    review = submit(draft, ann)
    client.force_login(zoe)
    assert in_inbox in client.get("/").text
    for page in ("review/", "review/sign/approver/", "diff/?to=1.1"):
        text = client.get(f"{PAGES}/{page}").text
        assert on_pages in text
        assert "No differences" not in text
    assert states.approve(review, sign).revisions.latest("number").version == version


def test_description_that_an_earlier_release_saved_is_not_compared(judge_sync):
    judge_sync(API, edit(API, ("info", "version"), "2"))
    draft = Revision.objects.latest("number")
    Description.objects.filter(revision=draft).delete()
    Description.objects.create(
        **Description.objects.values("integration_id", "name", "sha256", "saved_by_id", "saved_at").get(),
        revision=draft,
    )
    assert readiness.assess(draft).verdict.not_compared == [
        "payments-api: changes to the API description outside the record."
    ]


def test_changed_description_does_not_match_a_rule_for_other_sections(judge_sync, ann, ada):
    judge_sync(API, edit(API, (*POST, "parameters"), [*PARAMETERS, TENANT]))
    approvals.save_rule(name="Alerts", weight=1, within=["monitoring"], minimums={"author": 1, "approver": 1}, by=ada)
    assert submit(Revision.objects.latest("number"), ann).requirement["rule"] == ""


def test_signature_is_not_carried_over_a_changed_description(judge_sync, ann, cora, sign):
    judge_sync(API, edit(API, ("info", "version"), "2"))
    review = submit(Revision.objects.latest("number"), ann)
    sign(review, "consumer_lead")
    reviews.withdraw(review, by=ann, reason="One more change")
    submit(sync(edit(API, (*POST, "parameters"), [*PARAMETERS, TENANT]), ann), ann)
    [offer] = [offer for offer in permissions.list_role_offers(cora, Review.objects.open().get()) if offer.allowed]
    assert offer.carries is None
