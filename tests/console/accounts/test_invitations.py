"""Several people are invited in one form."""

import re
from datetime import timedelta

import pytest
from django.test import Client
from django.urls import reverse
from django.utils import timezone

from registry.accounts import delegations, invitations, people, tokens
from registry.accounts.people import Access
from registry.catalog import entries
from registry.models import Delegation, Event, Person, Team
from registry.support.errors import Conflict
from tests.api.conftest import make_token_client
from tests.change_sets.steps import deliver_mails
from tests.console.accounts.steps import NEW_PASSWORD_FORM, get_mailed_link, invite, list_person_events, submit_password
from tests.console.browsing import form, sign_in, text

PAGE = "/people/invite/"


def describe(email):
    person = Person.objects.get(email=email)
    return [person.username, person.name, *people.get_access(person).to_event_data().values()]


def test_each_person_gets_their_own_teams_and_one_mail(ada, catalog):
    pasted = "Novak, Nina <Nina@example.com>; nina@EXAMPLE.com; ada@example.org\nTom Tan <tom@example.com>"
    nina = {"teams": "checkout, Data lab", "is_lead": "on", "announced_teams": "Data lab"}

    page = invite(sign_in(ada), pasted, nina, {"role": "approvers"}, roles="architects")

    assert "each of the 3 people" in text(page)
    led = ["checkout", "data-lab"]
    assert describe("nina@example.com") == ["nina", "Nina Novak", ["architects"], led, led, False]
    assert describe("ada@example.org") == ["ada2", "Ada", ["approvers", "architects"], [], [], False]
    assert describe("tom@example.com") == ["tom", "Tom Tan", ["architects"], [], [], False]
    assert sorted(mail.to[0] for mail in deliver_mails()) == ["ada@example.org", "nina@example.com", "tom@example.com"]


@pytest.mark.parametrize(
    ("changes", "field"),
    [
        ({"name": "a\u202eb"}, "name"),
        ({"name": ""}, "name"),
        ({"role": "kings"}, "role"),
        ({"teams": "?"}, "teams"),
        ({"teams": "a\x00"}, "teams"),
        ({"is_lead": "on"}, "teams"),
    ],
)
def test_one_wrong_row_invites_nobody(ada, changes, field):
    page = invite(sign_in(ada), "nina@example.com tom@example.com", {"teams": "Lab", "announced_teams": "Lab"}, changes)

    assert [list(row.errors) for row in page.context["form"].rows] == [[], [field]]
    assert (page.status_code, list_person_events(), Team.objects.count()) == (400, [], 0)


def test_what_cannot_be_sent_is_explained(ada, settings):
    client = sign_in(ada)

    assert "Not an e-mail address: Bob; tom@example." in text(invite(client, "nina@example.com; Bob; tom@example"))
    assert "Enter 1 to 100" in text(invite(client, " ".join(f"p{number}@example.com" for number in range(101))))
    assert list(invite(client, "nina@example.com", roles="kings").context["form"].errors) == ["roles"]
    settings.PUBLIC_URL = ""
    assert "PUBLIC_URL" in text(invite(client, "nina@example.com"))
    assert list_person_events() == []


def test_nobody_is_invited_unseen_or_twice(ada):
    client = sign_in(ada)
    fields = form(client.post(PAGE, {"addresses": "nina@example.com"}))

    assert client.post(PAGE, fields | {"addresses": "nina@example.com, tom@example.com"}).status_code == 200
    assert list_person_events() == []
    assert [client.post(PAGE, fields).status_code for _ in range(2)] == [302, 200]
    assert list_person_events() == ["invited"]


def test_an_address_gets_a_second_account_only_on_request(ada, ann):
    client = sign_in(ada)

    assert f"{ann.name} (ann) already has this address." in text(client.post(PAGE, {"addresses": ann.email.upper()}))
    assert "No one was invited" in text(invite(client, ann.email, roles="approvers"))
    assert list_person_events() == []
    invite(client, ann.email, {"action": "create"})
    assert list_person_events() == ["invited"]


def test_a_deactivated_person_comes_back_with_nothing_of_their_old_access(ada, ann, cora, catalog):
    script = make_token_client(tokens.issue_personal(name="CI", person=ann, by=ann)[1])
    people.change_access(ann, Access(frozenset({"approvers"}), frozenset({"checkout"})), by=ada)
    now = timezone.now()
    delegations.delegate(to=ann, starts_at=now, ends_at=now + timedelta(days=3), reason="Holiday", by=cora)
    Person.objects.filter(pk=ann.pk).update(is_superuser=True, is_active=False)

    assert "Choose what happens to this account" in text(invite(sign_in(ada), ann.email))
    invite(sign_in(ada), ann.email, {"action": "reactivate", "teams": "Payments"})

    assert describe(ann.email) == ["ann", ann.name, [], ["payments"], [], False]
    assert not Person.objects.get(pk=ann.pk).is_superuser
    assert Delegation.objects.get().revoked_at
    assert (script.get("/api/v1/integrations").status_code, submit_password(Client(), "ann").status_code) == (401, 400)
    assert Client().post(get_mailed_link(), NEW_PASSWORD_FORM).status_code == 302


def test_an_active_person_is_not_invited_back(ada, ann):
    with pytest.raises(Conflict, match="is active again"):
        invitations.invite_back(ann, Access(), by=ada)


def test_a_new_team_is_announced_and_then_added(ada):
    client = sign_in(ada)

    page = invite(client, "nina@example.com", {"teams": "Shop"})

    assert (page.status_code, Team.objects.count(), list_person_events()) == (200, 0, [])
    assert "Will be added as new: Shop." in text(page)
    client.post(PAGE, form(page))
    invite(client, "Name,Email,Team\nTom Tan,tom@example.com,Lab")
    assert [describe(f"{name}@example.com")[3] for name in ("nina", "tom")] == [["shop"], ["lab"]]
    assert "tick Platform team" in text(client.get("/teams/", follow=True))


def test_an_invited_person_is_told_what_to_do_instead_of_a_reset(ada):
    invite(sign_in(ada), "nina@example.com")
    client, url = Client(), reverse("password-forgot")

    for page in (client.get(url), client.post(url, {"email": "nina@example.com"}, follow=True)):
        assert "“Set up your account”" in text(page) and "invite you again" in text(page)
    assert [mail.subject for mail in deliver_mails()] == ["Integration registry: Set up your account"]


def test_nobody_is_invited_before_the_columns_are_assigned_and_their_rows_were_shown(catalog, ada):
    client = sign_in(ada)
    page = client.post(PAGE, {"addresses": "Email,Name,Job title,Unit\ntom@example.com,Tom Tan,Tester,Payments"})
    assert "these columns hold: Job title, Unit" in text(page)
    assert client.post(PAGE, form(page)).status_code == 400
    page = client.post(PAGE, form(page) | {"paste-column-2": "skip", "paste-column-3": "skip"})
    page = client.post(PAGE, form(page) | {"paste-column-3": "team"})
    assert not Person.objects.filter(email="tom@example.com").exists()

    client.post(PAGE, form(page))

    assert describe("tom@example.com") == ["tom", "Tom Tan", [], ["payments"], [], False]


def test_a_column_of_roles_preselects_those_that_exist(ada):
    pasted = "Email\tRole\nnina@example.com\tlead architect\nomar@example.com\tapprovers\npia@example.com\tQueen"
    page = sign_in(ada).post("/people/invite/", {"addresses": pasted})
    assert [row["role"].value() for row in page.context["form"].rows] == ["lead-architects", "approvers", ""]
    assert "“Queen” is not a role here." in text(page)


def test_the_role_lead_ticks_that_they_lead_their_teams(ada):
    pasted = "Email\tTeam\tRole\nnina@example.com\tShop\tLead\nomar@example.com\tShop\t"
    page = sign_in(ada).post("/people/invite/", {"addresses": pasted})
    assert [row["is_lead"].value() for row in page.context["form"].rows] == [True, False]
    assert "is not a role here" not in text(page)


@pytest.fixture
def without_mail_server(settings, tmp_path):
    backend = "django.core.mail.backends.filebased.EmailBackend"
    settings.MAILERS = {"default": {"BACKEND": backend, "OPTIONS": {"file_path": tmp_path}}}


def list_shown_links(page):
    return re.findall(r"/sign-in/invitation/[^<\s]+", page.content.decode())


def test_with_a_mail_server_no_link_is_shown(ada):
    assert list_shown_links(invite(sign_in(ada), "nina@example.com")) == []


def test_without_a_mail_server_only_a_new_account_has_its_link_shown(without_mail_server, ada, ann):
    people.set_active(ann, is_active=False, by=ada)

    page = invite(sign_in(ada), f"{ann.email} nina@example.com", {"action": "reactivate"})

    [link] = list_shown_links(page)
    assert f"existing account isn't shown: {ann.email}" in text(page)
    assert "no-store" in page["Cache-Control"]
    assert Client().post(link, NEW_PASSWORD_FORM).status_code == 302
    assert Person.objects.get(username="nina").has_usable_password()


def test_no_way_to_invite_an_existing_account_shows_its_link(without_mail_server, ada, ann, tmp_path):
    client = sign_in(ada)
    fields = form(client.post(PAGE, {"addresses": "nina@example.com"}))
    assert list_shown_links(client.post(PAGE, fields))
    nina = Person.objects.get(username="nina")
    people.set_active(ann, is_active=False, by=ada)

    pages = [
        client.post(PAGE, fields),
        client.get(reverse("person", args=[nina.pk])),
        client.post(reverse("person-invite-again", args=[nina.pk]), follow=True),
        client.post(reverse("person-lost-device", args=[nina.pk]), follow=True),
        invite(client, ann.email, {"action": "reactivate"}),
    ]

    assert [(page.status_code, list_shown_links(page)) for page in pages] == [(200, [])] * 5
    assert f"so the invitation is written to a file in {tmp_path}." in text(pages[-1])


def test_an_invitation_marks_a_new_platform_team(ada):
    client = sign_in(ada)

    invite(client, "ivy@example.com", {"teams": "Infra", "announced_teams": "Infra", "is_platform": "on"})

    assert Team.objects.get().is_platform
    assert "is_platform" not in client.post(PAGE, {"addresses": "tom@example.com"}).context["form"].rows[0].fields
    assert "No active" not in text(client.get(reverse("team", args=["infra"])))
    people.set_active(Person.objects.get(username="ivy"), is_active=False, by=ada)
    assert "No active member" in text(client.get(reverse("team", args=["infra"])))


def test_an_invitation_marks_an_existing_team_and_keeps_its_other_values(ada):
    entries.save_team(slug="infra", name="Infra", contact="#infra", is_security=True, by=ada)

    invite(sign_in(ada), "ivy@example.com", {"teams": "Infra", "is_platform": "on"})

    assert Team.objects.values_list("is_platform", "is_security", "contact").get() == (True, True, "#infra")
    assert Event.objects.filter(kind="team.changed").count() == 1


@pytest.mark.parametrize("teams", ["", "Infra, Shop"])
def test_the_platform_team_is_exactly_one_team(ada, teams):
    page = invite(sign_in(ada), "ivy@example.com", {"teams": teams, "announced_teams": teams, "is_platform": "on"})

    assert (page.status_code, Team.objects.count()) == (400, 0)
    assert "Name exactly one team" in text(page)
