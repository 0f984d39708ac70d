"""Who may manage accounts, and which changes are refused."""

import pytest
from allauth.socialaccount.models import SocialAccount
from django.db import connection

from registry.accounts import access, machines, people, preferences, recovery, second_factors
from registry.accounts.people import Access
from registry.models import Person
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import sample_data

pytestmark = pytest.mark.quick


def invite_sam(*, by):
    return people.invite(username="sam", name="Sam Stone", email="sam@example.com", access=Access(), by=by)


def create_machine(*, by):
    return machines.create(username="pipeline", name="Pipeline", owner=by, access=Access(), by=by)


@pytest.fixture
def second_administrator(ada):
    return sample_data.create_person("abe", "Abe Archer", group="administrators")


@pytest.mark.parametrize("add_account", [invite_sam, create_machine])
def test_only_administrators_add_accounts(ann, add_account):
    with pytest.raises(NotAllowed, match="Only administrators can manage people"):
        add_account(by=ann)


def test_only_administrators_change_the_owner_of_a_machine_account(ada, ann):
    machine = create_machine(by=ada)
    with pytest.raises(NotAllowed, match="Only administrators can manage people"):
        machines.change_owner(machine, ann, by=ann)


def test_only_a_machine_account_names_another_author(ann, zoe):
    with pytest.raises(Invalid, match="author: can only be named by a machine account"):
        machines.choose_author(None, zoe.username, by=ann)


def test_only_administrators_change_the_access_mode(ann):
    with pytest.raises(NotAllowed, match="Only administrators can change the access mode"):
        access.set_mode(is_strict=False, by=ann)


def test_two_administrators_cannot_deactivate_each_other(ada, second_administrator):
    people.set_active(second_administrator, is_active=False, by=ada)
    assert second_administrator.is_active, "as their own request has loaded them"
    with pytest.raises(NotAllowed, match="Only administrators can manage people"):
        people.set_active(ada, is_active=False, by=second_administrator)
    assert Person.objects.get(pk=ada.pk).is_active


def test_a_superuser_who_loses_the_administrator_role_is_no_longer_a_superuser(ada, second_administrator):
    Person.objects.filter(pk=second_administrator.pk).update(is_staff=True, is_superuser=True)
    people.change_access(second_administrator, Access(), by=ada)
    second_administrator.refresh_from_db()
    assert (second_administrator.is_staff, second_administrator.is_superuser) == (False, False)


def test_a_username_that_is_taken_just_after_the_check_is_refused(ada):
    colleagues_accounts = [Person(username="sam")]

    def let_colleague_go_first(execute, statement, *arguments):
        if colleagues_accounts and statement.startswith('INSERT INTO "registry_person"'):
            colleagues_accounts.pop().save()
        return execute(statement, *arguments)

    with connection.execute_wrapper(let_colleague_go_first), pytest.raises(Invalid, match="this username is taken"):
        invite_sam(by=ada)


@pytest.mark.parametrize(
    ("email", "error", "message"),
    [("sam", Invalid, "email: is not an e-mail address"), ("", Conflict, "no e-mail address")],
)
def test_an_invited_person_keeps_an_address_for_the_invitation(ada, email, error, message):
    sam = invite_sam(by=ada)
    with pytest.raises(error, match=message):
        people.change_profile(sam, name=sam.name, email=email, by=ada)
    assert Person.objects.get(pk=sam.pk).email == "sam@example.com"


@pytest.mark.parametrize(
    ("state", "message"), [({"email": ""}, "has no e-mail address"), ({"is_active": False}, "is deactivated")]
)
def test_the_password_stays_if_a_new_invitation_could_not_be_used(ada, ann, state, message):
    Person.objects.filter(pk=ann.pk).update(**state)
    with pytest.raises(Conflict, match=message):
        recovery.invite_again(ann, revokes_tokens=False, by=ada)
    assert Person.objects.get(pk=ann.pk).check_password("ann")


def test_recovery_codes_need_a_second_factor(ann):
    with pytest.raises(Conflict, match="You have no second factor"):
        second_factors.replace_recovery_codes(by=ann)


def test_an_unknown_schedule_for_news_is_refused(ann):
    with pytest.raises(Invalid, match="news_mail: is not one of the choices"):
        preferences.choose_mail(ann, wants_mail=True, news_mail="yearly")


@pytest.mark.slow
@pytest.mark.parametrize("obstacle", ["deactivated", "external", "auditor", "no single sign-on"])
def test_an_administrator_who_cannot_act_does_not_replace_the_last_one(ada, second_administrator, settings, obstacle):
    assert not people.removes_last_administrator(ada, Access())
    second_administrator.is_active = obstacle != "deactivated"
    second_administrator.is_external = obstacle == "external"
    second_administrator.save()
    settings.OIDC_ONLY = obstacle == "no single sign-on"
    if obstacle == "auditor":
        second_administrator.groups.add(sample_data.get_group("auditors"))
    assert people.removes_last_administrator(ada, Access())


@pytest.mark.slow
def test_an_administrator_cannot_redirect_the_invitation_of_a_superuser(ada):
    people.create_administrator(username="sam", name="Sam Stone", email="sam@example.com")
    with pytest.raises(Invalid, match="email: can only be changed by a superuser"):
        people.change_profile(Person.objects.get(username="sam"), name="Sam Stone", email=ada.email, by=ada)


@pytest.mark.slow
def test_a_new_invitation_ends_the_single_sign_on_of_that_person_only(ada, ann):
    for person in (ada, ann):
        SocialAccount.objects.create(user=person, provider="company", uid=person.username)
    recovery.invite_again(ann, revokes_tokens=False, by=ada)
    assert [account.uid for account in SocialAccount.objects.all()] == ["ada"]
