"""Invitations, roles, teams and deactivation, and the first administrator."""

import io
from typing import Any

import pytest
from django.core.management import CommandError, call_command
from django.test import Client

from console.accounts import people_forms
from registry.accounts import people, tokens
from registry.accounts.people import Access
from registry.models import (
    Event,
    Person,
    Team,
)
from tests.console.accounts.steps import (
    NEW_PASSWORD,
    NEW_PASSWORD_FORM,
    add_app,
    get_mailed_link,
    invite,
    is_signed_in,
    list_person_events,
    submit_password,
)
from tests.console.browsing import edit, sign_in, text
from tests.queries import QueryLimit

pytestmark = pytest.mark.quick

NINA = {"name": "Nina Novak", "username": "nina", "email": "nina@example.com"}


def test_an_invited_person_chooses_a_password_and_has_their_access(client, ada, catalog):
    access = {"roles": "architects", "teams": "checkout", "leads": "payments", "is_external": "on"}
    invite(sign_in(ada), NINA["email"], **access)
    link = get_mailed_link()
    client.post(link, NEW_PASSWORD_FORM)
    assert is_signed_in(client)
    assert Client().get(link).status_code == 410
    expected = {"groups": ["architects"], "teams": ["checkout", "payments"], "leads": ["payments"], "is_external": True}
    assert people.get_access(Person.objects.get(username="nina")).to_event_data() == expected
    assert list_person_events()[-3:] == ["invited", "invitation_accepted", "signed_in"]


def test_only_administrators_manage_people(ann, zoe):
    client = sign_in(ann)
    for page in ("invite/", f"{ann.pk}/", f"{zoe.pk}/deactivate/", f"{zoe.pk}/invite/"):
        assert client.post(f"/people/{page}", NINA | {"roles": "administrators"}).status_code == 403


@pytest.mark.slow
def test_a_change_of_access_is_logged_with_before_and_after(ada, cora, catalog):
    for _ in range(2):
        edit(sign_in(ada), f"/people/{cora.pk}/", {"roles": "approvers", "teams": "checkout"})
    change, _joining = Event.objects.filter(kind="person.changed", subject="person/cora")
    data = change.details
    assert (data["before"]["leads"], data["after"]["leads"], data["after"]["groups"]) == (
        ["checkout"],
        [],
        ["approvers"],
    )


@pytest.mark.slow
def test_many_teams_are_entered_by_name(ada, ann):
    Team.objects.bulk_create(Team(slug=f"t{number}", name="Team") for number in range(people_forms.MAX_CHECKBOXES + 1))
    client = sign_in(ada)
    assert edit(client, f"/people/{ann.pk}/", {"teams": "t1, nope"}).status_code == 400
    edit(client, f"/people/{ann.pk}/", {"teams": "T2,t1"})
    assert client.get(f"/people/{ann.pk}/").context["form"]["teams"].value() == "t1, t2"


@pytest.mark.slow
def test_administrators_cannot_lock_themselves_out(ada):
    client = sign_in(ada)
    assert [client.post(f"/people/{ada.pk}/{page}").status_code for page in ("deactivate/", "invite/")] == [403, 403]
    fields: dict[str, Any]
    for fields in ({"roles": []}, {"is_external": "on"}, {"roles": ["administrators", "auditors"]}):
        assert edit(client, f"/people/{ada.pk}/", {"roles": "administrators", **fields}).status_code == 400
    assert client.get("/people/invite/").status_code == 200


@pytest.mark.slow
def test_deactivation_stops_sessions_and_tokens(client, ada, ann):
    submit_password(client, "ann")
    script = Client(headers={"Authorization": f"Bearer {tokens.issue_personal(name='CI', person=ann, by=ann)[1]}"})
    assert script.get("/api/v1/integrations").status_code == 200
    sign_in(ada).post(f"/people/{ann.pk}/deactivate/")
    assert (script.get("/api/v1/integrations").status_code, submit_password(Client(), "ann").status_code) == (401, 400)
    sign_in(ada).post(f"/people/{ann.pk}/reactivate/")
    assert not is_signed_in(client)
    assert submit_password(client, "ann").status_code == 302


@pytest.mark.slow
def test_a_new_invitation_replaces_all_ways_to_sign_in(client, ada, ann):
    add_app(sign_in(ann), "ann")
    invitation_links = []
    for _ in range(2):
        sign_in(ada).post(f"/people/{ann.pk}/invite/")
        invitation_links.append(get_mailed_link())
    assert submit_password(client, "ann").status_code == 400
    assert [Client().post(link, NEW_PASSWORD_FORM).status_code for link in invitation_links] == [410, 302]
    assert submit_password(client, "ann", NEW_PASSWORD)["Location"] == "/"


def test_the_first_administrator_comes_from_a_command(client, ada):
    printed = io.StringIO()
    for _ in range(2):
        call_command("create_administrator", "nina", "--email", "nina@example.com", stdout=printed)
    client.post(printed.getvalue().split()[-1], NEW_PASSWORD_FORM)
    assert [client.get(page).status_code for page in ("/people/invite/", "/admin/registry/event/")] == [200, 200]
    with pytest.raises(CommandError, match="username"):
        call_command("create_administrator", "nina", "--email", "nina@example.com")
    people.change_access(Person.objects.get(username="nina"), Access(), by=ada)
    assert [client.get(page, follow=True).status_code for page in ("/people/invite/", "/admin/")] == [403, 403]


@pytest.mark.slow
def test_people_pages_query_counts_and_search(ada, cora, catalog):
    client = sign_in(ada)
    for page, max_queries in {"": 15, "invite/": 10, f"{cora.pk}/": 52}.items():
        with QueryLimit(max_queries):
            assert client.get(f"/people/{page}").status_code == 200
    assert list(client.get("/people/", {"q": "CORA\x00 example"}).context["page"].rows) == [cora]


@pytest.mark.slow
def test_a_mistyped_invitation_is_corrected_until_it_is_accepted(client, ada, ann):
    browser = sign_in(ada)
    invite(browser, "nina@exmaple.com")
    stray_link, page = get_mailed_link(), f"/people/{Person.objects.get(username='nina').pk}/"
    assert "already has this address" in text(edit(browser, page, NINA | {"email": ann.email}))
    assert "on its way to nina@example.com" in text(edit(browser, page, NINA, follow=True))
    assert edit(browser, page, NINA).status_code == 302
    assert client.get(stray_link).status_code == 410
    client.post(get_mailed_link(), NEW_PASSWORD_FORM)
    assert is_signed_in(client)
    edit(browser, page, NINA | {"email": "other@example.com"})
    assert Person.objects.get(username="nina").email == NINA["email"]
