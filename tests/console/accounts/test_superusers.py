"""What only superusers and operators may change."""

import io

import pytest
from django.core import mail
from django.core.management import CommandError, call_command

from registry.access import permissions
from registry.accounts import grants, machines, passwords
from registry.accounts.people import Access
from registry.models import Person
from registry.notifications import outbox
from registry.support.errors import NotAllowed
from tests import sample_data
from tests.console.accounts.steps import NEW_PASSWORD, NEW_PASSWORD_FORM, is_signed_in
from tests.console.browsing import edit, sign_in, text


@pytest.fixture
def root(ada):
    return Person.objects.create_superuser("root")


def run(*arguments):
    printed = io.StringIO()
    call_command(*arguments, stdout=printed)
    return printed.getvalue()


def test_a_correction_tells_both_addresses_and_keeps_the_history(root, ann):
    client, url = sign_in(root), f"/people/{ann.pk}/"
    edit(client, url, {"roles": "on-call"})
    correction = {"name": "Ann Baker", "email": "baker@example.com"}
    assert "username is taken" in text(edit(client, f"{url}correct/", correction | {"username": "ADA"}))
    page = text(edit(client, f"{url}correct/", correction | {"username": "baker"}, follow=True))
    changes = ("Roles: lead-architects → on-call", "Username: ann → baker", "ann@example.com → baker@example.com")
    assert [change for change in changes if change not in page] == []
    outbox.deliver()
    told = [message.to[0] for message in mail.outbox if "<baker@example.com>" in message.body]
    assert told == ["ann@example.com", "baker@example.com"]
    namesake = sample_data.create_person("ann", "Ann Other")
    assert "No changes are logged" in text(client.get(f"/people/{namesake.pk}/"))


def test_a_direct_permission_works(root, ann):
    edit(
        sign_in(root), f"/people/{ann.pk}/rights/", {"codenames": ["override_settings", "view_event"], "is_staff": "on"}
    )
    assert permissions.may_override(ann)
    assert sign_in(ann).get("/admin/registry/event/").status_code == 200


def test_an_administrator_gives_none_of_these(ada, ann):
    for gain in ((True, False, frozenset()), (False, True, frozenset()), (False, False, frozenset({"audit"}))):
        with pytest.raises(NotAllowed, match="Only a superuser"):
            grants.change(ann, grants.Grants(*gain), by=ada)
    with pytest.raises(NotAllowed, match="Only a superuser"):
        grants.change_username(ann, "baker", by=ada)
    with pytest.raises(NotAllowed, match="Only a superuser"):
        passwords.set_temporary(ann, NEW_PASSWORD, by=ada)


def test_a_superuser_cannot_lock_themselves_out_or_give_a_machine_a_password(root, ada):
    client = sign_in(root)
    assert "your own right" in text(edit(client, f"/people/{root.pk}/rights/", {}))
    machine = machines.create(username="pipeline", name="", owner=ada, access=Access(), by=ada)
    assert "has no password" in text(client.post(f"/people/{machine.pk}/password/", NEW_PASSWORD_FORM))


def test_an_operator_creates_an_account_without_mail(client, ada):
    client.post(run("create_person", "nina").split()[-1], NEW_PASSWORD_FORM)
    assert is_signed_in(client)
    assert client.get("/people/invite/").status_code == 403


def test_an_operator_changes_a_group(ada, ann):
    run("change_group", "night", "--add", "override_settings", "redrive_letters")
    edit(sign_in(ada), f"/people/{ann.pk}/", {"roles": "night"})
    printed = run("change_group", "night", "--remove", "redrive_letters", "--rename", "night-shift")
    assert printed == "night-shift permits: override_settings\n"
    assert permissions.get_permissions(ann) == {"override_settings"}
    for arguments, message in ((("--add", "override"), "Choose from approve_"), (("--rename", "on-call"), "is taken")):
        with pytest.raises(CommandError, match=message):
            run("change_group", "night-shift", *arguments)
