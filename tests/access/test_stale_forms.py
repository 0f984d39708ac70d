"""Every form that holds access is opened, a colleague takes something away, and the old tabs are saved."""

import pytest
from bs4 import BeautifulSoup
from django.contrib.auth.models import Permission
from django.forms import model_to_dict

from registry.models import ApprovalRule, Membership, Person, System, Team, Webhook
from registry.notifications import webhooks
from registry.review import approvals
from tests import sample_data
from tests.console.browsing import sign_in, text

REMOVALS = {
    "role": lambda person: person.groups.clear(),
    "team": lambda person: person.memberships.all().delete(),
    "lead": lambda person: person.memberships.update(is_lead=False),
    "permission": lambda person: person.user_permissions.clear(),
    "superuser": lambda person: Person.objects.filter(pk=person.pk).update(is_superuser=False),
    "staff": lambda person: Person.objects.filter(pk=person.pk).update(is_staff=False),
    "other teams' records": lambda person: Person.objects.filter(pk=person.pk).update(is_external=True),
    "mailbox": lambda person: Person.objects.filter(pk=person.pk).update(email="safe@example.com"),
    "team's signature": lambda _: Team.objects.update(is_security=False),
    "team's system": lambda _: System.objects.update(team=Team.objects.get(slug="platform")),
    "webhook": lambda _: Webhook.objects.update(is_active=False),
    "shorter review": lambda _: ApprovalRule.objects.filter(name="Short").update(is_active=False),
}


def read_form(page):
    """Return what a browser sends, including each ticked box of one name."""
    fields: dict[str, list[str]] = {}
    for control in BeautifulSoup(page.text, "html.parser").select("main form.fields [name]"):
        if control.get("type") not in ("checkbox", "radio") or control.has_attr("checked"):
            source = control.select_one("[selected]") or control
            default = "on" if control.has_attr("checked") else control.get_text().strip()
            fields.setdefault(str(control["name"]), []).append(str(source.get("value", default)))
    return fields


def load_access():
    rows = [
        model_to_dict(row)
        for model in (Person, Team, System, Webhook, ApprovalRule)
        for row in model.objects.order_by("pk")
    ]
    return rows, set(Membership.objects.values_list("person", "team", "is_lead"))


@pytest.fixture
def urls(ada, cora, catalog):
    Person.objects.filter(pk__in=[ada.pk, cora.pk]).update(is_superuser=True, is_staff=True)
    Team.objects.filter(slug="checkout").update(is_security=True)
    cora.groups.add(sample_data.get_group("approvers"))
    cora.user_permissions.add(Permission.objects.get(codename="override_settings"))
    webhook, _ = webhooks.save(name="Chat", url="https://hooks.example.com/", kinds=["review.signed"], by=ada)
    rule = approvals.save_rule(name="Short", weight=500, minimums={"author": 1, "approver": 1}, by=ada)
    own_pages = [f"/people/{cora.pk}/{page}" for page in ("", "rights/", "correct/")]
    return [
        *own_pages,
        "/teams/checkout/edit/",
        "/systems/order-service/edit/",
        f"/webhooks/{webhook.pk}/edit/",
        f"/approval-rules/{rule.pk}/",
    ]


@pytest.mark.slow
@pytest.mark.parametrize("removal", REMOVALS)
def test_an_older_tab_restores_nothing(urls, ada, cora, removal):
    client = sign_in(ada)
    tabs = {url: read_form(client.get(url)) for url in urls}
    REMOVALS[removal](cora)
    remaining_access = load_access()

    refusals = 0
    for url, fields in tabs.items():
        response = client.post(url, fields)
        if response.status_code == 409:
            refusals += 1
            assert "Nothing was saved" in text(response)
            response = client.post(url, read_form(response))
        assert response.status_code == 302, url
        assert load_access() == remaining_access, url
    assert refusals


def test_neither_a_typing_error_nor_an_upgrade_makes_a_tab_fresh(urls, ada, cora):
    client, url = sign_in(ada), "/teams/checkout/edit/"
    fields = read_form(client.get(url))
    cora.memberships.all().delete()

    client.post(url, read_form(client.post(url, fields | {"name": ""})) | {"name": "Checkout"})
    client.post(url, {name: texts for name, texts in fields.items() if name != "etag"})

    assert not cora.memberships.exists()


def test_sending_a_change_twice_is_no_conflict(urls, ada):
    client, url = sign_in(ada), "/teams/checkout/edit/"
    fields = read_form(client.get(url)) | {"name": "Tills"}

    assert [client.post(url, fields).status_code for _ in range(2)] == [302, 302]


def test_a_conflict_names_its_field_and_keeps_what_was_typed_in_the_others(urls, ada, cora):
    client, url = sign_in(ada), "/teams/checkout/edit/"
    fields = read_form(client.get(url))
    cora.memberships.all().delete()

    conflict = client.post(url, fields | {"name": "Tills"})
    assert "someone has changed “Leads” and “Members”." in text(conflict)
    client.post(url, read_form(conflict))

    assert Team.objects.get(slug="checkout").name == "Tills"
    assert not cora.memberships.exists()
