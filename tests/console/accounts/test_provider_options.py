"""The options of single sign-on, what administrators see of it, and the tokens of people who have left."""

from datetime import timedelta

import httpx
import pytest
from allauth.socialaccount.providers.openid_connect.views import OpenIDConnectOAuth2Adapter
from django.test import Client
from django.utils import timezone

from console.accounts import openid_connect
from registry.access import token_pauses
from registry.accounts import links, people, recovery, tokens
from registry.accounts.people import Access
from registry.models import Event, Person, ProviderAnswer, SignOff
from registry.operations import deploy_checks
from registry.support.errors import Conflict
from tests import sample_data
from tests.console.accounts.identity_provider import (
    GROUPS,
    SIGN,
    get_redirect_url,
    provider,
    running,
    sign_in_at_provider,
    sign_in_with_sso,
    start_signing,
)
from tests.console.accounts.steps import NEW_PASSWORD_FORM, add_app, generate_app_code, is_signed_in, submit_password
from tests.console.browsing import edit, sign_in, text
from tests.queries import QueryLimit

__all__ = ["provider", "running"]

PAGE, CONFIRM, APP = "/people/single-sign-on/", "/account/confirm/", "/account/security/app/"


@pytest.fixture
def without_auth_time(provider, settings):
    settings.OIDC_CLIENT_ID, settings.OIDC_SIGN_WITH = "without-auth-time", "second_factor"
    return provider


def get_sam():
    return Person.objects.get(username="sam")


def add_first_app(client):
    client.get(sign_in_at_provider(get_redirect_url(client.get(APP))), follow=True)
    return add_app(client, "")[0]


@pytest.mark.programs
def test_administrator_sees_the_claims_and_the_reason_of_a_refusal(provider, settings, ada):
    settings.OIDC_GROUPS = {"board": ["role:approver"]}
    provider.knows(
        "s-1", name="Sam\x00 <b>", email="s@example.com", email_verified=False, realm_access={"roles": ["x"]}
    )
    sign_in_with_sso()
    browser = sign_in(ada)
    with QueryLimit(10):
        page = browser.get(PAGE)
    for expected in (
        "None of your groups",
        "realm_access.roles",
        "groups is missing",
        "not verified",
        "role:approver.",
    ):
        assert expected in text(page)
    assert "Sam &lt;b&gt;" in page.content.decode()
    assert "nonce" not in text(page)
    assert "No one matches" in text(browser.get(PAGE, {"q": "other"}))


def test_deploy_check_names_unknown_roles_and_a_public_provider_without_domains(settings, db):
    settings.OIDC_ISSUER, settings.OIDC_GROUPS = "https://accounts.google.com", {"*": ["role:approver"]}
    assert [warning.id for warning in deploy_checks.check_single_sign_on()] == ["registry.W201", "registry.W202"]
    settings.OIDC_DOMAINS, settings.OIDC_GROUPS = ("example.com",), {"*": ["role:approvers"]}
    assert deploy_checks.check_single_sign_on() == []


@pytest.mark.programs
def test_client_that_is_registered_for_basic_works_with_the_setting(provider, settings):
    settings.OIDC_CLIENT_ID = "only-basic"
    assert not is_signed_in(sign_in_with_sso())
    assert "OIDC_CLIENT_AUTH" in ProviderAnswer.objects.get().refusal
    settings.OIDC_CLIENT_AUTH = "client_secret_basic"
    assert is_signed_in(sign_in_with_sso())


@pytest.mark.programs
@pytest.mark.parametrize("client_id", ["decodes", "does-not-decode"])
def test_secret_with_punctuation_works_with_basic_authentication(provider, settings, client_id):
    settings.OIDC_CLIENT_ID, settings.OIDC_CLIENT_SECRET = client_id, "ab+cd%41"
    settings.OIDC_CLIENT_AUTH = "client_secret_basic"
    assert is_signed_in(sign_in_with_sso())


@pytest.mark.programs
def test_name_and_address_follow_the_provider_and_the_username_stays(provider):
    sign_in_with_sso()
    provider.knows("s-1", preferred_username="river", name="Sam River", email="river@example.com", groups=["staff"])
    sign_in_with_sso()
    assert (get_sam().name, get_sam().email) == ("Sam River", "river@example.com")
    assert Event.objects.get(kind="person.changed").details["before"]["email"] == "sam@example.com"
    provider.knows("s-1", email="other@example.com", email_verified=False, groups=["staff"])
    sign_in_with_sso()
    assert (get_sam().name, get_sam().email) == ("Sam River", "river@example.com")


@pytest.mark.programs
def test_only_verified_addresses_of_the_allowed_domains_sign_in(provider, settings):
    settings.OIDC_GROUPS, settings.OIDC_DOMAINS = {"*": []}, ("example.com",)
    cases = [("example.org", True, False), ("example.com", False, False), ("example.com", True, True)]
    for domain, is_verified, is_admitted in (*cases, ("notexample.com", True, False)):
        provider.knows("s-1", preferred_username="sam", email=f"sam@{domain}", email_verified=is_verified)
        assert is_signed_in(sign_in_with_sso()) == is_admitted


@pytest.mark.programs
@pytest.mark.parametrize("group", ["staff", "guests", "audit"])
def test_groups_never_remove_the_last_administrator(provider, settings, group):
    settings.OIDC_GROUPS = GROUPS | {"admins": ["role:administrators"], "audit": ["role:auditors"]}
    link = people.create_administrator(username="sam", name="", email="")
    people.create_administrator(username="only-invited", name="", email="")
    provider.knows("s-1", groups=[group])
    client = Client()
    client.get(sign_in_at_provider(get_redirect_url(client.post(link, {"sso": "1"}))))
    assert get_sam().is_superuser
    assert "last administrator keeps that role" in text(client.get(PAGE))

    provider.knows("s-2", preferred_username="next", groups=["admins"])
    sign_in_with_sso("s-2")
    sign_in_with_sso()
    assert "administrators" not in people.get_access(get_sam()).roles


def test_machine_account_cannot_remove_the_last_administrator(ada):
    machine = Person.objects.create(username="pipeline", password="!", is_machine=True, owner=ada)
    machine.groups.add(sample_data.get_group("administrators"))
    with pytest.raises(Conflict, match="last administrator"):
        people.set_active(ada, is_active=False, by=machine)
    with pytest.raises(Conflict, match="last administrator"):
        people.change_access(ada, Access(), by=machine)


@pytest.mark.programs
def test_single_sign_on_only_refuses_every_other_way_in(provider, settings, ann, client):
    settings.OIDC_ONLY = True
    invitation, reset = links.INVITATION.build_url(ann), links.RESET.build_url(ann)
    assert all('type="password"' not in client.get(url).content.decode() for url in ("/sign-in/", invitation))
    assert "only allows single sign-on" in text(submit_password(client, "ann"))
    for url in (invitation, reset, "/sign-in/passkey/", "/sign-in/forgot/"):
        assert client.post(url, NEW_PASSWORD_FORM | {"email": "ann@example.com"}).status_code == 400
    assert not is_signed_in(client)
    assert is_signed_in(sign_in_with_sso())


@pytest.mark.programs
def test_sign_out_at_the_provider_can_be_turned_off(provider, settings):
    settings.OIDC_SIGN_OUT = False
    assert sign_in_with_sso().post("/sign-out/")["Location"] == "/sign-in/"


def test_cognito_gets_its_own_parameter_for_signing_out(settings, rf, monkeypatch):
    monkeypatch.setattr(OpenIDConnectOAuth2Adapter, "openid_config", {"end_session_endpoint": "https://id.test/logout"})
    settings.OIDC_ISSUER, settings.OIDC_CLIENT_ID = "https://cognito-idp.eu-west-1.amazonaws.com/pool", "registry"
    url = httpx.URL(openid_connect.build_sign_out_url(rf.get("/"), "token"))
    assert dict(url.params) == {"client_id": "registry", "logout_uri": "http://testserver/sign-in/"}


def test_provider_that_lists_no_methods_gets_basic_authentication(settings, rf, monkeypatch):
    monkeypatch.setattr(OpenIDConnectOAuth2Adapter, "openid_config", {})
    settings.OIDC_CLIENT_SECRET = "secret"
    assert openid_connect.Adapter(rf.get("/"), "sso").basic_auth


@pytest.mark.programs
def test_code_confirms_a_signature_where_the_provider_cannot(without_auth_time, review):
    client = sign_in_with_sso()
    assert "add a passkey or an authenticator app" in text(client.get(SIGN))
    assert "You need a passkey" in text(client.get(sign_in_at_provider(start_signing(client, review)), follow=True))
    secret = add_first_app(client)

    url = start_signing(client, review)
    assert "prompt" not in url.params
    assert client.get(sign_in_at_provider(url))["Location"] == CONFIRM
    assert client.get(SIGN).status_code == 403
    client.get(sign_in_at_provider(start_signing(client, review)))
    assert client.post(CONFIRM, {"code": "12345"}).status_code == 400
    assert not SignOff.objects.exists()
    client.post(CONFIRM, {"code": generate_app_code(secret, steps_ahead=1)}, follow=True)
    assert SignOff.objects.get().saw["authentication"] == {
        "method": "code",
        "issuer": without_auth_time.issuer,
        "subject": "s-1",
    }
    assert "Confirmed with the signer's code" in text(client.get(f"/verify/{review.content_hash}/"))


@pytest.mark.programs
def test_code_does_not_sign_for_someone_who_lost_the_role_at_the_provider(without_auth_time, review):
    client = sign_in_with_sso()
    secret = add_first_app(client)
    without_auth_time.knows("s-1", groups=["staff"])
    client.get(sign_in_at_provider(start_signing(client, review)))
    assert client.post(CONFIRM, {"code": generate_app_code(secret, steps_ahead=1)}, follow=True).status_code == 403
    assert not SignOff.objects.exists()


@pytest.mark.programs
def test_second_factor_is_only_replaced_with_the_current_one(without_auth_time):
    client = sign_in_with_sso()
    secret = add_first_app(client)
    client.get(sign_in_at_provider(get_redirect_url(client.get(APP))))
    assert client.get(APP)["Location"] == "/account/"
    client.get(sign_in_at_provider(get_redirect_url(client.post(f"{APP}remove/"))))
    client.post(CONFIRM, {"code": generate_app_code(secret, steps_ahead=1)}, follow=True)
    assert "app is removed" in text(client.post(f"{APP}remove/", follow=True))
    assert client.get("/account/security/password/")["Location"] == "/account/"


@pytest.mark.programs
def test_second_factors_are_not_offered_where_the_provider_confirms(provider):
    assert sign_in_with_sso().get(APP)["Location"] == "/account/"


@pytest.mark.programs
def test_personal_tokens_pause_until_the_next_single_sign_on(provider, ada, client):
    assert "tokens pause on" in text(sign_in_with_sso().get("/account/"))
    secret = tokens.issue_personal(name="script", person=get_sam(), by=get_sam())[1]

    def request_after(days):
        if days:
            Person.objects.filter(username="sam").update(sso_signed_in_at=timezone.now() - timedelta(days=days))
        return client.get("/api/v1/integrations", headers={"Authorization": f"Bearer {secret}"})

    assert [request_after(days).status_code for days in (29, 30)] == [200, 401]
    assert "token is paused" in request_after(30).json()["detail"]
    provider.knows("s-1", groups=["former"])
    sign_in_with_sso()
    assert request_after(0).status_code == 401
    provider.knows("s-1", groups=["staff"])
    sign_in_with_sso()
    assert request_after(0).status_code == 200

    recovery.invite_again(get_sam(), revokes_tokens=False, by=ada)
    assert request_after(400).status_code == 401
    assert sign_in(ada).post(PAGE, {"days": "-1"}).status_code == 400
    assert edit(sign_in(ada), PAGE, {"days": "0"}).status_code == 302
    assert (token_pauses.get_token_days(), request_after(400).status_code) == (0, 200)
    assert Event.objects.get(kind="access.token_days_changed").details["before"] == {"token_days": 30}
