"""One change gets its known verdict from `plan`, from `sync` and in the review."""

import json
from base64 import b64encode

import pytest
from django.db import transaction

from registry import importers
from registry.models import Integration
from tests import states
from tests.console.browsing import sign_in
from tests.registry.authoring.described_api import submit
from tests.registry.design.compatibility.judged_pairs import PAIRS, VERDICTS
from tests.registry.design.compatibility.sample_apis import BASIC, describe_call

SLUG = "orders-to-payments"
CALL = {"filename": "api.json", "old": describe_call()}
FURTHER_PAIRS = [
    CALL | {"name": "prefix-added", "new": describe_call("/v2"), "breaking": None},
    CALL | {"name": "first-credentials", "new": describe_call() | BASIC, "breaking": True},
]
IN_GATE = ("prefix-added", "error-body-changed", "asyncapi-title")


def list_cases():
    for pair in PAIRS + FURTHER_PAIRS:
        mark = pytest.mark.slow if pair["name"] in IN_GATE else pytest.mark.long("sweeps")
        yield pytest.param(pair, id=pair["name"], marks=mark)


def to_text(description):
    return description if isinstance(description, str) else json.dumps(description)


def build_request(description, filename, parties):
    text = to_text(description)
    document = importers.read(text, filename).document | {"parties": parties}
    file = {"integration": SLUG, "filename": filename, "content": b64encode(text.encode()).decode()}
    return {"files": {f"{SLUG}.json": json.dumps(document)}, "descriptions": [file], "force": True}


def post(client, command, request):
    response = client.post(f"/api/v1/{command}", json.dumps(request), content_type="application/json")
    assert response.status_code == 200, response.content
    return response.json()["items"][0]


@pytest.mark.long("authoring")
@pytest.mark.parametrize("pair", list(list_cases()))
def test_plan_sync_and_review_agree(pair, integration, ann, sign, client_for, monkeypatch):
    # The findings of an imported contract are not the subject here.
    monkeypatch.setattr("registry.review.obstacles.refuse_obstacles", lambda record, findings: None)
    client, expected = client_for(ann), VERDICTS[pair["breaking"]]
    parties = integration.current.document["parties"]
    post(client, "apply", build_request(pair["old"], pair["filename"], parties))
    states.approve(submit(Integration.objects.get().current, ann), sign)

    with transaction.atomic():
        url = f"/api/v1/integrations/{SLUG}/descriptions?filename={pair['filename']}"
        synced = client.post(url, to_text(pair["new"]), content_type="application/octet-stream").json()
        transaction.set_rollback(True)
    names = {"harmless", *(effect["verdict"] for effect in synced["effects"])}
    assert next(name for name in VERDICTS.values() if name in names) == expected

    request = build_request(pair["new"], pair["filename"], parties)
    alone = post(client, "plan", request | {"descriptions": []})
    assert alone["verdict"] == expected or "Only the records were compared" in alone["verdict_limit"]
    for command in ("plan", "apply"):
        step = post(client, command, request)
        assert (step["verdict"], step["difference"]["verdict"], step["verdict_limit"]) == (expected, expected, "")

    submit(Integration.objects.get().current, ann)
    assert sign_in(ann).get(f"/integrations/{SLUG}/review/").context["verdict"].name == expected


@pytest.mark.long("authoring")
def test_a_new_integration_keeps_its_description(ann, client_for):
    client, request = client_for(ann), build_request(describe_call(), "api.json", [])
    assert post(client, "apply", request)["action"] == "create"
    assert Integration.objects.get().descriptions.get().name == "vans"
    assert post(client, "plan", request)["action"] == "none"


@pytest.mark.parametrize("fault", [{"content": "a"}, {"content": "e30="}, {"integration": "other"}])
def test_a_bad_description_is_refused(ann, client_for, fault):
    request = build_request(describe_call(), "api.json", [])
    request["descriptions"][0] |= fault
    response = client_for(ann).post("/api/v1/apply", json.dumps(request), content_type="application/json")
    assert (response.status_code, Integration.objects.count()) == (422, 0)
