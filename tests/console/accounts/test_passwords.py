"""Changing and resetting a password, and replacing one that someone else has set."""

import importlib
import io
from dataclasses import replace
from datetime import timedelta

import pytest
from django.apps import apps
from django.core import mail
from django.core.management import call_command
from django.test import Client

from registry.accounts import links
from registry.audit import events
from registry.models import OutboxMessage, Person
from registry.notifications import outbox
from registry.review import reviews
from registry.support.errors import NotAllowed
from tests.console.accounts.steps import (
    NEW_PASSWORD,
    NEW_PASSWORD_FORM,
    add_app,
    get_mailed_link,
    is_signed_in,
    submit_password,
)
from tests.console.browsing import sign_in
from tests.queries import QueryLimit


@pytest.fixture
def root(db) -> Client:
    return sign_in(Person.objects.create_superuser("root", password="root"))


def test_password_change_ends_other_sessions_and_notifies_the_user(ann):
    this_session, other_session = sign_in(ann), sign_in(ann)
    for wrong in ({"password": "wrong"}, {"repeated": "other"}, dict.fromkeys(NEW_PASSWORD_FORM, "password1")):
        assert (
            this_session.post(
                "/account/security/password/", {"password": "ann", **NEW_PASSWORD_FORM, **wrong}
            ).status_code
            == 400
        )
    this_session.post("/account/security/password/", {"password": "ann", **NEW_PASSWORD_FORM})
    assert (is_signed_in(this_session), is_signed_in(other_session)) == (True, False)
    assert [submit_password(Client(), "ann", password).status_code for password in ("ann", NEW_PASSWORD)] == [400, 302]
    outbox.deliver()
    assert [message.to for message in mail.outbox] == [[ann.email]]


def test_a_reset_link_works_once_and_keeps_the_second_factor(client, ann):
    add_app(sign_in(ann), "ann")
    client.post("/sign-in/forgot/", {"email": "ANN@example.com"})
    link = get_mailed_link()
    assert link.partition("=")[2] not in str(list(OutboxMessage.objects.values()))
    assert client.post(link.replace("reset", "invitation"), NEW_PASSWORD_FORM).status_code == 410
    assert [client.post(link, NEW_PASSWORD_FORM).status_code for _ in range(2)] == [302, 410]
    assert submit_password(client, "ann", NEW_PASSWORD)["Location"] == "/sign-in/code/"


def test_old_and_altered_links_do_not_work(client, ann):
    token = links.RESET.build_url(ann).partition("=")[2]
    assert links.RESET.find_owner(token) == ann
    with pytest.raises(NotAllowed):
        replace(links.RESET, lifetime=timedelta(seconds=-1)).find_owner(token)
    for altered in ("", "\x00:ü", token[1:]):
        assert client.get("/sign-in/reset/", {"token": altered}).status_code == 410


def test_requests_for_a_reset_do_not_reveal_accounts_and_are_limited(client, ann):
    Person.objects.create_user("sso", "sso@example.com")
    for name in ("ann", "nobody", "sso"):
        statuses = [client.post("/sign-in/forgot/", {"email": f"{name}@example.com"}).status_code for _ in range(4)]
        assert statuses == [302, 302, 302, 429]
    outbox.deliver()
    assert [message.to for message in mail.outbox] == [[ann.email]] * 3


@pytest.mark.slow
def test_password_set_by_administrator_must_be_changed_before_use(client, root, ann, review):
    temporary = "told-on-the-phone"
    root.post(f"/people/{ann.pk}/password/", dict.fromkeys(NEW_PASSWORD_FORM, temporary))
    with pytest.raises(NotAllowed, match="Someone else has set your password"):
        reviews.sign(review, role="author", by=ann, password=temporary, seen_hash=review.content_hash)
    assert submit_password(client, "ann", temporary)["Location"] == "/sign-in/new-password/"
    with QueryLimit(5):
        client.get("/sign-in/new-password/")
    assert client.post("/sign-in/new-password/", dict.fromkeys(NEW_PASSWORD_FORM, temporary)).status_code == 400
    assert not is_signed_in(client)
    client.post("/sign-in/new-password/", NEW_PASSWORD_FORM)
    assert is_signed_in(client)
    signed = reviews.sign(review, role="author", by=ann, password=NEW_PASSWORD, seen_hash=review.content_hash)
    assert signed.statement["saw"]["authentication"] == {"method": "password"}


def test_a_password_from_the_command_line_is_temporary(client, ann, monkeypatch):
    monkeypatch.setattr("getpass.getpass", lambda prompt: NEW_PASSWORD)
    call_command("changepassword", "ann", stdout=io.StringIO())
    assert submit_password(client, "ann", NEW_PASSWORD)["Location"] == "/sign-in/new-password/"


def test_migration_marks_passwords_set_by_others(ada, ann, zoe, cora):
    for kind, person, by in (("added", ann, ada), ("added", zoe, ada), ("password_set", zoe, zoe)):
        events.record(f"person.{kind}", by=by, subject=f"person/{person}")
    importlib.import_module("registry.migrations.0056_sign_in").mark_passwords_set_by_others(apps, None)
    assert list(Person.objects.filter(must_change_password=True)) == [ann]
