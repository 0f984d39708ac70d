"""After a removal, a person tries every way back in. Only the invitation works, and only on the earlier terms."""

from importlib import import_module

import pytest
from allauth.socialaccount.models import SocialAccount
from django.apps import apps
from django.test import Client
from django.utils import timezone

from registry.accounts import people, recovery, sessions, single_sign_on
from registry.accounts.identities import Identity
from registry.models import Person, locks
from registry.support.errors import NotAllowed
from server.places import PROJECT
from tests.console.accounts.steps import NEW_PASSWORD_FORM, get_mailed_link, is_signed_in
from tests.console.browsing import sign_in, text

ISSUER = "https://login.example.com"
RENAMED = {"preferred_username": "s.stone", "email": "s.stone@example.com"}


def identify(**claims):
    usual = {"iss": ISSUER, "sub": "1", "preferred_username": "sam", "email": "sam@example.com", "groups": ["board"]}
    return Identity(usual | claims, timezone.now())


def try_provider(token="", **claims):
    """Return who is let in, if anyone."""
    try:
        if token:
            return single_sign_on.accept_invitation(token, identify(**claims))
        return single_sign_on.authenticate(identify(**claims))
    except NotAllowed:
        return None


def read_token():
    return get_mailed_link().partition("token=")[2]


@pytest.fixture
def sam(ada, settings):
    settings.OIDC_ISSUER, settings.OIDC_GROUPS = ISSUER, {"board": ["role:approvers"]}
    person = try_provider()
    sessions.record_sign_in(by=person, session_key="first", method="sso", user_agent="")
    return person


@pytest.mark.slow
@pytest.mark.parametrize(
    "removals", ["lost-device", "invite", "invite invite", "deactivate lost-device", "invite deactivate reactivate"]
)
def test_the_provider_lets_nobody_in_after_a_removal(sam, ada, removals):
    for removal in removals.split():
        assert sign_in(ada).post(f"/people/{sam.pk}/{removal}/").status_code == 302

    for claims in ({}, RENAMED, {"sub": "2", "preferred_username": "other", "email": "SAM@example.com"}):
        assert try_provider(**claims) is None
    assert set(Person.objects.all()) == {ada, sam}
    assert try_provider(sub="3", preferred_username="nina", email="nina@example.com")


@pytest.mark.slow
@pytest.mark.parametrize("subject", ["1", "another"])
@pytest.mark.parametrize("removal", ["lost-device", "invite"])
def test_the_group_is_still_required_during_and_after_the_invitation(sam, ada, removal, subject):
    sign_in(ada).post(f"/people/{sam.pk}/{removal}/")

    assert try_provider(read_token(), sub=subject, groups=[]) is None
    assert try_provider(read_token(), sub=subject) == sam
    assert try_provider(sub=subject) == sam
    assert try_provider(sub=subject, groups=[]) is None
    assert try_provider(**RENAMED) == (sam if subject == "1" else None)


def test_a_password_is_no_way_around_the_group_while_there_is_a_provider(sam, ada, client, settings):
    sign_in(ada).post(f"/people/{sam.pk}/lost-device/")

    client.post(get_mailed_link(), NEW_PASSWORD_FORM)
    assert not is_signed_in(client)
    assert "Set password" not in text(client.get(get_mailed_link()))
    settings.OIDC_ISSUER = ""
    client.post(get_mailed_link(), NEW_PASSWORD_FORM)
    assert is_signed_in(client)


@pytest.mark.parametrize("removal", ["lost-device", "invite", "deactivate"])
@pytest.mark.parametrize("claim", ["email", "preferred_username"])
def test_someone_who_had_a_password_gets_no_second_account(sam, ada, ann, removal, claim):
    sign_in(ada).post(f"/people/{ann.pk}/{removal}/")

    assert try_provider(sub="2", **RENAMED | {claim: ann.email}) is None


def test_someone_who_never_needed_a_group_needs_none_afterwards(sam, ada, ann):
    single_sign_on.connect(identify(sub="2", groups=[], email=ann.email), by=ann)
    recovery.lock_out_lost_device(ann, by=ada)
    assert try_provider(read_token(), sub="2", groups=[], email=ann.email) == ann

    recovery.lock_out_lost_device(ann, by=ada)
    assert Client().post(get_mailed_link(), NEW_PASSWORD_FORM).status_code == 302
    assert try_provider(sub="2", **RENAMED) is None


def test_a_sign_in_that_waited_for_the_removal_is_refused(sam, monkeypatch):
    lock_people = locks.lock_people

    def lock_after_removal(keys):
        people.remove_credentials(sam)
        return lock_people(keys)

    monkeypatch.setattr(locks, "lock_people", lock_after_removal)

    assert try_provider() is None


def test_an_upgrade_finds_the_links_that_an_earlier_release_deleted(sam, ada, ann):
    single_sign_on.connect(identify(sub="2", email=ann.email), by=ann)
    SocialAccount.objects.all().delete()
    Person.objects.filter(pk=sam.pk).update(username="stone")
    Person.objects.filter(pk=ann.pk).update(username="sam")
    [migration] = PROJECT.glob("registry/migrations/*_former_identities.py")

    import_module(f"registry.migrations.{migration.stem}").recover_from_log(apps, None)

    assert [try_provider(sub=subject, **RENAMED) for subject in "12"] == [None, None]
    recovery.invite_again(sam, revokes_tokens=True, by=ada)
    assert [try_provider(read_token(), groups=groups) for groups in ([], ["board"])] == [None, sam]
    recovery.invite_again(ann, revokes_tokens=True, by=ada)
    assert try_provider(read_token(), sub="2", groups=[]) == ann
