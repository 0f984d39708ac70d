"""Django's admin only displays tables, and only to internal staff."""

import pytest
from django.test import Client

from registry.models import Integration, Person


@pytest.fixture
def root(client: Client, ada: Person) -> Client:
    ada.is_staff = ada.is_superuser = True
    ada.save()
    client.force_login(ada)
    return client


@pytest.mark.parametrize("table", ["event", "outboxmessage", "release", "chainhead"])
def test_history_tables_are_read_only(root: Client, integration: Integration, table: str) -> None:
    assert root.get(f"/admin/registry/{table}/").status_code == 200
    assert root.get(f"/admin/registry/{table}/add/").status_code == 403


def test_the_pages_of_people_and_groups_lead_to_the_console(root: Client, ann: Person) -> None:
    for page in ("change", "password", "delete"):
        assert root.post(f"/admin/registry/person/{ann.pk}/{page}/")["Location"] == f"/people/{ann.pk}/"
    for page in ("registry/person/add", "auth/group/1/change"):
        assert root.post(f"/admin/{page}/")["Location"] == "/people/"
    assert root.get("/admin/socialaccount/socialaccount/add/").status_code == 404


def test_only_staff_can_open_the_admin(client: Client, ann: Person) -> None:
    client.force_login(ann)
    assert client.get("/admin/").status_code == 302


def test_an_external_superuser_is_refused(root: Client, ada: Person) -> None:
    Person.objects.filter(pk=ada.pk).update(is_external=True)
    for page in ("/admin/", "/admin/registry/event/", f"/people/{ada.pk}/", f"/people/{ada.pk}/rights/"):
        assert root.get(page, follow=True).status_code == 403
