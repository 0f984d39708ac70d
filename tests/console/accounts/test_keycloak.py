"""Single sign-on with Keycloak itself, set up as the guide says."""

import html
import re

import httpx
import pytest
from django.test import Client

from registry.accounts import people
from registry.models import Person, ProviderAnswer, SignOff
from tests.console.accounts.identity_provider import get_redirect_url, start_signing
from tests.console.accounts.steps import is_signed_in
from tests.tools.keycloak import run_keycloak

pytestmark = pytest.mark.long("servers")

IN_ID_TOKEN = {"id.token.claim": "true", "multivalued": "true"}
MAPPERS = {
    "oidc-group-membership-mapper": {"claim.name": "groups", "full.path": "true"},
    "oidc-usermodel-realm-role-mapper": {"claim.name": "realm_access.roles"},
}
CLIENT = {
    "clientId": "registry",
    "secret": "secret",
    "redirectUris": ["http://testserver/sign-in/sso/callback/"],
    "attributes": {"post.logout.redirect.uris": "http://testserver/sign-in/"},
    "protocolMappers": [
        {"name": name, "protocol": "openid-connect", "protocolMapper": name, "config": IN_ID_TOKEN | config}
        for name, config in MAPPERS.items()
    ],
}


def build_user(username, groups, roles=(), *, is_verified=True):
    return {
        "username": username,
        "enabled": True,
        "firstName": username.title(),
        "lastName": "Keys",
        "email": f"{username}@example.com",
        "emailVerified": is_verified,
        "groups": groups,
        "realmRoles": list(roles),
        "credentials": [{"type": "password", "value": username}],
    }


REALM = {
    "realm": "acme",
    "enabled": True,
    "clients": [CLIENT],
    "groups": [{"name": "board"}, {"name": "sales"}, {"name": "engineering", "subGroups": [{"name": "shop"}]}],
    "roles": {"realm": [{"name": "operator"}]},
    "users": [
        build_user("kim", ["/board", "/engineering/shop"]),
        build_user("sal", ["/sales"], ["operator"], is_verified=False),
    ],
}


def visit_keycloak(url, username, cookies):
    """Fill in the form if Keycloak shows it. Return where it redirects to, and whether it asked."""

    def send(method, target, **options):
        # Keycloak's cookies are `Secure`, which browsers ignore on loopback and httpx doesn't.
        headers = {"Cookie": "; ".join(f"{name}={value}" for name, value in cookies.items())}
        response = httpx.request(method, target, headers=headers, trust_env=False, timeout=60, **options)
        cookies.update({cookie.name: cookie.value for cookie in response.cookies.jar})
        return response

    response = send("GET", url)
    if has_form := not response.is_redirect:
        [action] = re.findall(r'id="kc-form-login".*?action="(.*?)"', response.text, re.DOTALL)
        response = send("POST", html.unescape(action), data={"username": username, "password": username})
    return response.headers["Location"], has_form


def sign_in_at_keycloak(username, cookies):
    client = Client()
    client.get(visit_keycloak(get_redirect_url(client.get("/sign-in/sso/")), username, cookies)[0])
    return client


@pytest.mark.brokers
def test_keycloak_signs_in_by_groups_and_roles_confirms_a_signature_and_signs_out(settings, review, tmp_path):
    with run_keycloak(REALM, tmp_path) as issuer:
        settings.OIDC_ISSUER, settings.OIDC_CLIENT_ID, settings.OIDC_CLIENT_SECRET = issuer, "registry", "secret"
        settings.OIDC_GROUPS = {"board": ["role:approvers"], "engineering/*": ["role:architects"]}
        # Keycloak's first answers take seconds on a busy machine.
        settings.SOCIALACCOUNT_REQUESTS_TIMEOUT = 60
        cookies: dict[str, str] = {}
        kim = sign_in_at_keycloak("kim", cookies)
        person = Person.objects.get(username="kim")
        assert (person.name, person.email) == ("Kim Keys", "kim@example.com")
        assert people.get_access(person).roles == {"approvers", "architects"}

        callback, has_asked = visit_keycloak(start_signing(kim, review), "kim", cookies)
        kim.get(callback, follow=True)
        assert has_asked
        assert SignOff.objects.get().saw["authentication"]["issuer"] == issuer
        sign_out_url = get_redirect_url(kim.post("/sign-out/"))
        assert visit_keycloak(sign_out_url, "kim", cookies) == ("http://testserver/sign-in/", False)

        assert not is_signed_in(sign_in_at_keycloak("sal", {}))
        refused = ProviderAnswer.objects.exclude(refusal="").get()
        assert dict(refused.claims)["groups"] == '["/sales"]'
        assert "not verified" in refused.notes[0]
        settings.OIDC_GROUPS_CLAIM, settings.OIDC_GROUPS = "realm_access.roles", {"operator": ["role:on-call"]}
        settings.OIDC_CLIENT_AUTH = "client_secret_basic"
        assert is_signed_in(sign_in_at_keycloak("sal", {}))
        assert people.get_access(Person.objects.get(username="sal")).roles == {"on-call"}
