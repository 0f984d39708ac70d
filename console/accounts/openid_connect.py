"""Talks to the OpenID Connect provider through django-allauth. Imported on first use, to keep start-up short.

An intent says why the user goes to the provider. It is stored in the session, and comes back as the state's "data".
"""

import logging
import re
import secrets
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from typing import Any
from urllib.parse import quote_plus, urlencode, urlsplit

from allauth.socialaccount.models import SocialApp
from allauth.socialaccount.providers.oauth2.client import OAuth2Error
from allauth.socialaccount.providers.openid_connect.provider import OpenIDConnectProvider
from allauth.socialaccount.providers.openid_connect.views import OpenIDConnectOAuth2Adapter
from django.conf import settings
from django.core.exceptions import PermissionDenied
from django.urls import reverse
from django.utils import timezone
from redis.exceptions import RedisError

from console.requests import PageRequest
from registry.accounts import provider_answers
from registry.accounts.identities import Identity
from registry.accounts.single_sign_on import MAX_PROOF_AGE
from registry.support.errors import NotAllowed

log = logging.getLogger(__name__)

ONLY_FROM_ID_TOKEN = ("auth_time", "amr", "acr")
CHANGED_BY_DECODING = re.compile(r"[+%]|[^ -~]")


class Provider(OpenIDConnectProvider):  # type: ignore[misc]
    """The provider that the OIDC_ settings describe."""

    def __init__(self, request: PageRequest) -> None:
        app = SocialApp(
            provider=self.id,
            provider_id="sso",
            name=settings.OIDC_NAME,
            client_id=settings.OIDC_CLIENT_ID,
            secret=settings.OIDC_CLIENT_SECRET,
            settings={
                "server_url": settings.OIDC_ISSUER.rstrip("/"),
                "scope": ["openid", *settings.OIDC_SCOPES],
                "oauth_pkce_enabled": True,
            },
        )
        super().__init__(request, app=app)

    def get_oauth2_adapter(self, request: PageRequest) -> Adapter:
        return Adapter(request, self.app.provider_id)


class Adapter(OpenIDConnectOAuth2Adapter):  # type: ignore[misc]
    def get_provider(self) -> Provider:
        return Provider(self.request)

    @property
    def basic_auth(self) -> bool:
        """Whether the client's secret is sent as Basic credentials.

        Without a list of methods, the standard says `client_secret_basic`.
        """
        if settings.OIDC_CLIENT_AUTH:
            return bool(settings.OIDC_CLIENT_AUTH == "client_secret_basic")
        methods = self.openid_config.get("token_endpoint_auth_methods_supported") or []
        return bool(settings.OIDC_CLIENT_SECRET) and "client_secret_post" not in methods

    def get_access_token_data(self, request: PageRequest, app: Any, client: Any, **options: Any) -> Any:
        """Fetch the tokens. If encoding matters, try encoded credentials first, and then plain ones.

        RFC 6749 has Basic credentials form-encoded, which allauth leaves out, and not every provider decodes.
        """
        client_id, secret = client.consumer_key, client.consumer_secret
        if client.basic_auth and (":" in client_id or CHANGED_BY_DECODING.search(client_id + secret)):
            client.consumer_key, client.consumer_secret = quote_plus(client_id), quote_plus(secret)
            try:
                return super().get_access_token_data(request, app, client, **options)
            except OAuth2Error as error:
                if "invalid_client" not in str(error) and "unauthorized_client" not in str(error):
                    raise
            client.consumer_key, client.consumer_secret = client_id, secret
        return super().get_access_token_data(request, app, client, **options)

    def get_callback_url(self, request: PageRequest, app: Any) -> str:
        return request.build_absolute_uri(reverse("sso-callback"))


def build_authorization_url(request: PageRequest, intent: dict[str, Any], *, fresh: bool) -> str:
    """Return where the user authenticates. With `fresh`, an existing session at the provider doesn't count."""
    nonce = secrets.token_urlsafe()
    params = {"nonce": nonce}
    if fresh:
        # `max_age` makes the provider send `auth_time`. It can't be 0, because Entra ID's token expires after that age.
        params |= {"prompt": "login", "max_age": str(int(MAX_PROOF_AGE.total_seconds()))}
    data = intent | {"nonce": nonce, "requested_at": timezone.now().isoformat()}
    with _explain_failures():
        return str(Provider(request).redirect(request, "login", data=data, auth_params=params)["Location"])


def take_state(request: PageRequest) -> dict[str, Any]:
    """Return the state that was stored before the redirect to the provider, with its purpose as "data". Works once."""
    try:
        return dict(Provider(request).unstash_redirect_state(request, request.GET.get("state", "")))
    except PermissionDenied:
        raise NotAllowed("This sign-in has expired or was started in another browser.", "Try again.") from None


def redeem(request: PageRequest, state: dict[str, Any]) -> tuple[Identity, str]:
    """Exchange the provider's code for the user's identity and the ID token."""
    if "code" not in request.GET:
        reason = f"{request.GET.get('error', '')} {request.GET.get('error_description', '')}"
        log.warning("the identity provider refused a sign-in: %.500r", reason)
        provider_answers.record_error(f"The browser came back from the provider with: {reason}")
        raise NotAllowed("The sign-in was cancelled or refused at your identity provider.", "Try again.")
    provider = Provider(request)
    adapter = provider.get_oauth2_adapter(request)
    app = provider.app
    with _explain_failures():
        client = adapter.get_client(request, app)
        tokens = adapter.get_access_token_data(request, app, client, pkce_code_verifier=state["pkce_code_verifier"])
        extra_data = adapter.complete_login(
            request, app, adapter.parse_token(tokens), response=tokens
        ).account.extra_data
        claims = extra_data["id_token"]
        profile = extra_data["userinfo"]
        expected = (settings.OIDC_ISSUER.rstrip("/"), state["data"]["nonce"], profile["sub"])
        if (claims["iss"].rstrip("/"), claims["nonce"], claims["sub"]) != expected:
            raise OAuth2Error("the ID token has another issuer, nonce or subject")
    claims = {name: value for name, value in profile.items() if name not in ONLY_FROM_ID_TOKEN} | claims
    return Identity(claims, datetime.fromisoformat(state["data"]["requested_at"])), tokens["id_token"]


def build_sign_out_url(request: PageRequest, id_token: str) -> str:
    """Return where the user ends their session at the provider, or "" if it has no such page."""
    with _explain_failures():
        endpoint = Provider(request).get_oauth2_adapter(request).openid_config.get("end_session_endpoint")
    return_url = request.build_absolute_uri(reverse("sign-in"))
    params = {"client_id": settings.OIDC_CLIENT_ID}
    if "cognito-idp." in urlsplit(settings.OIDC_ISSUER).netloc:
        params |= {"logout_uri": return_url}
    else:
        params |= {"id_token_hint": id_token, "post_logout_redirect_uri": return_url}
    return f"{endpoint}{'&' if '?' in endpoint else '?'}{urlencode(params)}" if endpoint else ""


@contextmanager
def _explain_failures() -> Iterator[None]:
    try:
        yield
    except (OAuth2Error, OSError, KeyError, ValueError, RedisError) as error:
        log.exception("single sign-on failed")
        provider_answers.record_error(_describe_failure(error))
        raise NotAllowed(
            "Single sign-on is not working at the moment.", "Try again later. Administrators can see the reason."
        ) from None


def _describe_failure(error: Exception) -> str:
    text = f"{type(error).__name__}: {error}"
    if isinstance(error, OAuth2Error) and error.__cause__:
        text += f" ({error.__cause__})"
    # A token response that could not be used may still contain tokens.
    if "_token" in text and "Error retrieving access token" in text:
        return "The provider's answer has no access token."
    if "invalid_client" in text or "unauthorized_client" in text:
        return f"The provider refuses the client. Check OIDC_CLIENT_ID, OIDC_CLIENT_SECRET and OIDC_CLIENT_AUTH. {text}"
    if "CERTIFICATE_VERIFY_FAILED" in text:
        return f"The provider's certificate is not trusted. Put its CA certificate in OUTGOING_CA_FILE. {text}"
    return text
