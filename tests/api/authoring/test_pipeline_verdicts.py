"""A pipeline gets the verdict of the review."""

import json

import pytest

from registry.authoring import verdicts
from registry.design.diff import judge_records
from registry.design.record import documents
from tests import sample_data
from tests.change_sets import steps

FILES = {"name": "out", "protocol": "file", "consumer": "order-service", "provider": "payment-service"}


def plan(client, document):
    body = {"files": {"settlement.json": json.dumps(document)}}
    [step] = client.post("/api/v1/plan", body, content_type="application/json").json()["items"]
    return step


@pytest.fixture
def document(catalog):
    document = sample_data.build_document()
    columns = [{"name": "amount", "description": "In eurros"}]
    definition = {"file_pattern": "out.csv", "file_format": "csv", "columns": columns}
    document["contracts"].append(document["contracts"][0] | FILES | {"operations": [], "definition": definition})
    return document


@pytest.mark.long("review")
@pytest.mark.parametrize(("file_format", "is_rewording"), [("csv", True), ("fixed_width", False)])
def test_a_fields_new_description_is_not_compared(document, client_for, ann, sign, file_format, is_rewording):
    document["contracts"][1]["definition"]["file_format"] = file_format
    integration = steps.add_approved("settlement", ann, sign, document)
    document["contracts"][1]["definition"]["columns"][0]["description"] = "In euros"
    step = plan(client_for(ann), document)
    assert (step["verdict"], len(step["breaking_changes"])) == ("not_compared", 1)
    assert step["rewordings"] == (step["breaking_changes"] if is_rewording else [])
    assert [change["after"] for change in step["difference"]["changes"]] == ["In euros"]

    draft = steps.edit("settlement", lambda old_document: old_document.update(document), ann)
    assert verdicts.judge_draft(integration.in_force, draft).name == "not_compared"
    assert not steps.submit_alone(draft, ann).is_fully_compared


def test_a_schedule_has_the_time_zone_of_its_deadline(document, client_for, ann):
    def list_codes(**timing):
        document["contracts"][1]["definition"] |= timing
        return [finding["code"] for finding in plan(client_for(ann), document)["findings"]]

    assert "schedule-zone-missing" in list_codes(schedule="0 2 * * *")
    assert "schedule-zone-missing" not in list_codes(deadline="04:00 Europe/Amsterdam")


@pytest.mark.parametrize(("location", "verdict"), [("path", "harmless"), ("query", "breaking")])
def test_a_path_parameter_was_always_required(location, verdict):
    def build(**fields):
        parameters = [{"name": "id", "location": location} | fields]
        operation = {"method": "GET", "path": "/orders/{id}", "parameters": parameters}
        return documents.parse({"contracts": [{"name": "api", "protocol": "rest", "operations": [operation]}]})

    assert judge_records(build(), build(required=True)).name == verdict
    assert judge_records(build(required=False), build(required=True)).name == verdict
