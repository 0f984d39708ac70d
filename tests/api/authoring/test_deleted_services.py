"""A service that is renamed or deleted in a synced file or folder is a breaking change."""

import json

import pytest

from registry.accounts import tokens
from registry.authoring import revisions
from registry.design.record import documents
from registry.importers.reading import archives
from registry.models import Integration, Revision
from tests import states
from tests.registry.authoring.described_api import API, submit

pytestmark = pytest.mark.long("authoring")


def build_proto(service, package="gate.v1"):
    service_text = f"service {service} {{ rpc Open(Gate) returns (Gate); }}" if service else ""
    return f'syntax = "proto3"; package {package}; {service_text} message Gate {{ string id = 1; }}'


GATES, LIFTS = {"gates.proto": build_proto("Gates")}, {"lifts.proto": build_proto("Lifts", "lift.v1")}


@pytest.fixture
def sync(integration, ann, client):
    _, token = tokens.issue_personal(name="CI", person=ann, by=ann)

    def send(files, archive=None, query=""):
        contents = [(path, text.encode()) for path, text in files.items()]
        name, body = contents[0] if archive is None else (archive, archives.pack(contents))
        response = client.post(
            f"/api/v1/integrations/orders-to-payments/descriptions?filename={name}&{query}",
            body,
            content_type="application/octet-stream",
            headers={"Authorization": f"Bearer {token}"},
        )
        assert response.status_code == 200, response.content
        return response.json()

    return send


@pytest.fixture
def approve(ann, sign, monkeypatch):
    # The findings of an imported contract are not the subject here.
    monkeypatch.setattr("registry.review.obstacles.refuse_obstacles", lambda record, findings: None)
    return lambda: states.approve(submit(Integration.objects.get().current, ann), sign)


def list_names(update):
    return [description["name"] for description in update["items"]]


@pytest.mark.long("authoring")
@pytest.mark.parametrize("archive", [None, "api"])
@pytest.mark.parametrize(
    ("service", "package", "subject"),
    [
        ("Doors", "gate.v1", "/gate.v1.Gates/Open"),
        ("Doors", "door.v1", "gate.v1 is now door.v1"),
        ("", "gate.v1", "/gate.v1.Gates/Open"),
    ],
)
def test_service_that_left_its_file_is_breaking(sync, approve, archive, service, package, subject):
    sync(GATES, archive)
    approve()
    update = sync({"gates.proto": build_proto(service, package)}, archive)
    assert list_names(update) == ["gates"]
    assert subject in " ".join(update["breaking_changes"])


def test_second_service_of_a_folder_is_matched_too(sync, approve):
    sync(GATES | LIFTS, "api")
    approve()
    update = sync(GATES | {"lifts.proto": build_proto("Elevators", "lift.v1")}, "api")
    assert list_names(update) == ["gates", "lifts"]
    assert any("/lift.v1.Lifts/Open" in change for change in update["breaking_changes"])


@pytest.mark.long("authoring")
@pytest.mark.parametrize(("first_name", "second_name"), [("api", "api"), ("", ""), ("", "api"), ("v1.zip", "v2.zip")])
def test_deleted_file_is_breaking_until_it_returns(sync, approve, first_name, second_name):
    sync(GATES | LIFTS, first_name)
    approve()
    update = sync(GATES, second_name)
    assert (update["changed"], list_names(update)) == (True, ["gates"])
    assert "lifts" in " ".join(update["breaking_changes"])
    again = sync(GATES, second_name)
    assert (again["changed"], again["breaking_changes"]) == (False, update["breaking_changes"])
    assert sync(GATES | LIFTS, second_name)["breaking_changes"] == []


@pytest.mark.long("authoring")
def test_file_that_returns_gets_its_approved_settings_back(sync, approve, ann):
    sync(GATES | LIFTS, "api")
    draft = Revision.objects.get()
    document = documents.dump(draft.record)
    for contract in document["contracts"]:
        contract["policy"] = {"timeouts": {"read_ms": 1_234}}
    revisions.save(draft, document, by=ann, if_match=draft.etag)
    approve()
    sync(LIFTS, "api")
    sync(GATES | LIFTS, "api")
    in_force, next_draft = Revision.objects.order_by("number")
    assert next_draft.record.contracts == in_force.record.contracts


@pytest.mark.long("authoring")
def test_deleted_file_that_an_earlier_release_stored_is_breaking(sync, approve, without_triggers):
    sync(GATES | LIFTS, "api")
    without_triggers("UPDATE registry_description SET options = options - 'archive'")
    approve()
    assert "lifts" in " ".join(sync(GATES, "api")["breaking_changes"])


def test_service_that_is_renamed_with_its_file_is_breaking(sync, approve):
    sync(GATES, "api")
    approve()
    update = sync({"doors.proto": build_proto("Doors")}, "api")
    assert list_names(update) == ["doors"]
    assert "gates" in " ".join(update["breaking_changes"])


@pytest.mark.long("authoring")
@pytest.mark.parametrize(("archive", "query"), [(None, ""), ("other", ""), ("api", "main=lifts.proto")])
def test_other_files_and_folders_remove_nothing(sync, approve, archive, query):
    sync(GATES, "api")
    approve()
    update = sync(LIFTS, archive, query)
    assert (list_names(update), update["breaking_changes"]) == (["gates", "lifts"], [])


def test_retitled_api_keeps_its_contract_and_another_api_gets_its_own(sync, approve):
    refunds = {"/refunds": {"get": {"responses": {"200": {"description": "The refunds"}}}}}
    sync({"openapi.json": json.dumps(API | {"paths": API["paths"] | refunds})})
    approve()
    update = sync({"openapi.json": json.dumps(API | {"info": {"title": "Cash", "version": "2"}})})
    assert len(update["items"]) == 1
    assert any("/refunds" in change for change in update["breaking_changes"])
    other = API | {"info": {"title": "Vans", "version": "1"}, "paths": {"/vans": refunds["/refunds"]}}
    assert len(sync({"openapi.json": json.dumps(other)})["items"]) == 2
