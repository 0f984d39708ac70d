"""Saving an edit form of the catalog or of an account as it was opened changes no row of the database."""

from collections import defaultdict

import pytest
from bs4 import BeautifulSoup
from django.contrib.auth.models import Permission
from django.urls import reverse
from model_bakery import baker

from registry.models import CustomField, Environment, Membership, Person, System, Team
from tests import database
from tests.console.browsing import sign_in


def read_edit_form(page):
    """Return the address and the values that a browser would send for the page's form with an ETag."""
    form = BeautifulSoup(page.content, "lxml").select("form:has([name=etag])")[0]
    values = defaultdict(list)
    for control in form.select("input[name], textarea[name], select[name]"):
        is_unticked = control.get("type") in ("checkbox", "radio") and not control.has_attr("checked")
        if control.has_attr("disabled") or is_unticked:
            continue
        if control.name == "select":
            value = (control.select("option[selected]") or control.select("option"))[0]["value"]
        elif control.name == "textarea":
            value = control.text.removeprefix("\n").replace("\n", "\r\n")
        else:
            value = str(control.get("value", "on" if control.get("type") == "checkbox" else ""))
        values[control["name"]].append(value)
    return form.get("action", page.request["PATH_INFO"]), values


def read_tables():
    """Return the rows of all tables in any order. Memberships are written again with new keys."""
    tables = {table: sorted(rows.splitlines()) for table, rows in database.copy_rows().items()}
    memberships = set(Membership.objects.values_list("team", "person", "is_lead"))
    return tables | {Membership._meta.db_table: memberships}


def list_edit_urls():
    for model in (System, Team, Environment):
        for slug in model.objects.values_list("slug", flat=True):
            yield reverse(f"{model.__name__.lower()}-edit", args=[slug])
    for field in CustomField.objects.all():
        yield reverse("custom-field", args=[field.pk])
    for person in Person.objects.filter(is_superuser=False):
        for name in ("person", "person-correct", "person-grants"):
            yield reverse(name, args=[person.pk])
    yield reverse("account")


def add_awkward_rows(catalog, *, cora, paul, mia, ada):
    Person.objects.filter(pk__in=(cora.pk, mia.pk)).update(is_active=False)
    Person.objects.filter(pk=ada.pk).update(is_superuser=True)
    paul.user_permissions.add(Permission.objects.get(codename="manage_catalog"))
    baker.make(Person, username="invited", first_name="Mary Ann", last_name="van Dam", email="mary@example.com")
    baker.make(CustomField, slug="tier", name="Tier", subject="system", kind="choice", choices=["Gold", "Silver"])
    baker.make(CustomField, slug="since", name="Since", subject="system", kind="date")
    System.objects.filter(slug="order-service").update(custom_fields={"tier": "Bronze", "since": "2020-02-29"})
    System.objects.filter(slug="payment-service").update(description="Pays.\n\nAnd refunds.", is_external=True)
    Environment.objects.filter(slug="production").update(second_person_above=0)


@pytest.mark.long("authoring")
def test_saving_unchanged_changes_nothing(catalog, cora, paul, mia, ada):
    add_awkward_rows(catalog, cora=cora, paul=paul, mia=mia, ada=ada)
    client = sign_in(ada)
    faults = {}
    for url in list(list_edit_urls()):
        action, values = read_edit_form(client.get(url))
        before = read_tables()
        status = client.post(action, values).status_code
        after = read_tables()
        changed_tables = {table for table in before | after if before.get(table) != after.get(table)}
        # The search index is derived from the other tables.
        changed_tables -= {"django_session", "registry_searchentry", "registry_searchword"}
        if status != 302 or changed_tables:
            faults[url] = (status, changed_tables)
    assert not faults, str(faults)
