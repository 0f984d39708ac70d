"""The strict client of each release since 0.5.0 reads, changes and saves with a token that is pinned to it."""

import json
import re

import pytest
from pydantic import ValidationError

from registry.accounts import tokens
from registry.authoring import integrations
from registry.design.record import documents
from registry.models import Revision
from registry.support import released_api
from tests import sample_data
from tests.access import company
from tests.record_fields import build_full_document
from tests.released.strict_client import StrictClient

pytestmark = [pytest.mark.django_db, pytest.mark.slow]
RELEASES = [release for release in released_api.list_releases() if released_api.load(release)]
WITHOUT_NEWER_CHECKS = ("0.5.0", "0.6.0", "0.7.0")
"""A pin hides no new value of a choice, so their clients can't read the names of two release checks."""
NEW_ENTRIES = {
    "approval_rule": {"name": "Second look", "weight": 5, "minimums": {"author": 1, "approver": 2}},
    "custom_field": {"slug": "region", "name": "Region"},
    "person": {"username": "robot", "name": "Robot", "is_machine": True, "owner": "ann"},
    "machine_token": {"person": "robot", "name": "main"},
    "service_token": {"system": "order-service", "environment": "staging", "name": "pods"},
    "system": {"slug": "crm", "name": "CRM"},
    "team": {"slug": "sales", "name": "Sales"},
    "webhook": {"name": "Audit", "url": "https://hooks.example.com/registry", "kinds": ["revision.approved"]},
}


def connect(release, person, pin):
    token, secret = tokens.issue_personal(name="generated", person=person, by=person)
    if pin:
        tokens.pin(token, pin, by=person)
    return StrictClient(release, secret)


def connect_to_company(release, pin):
    person, side, _ = company.set_up("operator")
    person.groups.add(sample_data.get_group("lead-architects"))
    return connect(release, person, pin), side


def read_everything(client, side, release):
    """Call each GET of the description, and return the names of those that gave an answer with a type."""
    routes = {re.sub(r"<(?:\w+:)?(\w+)>", r"{\1}", route): route for route in company.iter_routes()}
    answered = set()
    for name, operation in client.operations.items():
        if operation["method"] == "get":
            response = client.http.get(side.url(routes[operation["path"]]))
            if name == "can_release" and release in WITHOUT_NEWER_CHECKS:
                with pytest.raises(ValidationError, match="rollbacks"):
                    client.parse(name, response)
            elif client.parse(name, response) is not None and response.status_code == 200:
                answered.add(name)
    return answered


def change_lists(client):
    for noun, entry in NEW_ENTRIES.items():
        created = client.call(f"create_{noun}", entry)
        [parameter] = re.findall("{(.*?)}", client.operations[f"read_{noun}"]["path"])
        address = {parameter: created[parameter.replace("key", "id")]}
        stored = client.call(f"read_{noun}", **address)
        assert client.call(f"change_{noun}", stored | {"name": "Renamed"}, **address) == stored | {"name": "Renamed"}


def change_records(client, side):
    client.call("create_integration", {"name": "Another", "slug": "another"})
    client.call("rename_integration", {"name": "Renamed"}, slug="another")
    document = client.call("get_document", slug=side.values["slug"], version="in-force")
    files = {"copy.json": json.dumps(document)}
    client.call("plan_records", {"files": files})
    client.call("apply_records", {"files": files})
    thread = client.call("open_thread", {"text": "Why?"}, slug="copy", version="draft")
    client.call("reply_in_thread", {"text": "Because."}, slug="copy", key=thread["id"])
    client.call("resolve_thread", slug="copy", key=thread["id"])
    client.etag = '"outdated"'
    client.call("save_document", document, slug="copy", version="draft", is_refused=True)
    client.call("get_document", slug="copy", version="draft")
    client.call("submit_revision", {"change_note": "A copy", "justification": "Agreed"}, slug="copy", version="draft")


def save_one_value(client):
    document = client.call("get_document", slug="full", version="draft")
    document["overview"]["project"] = "Saved"
    client.call("save_document", document, slug="full", version="draft")


def apply_one_value(client):
    document = client.call("get_document", slug="full", version="draft")
    document["overview"]["project"] = "Saved"
    client.call("apply_records", {"files": {"full.json": json.dumps(document)}, "force": True})


def list_lost_paths(before, after, path=""):
    if isinstance(before, dict):
        return [
            lost for name in before for lost in list_lost_paths(before[name], after.get(name, {}), f"{path}.{name}")
        ]
    if isinstance(before, list) and len(before) == len(after):
        return [lost for pair in zip(before, after, strict=True) for lost in list_lost_paths(*pair, path)]
    return [] if before == after else [path]


def list_changes(save, client, by):
    """Return the paths that change when the client saves a record that has every field of today."""
    document = documents.dump(documents.parse(build_full_document()))
    integrations.create(name="Full", slug="full", document=document, by=by)
    save(client)
    return sorted(set(list_lost_paths(document, Revision.objects.get().document)))


@pytest.mark.parametrize("release", RELEASES)
def test_every_answer_has_the_described_type(release):
    client, side = connect_to_company(release, pin=release)
    change_lists(client)
    assert len(read_everything(client, side, release)) >= 50
    change_records(client, side)
    expected = ["can_release: checks.name: literal_error"] if release in WITHOUT_NEWER_CHECKS else []
    assert sorted(client.complaints) == expected


@pytest.mark.parametrize("save", [save_one_value, apply_one_value])
@pytest.mark.parametrize("release", RELEASES)
def test_saving_one_value_changes_no_other(catalog, ann, release, save):
    client = connect(release, ann, pin=release)
    assert list_changes(save, client, ann) == [".overview.project"]
    assert sorted(client.complaints) == []


def test_without_a_pin_the_client_finds_the_breaks_of_0_6(catalog, ann):
    client = connect("0.5.0", ann, pin="")
    assert {".answers", ".notes.about", ".parties.company"} <= set(list_changes(save_one_value, client, ann))
    client.call("get_integration", slug="full")
    assert "get_integration: live: extra_forbidden" in client.complaints
