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

from registry.errors import NotAllowed
from registry.models import OutboxMessage, Person
from registry.services import outbox
from registry.services.accounts import links
from registry.services.audit import events
from registry.services.review import reviews
from tests.console.accounts.steps import CHOSEN, NEW_PASSWORD, add_app, is_signed_in, mailed_link, sign_in
from tests.console.browsing import browse


@pytest.fixture
def root(db) -> Client:
    return browse(Person.objects.create_superuser("root", password="root"))


def test_a_change_keeps_this_session_ends_the_others_and_tells_the_user(ann):
    here, there = browse(ann), browse(ann)
    for wrong in ({"password": "wrong"}, {"repeated": "other"}, dict.fromkeys(CHOSEN, "password1")):
        assert here.post("/account/security/password/", {"password": "ann", **CHOSEN, **wrong}).status_code == 400
    here.post("/account/security/password/", {"password": "ann", **CHOSEN})
    assert (is_signed_in(here), is_signed_in(there)) == (True, False)
    assert [sign_in(Client(), "ann", each).status_code for each in ("ann", NEW_PASSWORD)] == [200, 302]
    outbox.deliver()
    assert [each.to for each in mail.outbox] == [[ann.email]]


def test_a_reset_link_works_once_and_keeps_the_second_factor(client, ann):
    add_app(browse(ann), "ann")
    client.post("/sign-in/forgot/", {"email": "ANN@example.com"})
    link = mailed_link()
    assert link.partition("=")[2] not in str(list(OutboxMessage.objects.values()))
    assert client.post(link.replace("reset", "invitation"), CHOSEN).status_code == 410
    assert [client.post(link, CHOSEN).status_code for _ in range(2)] == [302, 410]
    assert sign_in(client, "ann", NEW_PASSWORD)["Location"] == "/sign-in/code/"


def test_old_and_altered_links_do_not_work(client, ann):
    token = links.RESET.url(ann).partition("=")[2]
    assert links.RESET.owner(token) == ann
    with pytest.raises(NotAllowed):
        replace(links.RESET, lifetime=timedelta(seconds=-1)).owner(token)
    for altered in ("", "\x00:ü", token[1:]):
        assert client.get("/sign-in/reset/", {"token": altered}).status_code == 410


def test_requests_for_a_reset_do_not_reveal_accounts_and_are_limited(client, ann):
    Person.objects.create_user("sso", "sso@example.com")
    for name in ("ann", "nobody", "sso"):
        answers = [client.post("/sign-in/forgot/", {"email": f"{name}@example.com"}).status_code for _ in range(4)]
        assert answers == [302, 302, 302, 429]
    outbox.deliver()
    assert [each.to for each in mail.outbox] == [[ann.email]] * 3


def test_a_password_from_an_administrator_neither_signs_in_nor_signs(
    client, root, ann, review, django_assert_num_queries
):
    known = "told-on-the-phone"
    root.post(f"/admin/registry/person/{ann.pk}/password/", {"password1": known, "password2": known})
    with pytest.raises(NotAllowed, match="Someone else has set your password"):
        reviews.sign(review, role="author", by=ann, password=known, seen_hash=review.content_hash)
    assert sign_in(client, "ann", known)["Location"] == "/sign-in/new-password/"
    with django_assert_num_queries(2):
        client.get("/sign-in/new-password/")
    assert client.post("/sign-in/new-password/", dict.fromkeys(CHOSEN, known)).status_code == 400
    assert not is_signed_in(client)
    client.post("/sign-in/new-password/", CHOSEN)
    assert is_signed_in(client)
    signed = reviews.sign(review, role="author", by=ann, password=NEW_PASSWORD, seen_hash=review.content_hash)
    assert signed.statement["saw"]["authentication"] == {"method": "password"}


def test_the_first_password_of_an_account_from_the_admin_is_temporary(client, root):
    root.post("/admin/registry/person/add/", {"username": "new", "password1": NEW_PASSWORD, "password2": NEW_PASSWORD})
    assert sign_in(client, "new", NEW_PASSWORD)["Location"] == "/sign-in/new-password/"
    assert root.get("/admin/socialaccount/socialaccount/add/").status_code == 404


def test_a_password_from_the_command_line_is_temporary(client, ann, monkeypatch):
    monkeypatch.setattr("getpass.getpass", lambda prompt: NEW_PASSWORD)
    call_command("changepassword", "ann", stdout=io.StringIO())
    assert sign_in(client, "ann", NEW_PASSWORD)["Location"] == "/sign-in/new-password/"


def test_an_upgrade_finds_the_passwords_that_others_have_set(ada, ann, zoe, cora):
    for kind, person, by in (("added", ann, ada), ("added", zoe, ada), ("password_set", zoe, zoe)):
        events.record(f"person.{kind}", by=by, subject=f"person/{person}")
    importlib.import_module("registry.migrations.0056_sign_in").mark_passwords_set_by_others(apps, None)
    assert list(Person.objects.filter(must_change_password=True)) == [ann]
