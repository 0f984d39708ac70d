"""Change sets through the API, and from files."""

import json

import pytest

from registry.catalog import entries
from registry.models import Environment, Event, Integration, Notice, Review
from registry.releases import releases
from tests import sample_data
from tests.change_sets import steps
from tests.registry.change_sets.actions import submit

pytestmark = pytest.mark.quick

JSON = "application/json"
SETS = "/api/v1/change-sets"


@pytest.mark.slow
def test_a_set_is_previewed_corrected_submitted_and_rolled_back(approved, client_for, ann, cora, paul, ivy, zoe):
    client = client_for(ann)
    created = client.post(SETS, {"provider": "payment-service", "values": {steps.URL: "nonsense"}}, JSON)
    url, [record] = created["Location"], created.json()["records"]
    assert record["state"] == "left_out" and "is not a URL" in record["obstacle"]
    values = {approved.slug: dict.fromkeys(record["values"], steps.NEW_URL)}
    preview = client.post(f"{url}/values", {"values": values}, JSON).json()
    assert [change["after"] for change in preview["records"][0]["changes"]] == [steps.NEW_URL]
    submission = {"title": "Move", "reason": "Why", "state": preview["state"]}
    assert client.post(f"{url}/submit", submission | {"state": created.json()["state"]}, JSON).status_code == 409
    assert len(client.post(f"{url}/submit", submission, JSON).json()["records"][0]["waits_for"]) == 5
    assert client.post(f"{url}/submit", submission, JSON).status_code == client.delete(url).status_code == 409
    steps.sign_all(ann, cora, paul, ivy, zoe)
    assert client.post(f"{url}/withdraw", {"reason": "Late"}, JSON).status_code == 409
    move = {"environment": "production", "reason": "Wrong"}
    assert client.post(f"{url}/roll-back", move, JSON).status_code == 403
    assert client_for(zoe).post(f"{url}/roll-back", move, JSON).json()["progress"]["refusals"] == {}
    assert approved.releases.latest("pk").revision.version == "1.0"
    assert [row["title"] for row in client.get(SETS).json()["items"]] == ["Move"]


@pytest.mark.long("review")
def test_a_record_that_undoes_a_rollback_has_to_be_named(approved, catalog, client_for, ann, zoe, sign):
    staging = catalog.environments["staging"]
    Environment.objects.filter(slug="production").update(release_policy="promote", promoted_from=staging)
    change_set = steps.start(ann)
    submit(change_set, ann)
    sign(Review.objects.open().get())
    production = Environment.objects.get(slug="production")
    releases.promote(approved, production, by=zoe)
    releases.publish(approved.revisions.earliest("number"), production, by=zoe)
    client, url, move = client_for(zoe), f"{SETS}/{change_set.pk}/promote", {"environment": "production"}
    assert "1.1 was rolled back in Production" in client.post(url, move, JSON).json()["errors"][0]["detail"]
    assert client.post(url, move | {"integrations": [approved.slug]}, JSON).status_code == 200
    assert approved.releases.latest("pk").revision.version == "1.1"


@pytest.mark.parametrize(
    "values",
    [
        {"[": 1},
        {"[a]": 1},
        {" overview": 1},
        {"overview.nothing": 1},
        {"overview.purpose.text": "a"},
        {"overview.purpose": "\x00"},
        {"overview": [1.5]},
        {"contracts[*]": 7},
        {"contracts.name": "a"},
        {"contracts[*].policy.retry.retry_on_statuses[#1]": 500},
    ],
)
def test_wrong_values_are_refused_with_a_reason(approved, client_for, ann, values):
    response = client_for(ann).post(SETS, {"values": values}, JSON)
    if response.status_code == 201:
        assert response.json()["records"][0]["state"] == "left_out"
        assert response.json()["progress"]["refusals"] == {}
    else:
        assert response.status_code in (400, 422)


@pytest.mark.long("review")
def test_plan_names_every_refusal_of_apply(catalog, client_for, ann, ada, zoe):
    files = {}
    for slug in "abcd":
        entries.save_system(slug=slug, name=slug, team=catalog.teams["checkout"], by=ada)
    for consumer, provider in ("ab", "bc", "cd"):
        text = json.dumps(sample_data.DOCUMENT).replace("order-service", consumer).replace("payment-service", provider)
        files[f"{consumer}-{provider}.json"] = text
    client = client_for(ann)
    event_count = Event.objects.count()
    request = {"files": files, "submit": True, "change_set": "Load"}
    plan = client.post("/api/v1/plan", request, JSON).json()["items"]
    obstacles = [(step["path"], obstacle) for step in plan for obstacle in step["obstacles"]]
    assert {path for path, obstacle in obstacles if "chain-retries" in obstacle} == set(files)
    errors = client.post("/api/v1/apply", request | {"change_note": "First"}, JSON).json()["errors"]
    assert [(error["pointer"], error["detail"]) for error in errors] == obstacles
    assert (Integration.objects.count(), Event.objects.count()) == (0, event_count)

    for step in plan:
        reasons = {f"{finding['code']} {finding['path']}": "Agreed" for finding in step["findings"]}
        files[step["path"]] = json.dumps(json.loads(files[step["path"]]) | {"justifications": reasons})
    applied = client.post("/api/v1/apply", request | {"change_note": "First"}, JSON).json()["items"]
    assert Review.objects.filter(change_set_entry__change_set=applied[0]["change_set_id"]).count() == 3
    assert Notice.objects.get(person=zoe).title == "To sign: Load"
