"""A pulled configuration file doesn't undo what has changed since, unless its own account applied that from it."""

import re

import pytest

from registry.models import ConfigurationBase, Person, Team
from tests.sample_data import get_group

JSON = "application/json"


@pytest.fixture
def pipeline(catalog, ada, client_for):
    return client_for(ada)


@pytest.fixture
def bob(catalog, client_for):
    person = Person.objects.create(username="bob")
    person.groups.add(get_group("administrators"))
    return client_for(person)


def pull(client, name):
    return client.get("/api/v1/configuration").json()["files"][name]


def apply(client, text):
    """Return the places that are refused."""
    response = client.post("/api/v1/apply", {"configuration": {"a.yaml": text}}, JSON).json()
    return [error["detail"].partition(": ")[0] for error in response.get("errors", ())]


def test_a_file_does_not_restore_a_role_unless_its_base_is_removed(pipeline, bob):
    eve = Person.objects.create(username="eve")
    eve.groups.add(get_group("administrators"))
    text = pull(pipeline, "people")
    assert bob.patch("/api/v1/people/eve", {"roles": []}, JSON).status_code == 200
    assert apply(pipeline, text) == ["people[eve].roles"]
    assert not eve.groups.exists()
    assert apply(pipeline, re.sub("# base.*", "", text)) == []
    assert eve.groups.exists()


def test_a_pipeline_applies_its_own_edits_again_and_again(pipeline, bob):
    text = pull(pipeline, "teams")
    bob.patch("/api/v1/teams/payments", {"is_security": True}, JSON)
    for name in ("Pay", "Till", "Payments", "Pay"):
        edited_text = text.replace("name: Payments", f"name: {name}") + f"- {{slug: risk, name: {name} risk}}\n"
        assert apply(pipeline, edited_text) == []
    assert Team.objects.get(slug="payments").name == "Pay"
    assert apply(bob, text) == ["teams[payments].name"]
    assert apply(pipeline, text + "- {slug: risk, delete: true}\n") == []
    assert apply(pipeline, edited_text) == []
    bob.patch("/api/v1/teams/payments", {"name": "Payments"}, JSON)
    assert apply(pipeline, edited_text) == ["teams[payments].name"]


def test_a_new_pull_forgets_what_was_applied_from_an_equal_one(pipeline, bob):
    apply(pipeline, pull(pipeline, "teams").replace("name: Payments", "name: Pay"))
    bob.patch("/api/v1/teams/payments", {"name": "Payments"}, JSON)
    assert apply(pipeline, pull(bob, "teams").replace("name: Payments", "name: Till")) == []


def test_a_file_undoes_neither_a_deletion_nor_a_new_entry(pipeline, bob):
    bob.post("/api/v1/teams", {"slug": "old", "name": "Old"}, JSON)
    text = pull(pipeline, "teams")
    bob.delete("/api/v1/teams/old")
    bob.post("/api/v1/teams", {"slug": "risk", "name": "New"}, JSON)
    assert apply(pipeline, text + "- {slug: risk, name: Mine}\n") == ["teams[old]", "teams[risk].name"]


def test_a_file_from_another_registry_counts_as_written_by_hand(pipeline, bob):
    text = pull(pipeline, "teams")
    assert pull(bob, "teams") == text
    ConfigurationBase.objects.all().delete()
    bob.patch("/api/v1/teams/payments", {"name": "Pay"}, JSON)
    assert apply(pipeline, text) == []


def test_an_external_user_stores_no_base(catalog, mallory, client_for):
    Person.objects.filter(pk=mallory.pk).update(is_external=True)
    client_for(mallory).get("/api/v1/configuration")
    assert not ConfigurationBase.objects.exists()
