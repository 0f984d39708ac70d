"""Limits for wrong passwords, second factors, and sessions."""

import json

import pytest
from django.core.cache import cache
from django.test import Client
from prometheus_client import REGISTRY

from registry.accounts import links, passwords, second_factors
from registry.models import Event, Passkey, Person, RecoveryCode, SignIn
from registry.support.errors import NotAllowed
from tests.console.accounts.steps import (
    NEW_PASSWORD,
    NEW_PASSWORD_FORM,
    add_app,
    generate_app_code,
    is_signed_in,
    list_person_events,
    submit_password,
)
from tests.console.browsing import sign_in
from tests.queries import QueryLimit

pytestmark = pytest.mark.quick


def count_failures(reason: str) -> float:
    return REGISTRY.get_sample_value("registry_sign_in_failures_total", {"reason": reason}) or 0


def test_failed_sign_ins_are_logged_and_counted_without_unknown_names(client, ann):
    before = count_failures("password")
    submit_password(client, "ann", "wrong", REMOTE_ADDR="192.0.2.1")
    submit_password(client, "typed-my-password", "wrong")
    failure_events = (
        Event.objects.filter(kind="person.sign_in_failed").order_by("id").values_list("subject", "origin_ip")
    )
    assert list(failure_events) == [("person/ann", "192.0.2.1"), ("unknown person", "127.0.0.1")]
    assert count_failures("password") == before + 2


@pytest.mark.slow
@pytest.mark.parametrize(
    ("limit", "name", "address"),
    [(10, "ann", "192.0.2.1"), (30, "ann", "192.0.2.{}"), (50, "user{}", "2001:db8::{}")],
    ids=["one name from one address", "one name from many", "many names from one network"],
)
def test_guessing_is_blocked_with_the_time_to_wait(client, ann, zoe, limit, name, address):
    for number in range(limit):
        assert (
            submit_password(client, name.format(number), "wrong", REMOTE_ADDR=address.format(number)).status_code == 400
        )
    before = count_failures("blocked")
    response = submit_password(client, "ann", REMOTE_ADDR=address.format(99))
    assert response.status_code == 429
    assert 1 < int(response["Retry-After"]) <= 900
    assert not is_signed_in(client)
    assert (len(list_person_events()), count_failures("blocked")) == (limit, before + 1)
    assert submit_password(client, "zoe", REMOTE_ADDR="198.51.100.1").status_code == 302


@pytest.mark.slow
def test_correct_passwords_from_one_office_are_not_limited(ann):
    for _ in range(passwords.MAX_SIGN_INS_PER_ADDRESS + 1):
        assert passwords.authenticate("ann", "ann") == ann


@pytest.mark.slow
def test_password_alone_does_not_sign_in_with_a_second_factor(client, ann):
    Person.objects.filter(pk=ann.pk).update(is_staff=True)
    secret, _ = add_app(sign_in(ann), "ann")
    credentials = {"username": "ann", "password": "ann", "next": "/admin/"}
    assert client.post("/admin/login/", credentials)["Location"] == "/sign-in/?next=/admin/"
    assert client.post("/sign-in/", credentials)["Location"] == "/sign-in/code/"
    assert client.post("/sign-in/new-password/", NEW_PASSWORD_FORM)["Location"] == "/sign-in/"
    assert [client.get(path).status_code for path in ("/", "/admin/", "/api/v1/integrations")] == [302, 302, 401]
    assert client.post("/sign-in/code/", {"code": generate_app_code(secret, steps_ahead=1)})["Location"] == "/admin/"
    assert client.get("/admin/").status_code == 200
    assert SignIn.objects.get().method == "second_factor"


@pytest.mark.slow
def test_each_code_works_once(ann):
    secret, codes = add_app(sign_in(ann), "ann")
    for code in (generate_app_code(secret, steps_ahead=1), codes[0].upper()):
        for status in (302, 400):
            client = Client()
            submit_password(client, "ann")
            assert client.post("/sign-in/code/", {"code": code}).status_code == status
    assert RecoveryCode.objects.count() == 9


@pytest.mark.slow
def test_wrong_codes_are_limited_even_if_the_cache_forgets(client, ann):
    secret, codes = add_app(sign_in(ann), "ann")
    submit_password(client, "ann")
    for code in ("x", "ü", "-", "١٢٣٤٥٦", generate_app_code(secret, steps_ahead=100)):
        assert client.post("/sign-in/code/", {"code": code}).status_code == 400
    cache.clear()
    submit_password(client, "ann")
    assert client.post("/sign-in/code/", {"code": codes[0]}).status_code == 429


def test_a_new_password_ends_a_sign_in_that_waits_for_its_code(client, ann):
    _, codes = add_app(sign_in(ann), "ann")
    submit_password(client, "ann")
    passwords.change(NEW_PASSWORD, by=ann)
    client.post("/sign-in/code/", {"code": codes[0]})
    assert not is_signed_in(client)


@pytest.mark.slow
def test_second_factors_only_change_with_the_password(ann):
    client = sign_in(ann)
    secret = client.get("/account/security/app/").context["secret"]
    for code, password in ((generate_app_code(secret), "wrong"), ("12", "ann")):
        assert client.post("/account/security/app/", {"code": code, "password": password}).status_code == 400
    _, old = add_app(client, "ann")
    for page in ("recovery-codes", "app/remove"):
        assert client.post(f"/account/security/{page}/", {"password": "wrong"}).status_code == 400
    assert "no-store" in client.post("/account/security/recovery-codes/", {"password": "ann"})["Cache-Control"]
    with pytest.raises(NotAllowed):
        second_factors.check_code(ann, old[0])
    client.post("/account/security/app/remove/", {"password": "ann"})
    assert not RecoveryCode.objects.exists()
    assert list_person_events() == [
        "second_factor_added",
        "recovery_codes_replaced",
        "sign_in_failed",
        "second_factor_removed",
    ]
    assert submit_password(Client(), "ann")["Location"] == "/"


@pytest.mark.slow
def test_malformed_answers_of_passkeys_are_refused(client, ann):
    parts = dict.fromkeys(("clientDataJSON", "authenticatorData", "signature", "attestationObject"), "AA")
    for answer in ("", "null", "[]", "{}", "[" * 5_000, json.dumps({"id": "AA", "rawId": "AA", "response": parts})):
        assert client.post("/sign-in/passkey/", {"answer": answer}).status_code == 400
        form_data = {"answer": answer, "name": "Key", "password": "ann"}
        assert sign_in(ann).post("/account/security/passkeys/new/", form_data).status_code == 400


@pytest.mark.slow
def test_users_list_and_end_only_their_own_sessions(ann, zoe):
    Person.objects.filter(pk=ann.pk).update(is_external=True)
    current, phone, laptop, other = clients = [Client() for _ in range(4)]
    submit_password(phone, "ann", HTTP_USER_AGENT="Mozilla/5.0 (Linux; Android 15) Chrome/140.0 Safari/537.36")
    for client, name in ((current, "ann"), (laptop, "ann"), (other, "zoe")):
        submit_password(client, name)
    sessions = [session[1:] for session in current.get("/account/").context["sessions"]]
    assert sessions == [("Unknown browser", False), ("Unknown browser", True), ("Chrome on Android", False)]
    for client in (phone, other):
        current.post(f"/account/security/sessions/{SignIn.objects.get(session_key=client.session.session_key).pk}/end/")
    assert [is_signed_in(browser) for browser in clients] == [True, False, True, True]
    current.post("/account/security/sessions/end/")
    assert [is_signed_in(browser) for browser in clients] == [True, False, False, True]


def test_queries_of_the_security_pages(ann, zoe):
    client = sign_in(ann)
    add_app(client, "ann")
    key = Passkey.objects.create(person=zoe, name="Key", credential_id=b"1", credential=b"1", counter=0).pk
    pages = {"password/": 5, "app/": 10, "app/remove/": 10, "passkeys/new/": 10, "recovery-codes/": 5}
    for page, max_queries in pages.items():
        with QueryLimit(max_queries):
            assert client.get(f"/account/security/{page}").status_code == 200
    assert client.get(f"/account/security/passkeys/{key}/remove/").status_code == 404


def test_queries_of_the_sign_in_pages(client, ann):
    add_app(sign_in(ann), "ann")
    submit_password(client, "ann")
    pages = {"/sign-in/": 5, "/sign-in/code/": 10, "/sign-in/passkey/": 10, "/sign-in/forgot/": 5}
    for page, max_queries in (pages | {links.RESET.build_url(ann): 5, links.INVITATION.build_url(ann): 5}).items():
        with QueryLimit(max_queries):
            assert client.get(page).status_code == 200


@pytest.mark.parametrize("name", ["Ann", "ann", "ANN", " ann ", "ann.lee@example.com", "Ann.Lee@EXAMPLE.com"])
def test_the_username_and_the_address_sign_in_in_any_letter_case(client, ann, name):
    Person.objects.filter(pk=ann.pk).update(username="Ann", email="Ann.Lee@example.com")
    assert submit_password(client, name, "ANN").status_code == 400
    submit_password(client, name, "ann")
    assert client.session["_auth_user_id"] == str(ann.pk)


def test_accounts_that_share_a_name_or_an_address_need_their_exact_username(ann, zoe):
    Person.objects.filter(pk=zoe.pk).update(username="Ann", email=ann.email.upper(), password=ann.password)
    assert (passwords.authenticate("ann", "ann"), passwords.authenticate("Ann", "ann")) == (ann, zoe)
    for name in ("ANN", ann.email):
        with pytest.raises(NotAllowed, match="Wrong username or password"):
            passwords.authenticate(name, "ann")
    Person.objects.filter(pk=zoe.pk).update(is_active=False)
    assert passwords.authenticate(ann.email, "ann") == ann


def test_a_username_wins_over_the_address_of_another_account(ann, zoe):
    Person.objects.filter(pk=zoe.pk).update(username=ann.email)
    assert passwords.authenticate(ann.email.upper(), "zoe") == zoe


def test_all_spellings_share_one_limit_which_a_reset_lifts(client, ann):
    for name in ("ann", "ANN", "aNn", ann.email, ann.email.upper()) * 2:
        assert submit_password(client, name, "wrong").status_code == 400
    assert submit_password(client, "Ann", "ann").status_code == 429
    Client().post(links.RESET.build_url(ann), NEW_PASSWORD_FORM)
    assert submit_password(client, ann.email, NEW_PASSWORD).status_code == 302


def test_spellings_of_an_unknown_name_share_one_limit_too(client, db):
    for name in ("nobody", "NOBODY") * 5:
        submit_password(client, name, "wrong")
    assert submit_password(client, "Nobody", "wrong").status_code == 429
