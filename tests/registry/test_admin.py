"""The Django admin: changes of users and groups are recorded, and everything else is read-only."""

import pytest
from django.test import Client

from registry.models import Event, Integration, Person
from tests import landscape


@pytest.fixture
def root(client: Client, ada: Person) -> Client:
    ada.is_staff = ada.is_superuser = True
    ada.save()
    client.force_login(ada)
    return client


def test_a_changed_group_leaves_an_event(root: Client) -> None:
    group = landscape.get_group("approvers")
    response = root.post(f"/admin/auth/group/{group.pk}/change/", {"name": "approvers", "permissions": []})
    assert response.status_code == 302
    event = Event.objects.filter(kind="group.changed").get()
    assert (event.subject, event.actor_name) == ("group/approvers", "Ada Adams")
    assert event.details == {"fields": ["permissions"], "after": {"permissions": []}}


def test_a_person_is_added_with_an_event(root: Client) -> None:
    form = {"username": "newcomer", "password1": "a long password 1", "password2": "a long password 1"}
    response = root.post("/admin/registry/person/add/", form | {"usable_password": "true"})
    assert response.status_code == 302
    assert Event.objects.filter(kind="person.added", subject="person/newcomer").count() == 1


@pytest.mark.parametrize("table", ["event", "outboxmessage", "release", "chainhead"])
def test_history_tables_are_read_only(root: Client, integration: Integration, table: str) -> None:
    assert root.get(f"/admin/registry/{table}/").status_code == 200
    assert root.get(f"/admin/registry/{table}/add/").status_code == 403


def test_people_cannot_be_deleted(root: Client, ann: Person) -> None:
    assert root.post(f"/admin/registry/person/{ann.pk}/delete/", {"post": "yes"}).status_code == 403


def test_only_staff_can_open_the_admin(client: Client, ann: Person) -> None:
    client.force_login(ann)
    assert client.get("/admin/").status_code == 302


def test_a_password_set_for_somebody_leaves_an_event(root: Client, zoe: Person) -> None:
    form = {"password1": "a long password 1", "password2": "a long password 1", "usable_password": "true"}
    assert root.post(f"/admin/registry/person/{zoe.pk}/password/", form | {"password2": "other"}).status_code == 200
    assert not Event.objects.filter(subject="person/zoe").exists()
    assert root.post(f"/admin/registry/person/{zoe.pk}/password/", form).status_code == 302
    event = Event.objects.filter(subject="person/zoe").get()
    assert (event.kind, event.actor_name) == ("person.password_set", "Ada Adams")


def test_unchanged_group_leaves_no_event(root: Client) -> None:
    group = landscape.get_group("approvers")
    form = {"name": "approvers", "permissions": [str(permission.pk) for permission in group.permissions.all()]}
    assert root.post(f"/admin/auth/group/{group.pk}/change/", form).status_code == 302
    assert not Event.objects.filter(kind="group.changed").exists()
