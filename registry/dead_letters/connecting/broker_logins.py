"""Turns a broker's credentials into what its client logs in with: a password, an OAuth token, or an AWS key."""

import json
import time
from base64 import b64encode
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any
from urllib.parse import quote_plus, urlencode

lazy from botocore.exceptions import BotoCoreError, ClientError
lazy from botocore.session import Session

from registry.dead_letters.brokers import Unreachable
from registry.dead_letters.brokers.description import Login
from registry.dead_letters.connecting import broker_networks, broker_secrets, typed_logins
from registry.models import Broker
from registry.outgoing import outgoing_http
from registry.support.validation import truncate

AWS_PREFIX = "aws:"
DEFAULT_PROFILE = "default"
TIMEOUT_S = 10
MAX_RESPONSE_SIZE = 100_000
MAX_REUSE_S = 3_600
AWS_REUSE_S = 300
"""Temporary AWS keys are renewed at least ten minutes before they expire."""


@dataclass(frozen=True, slots=True, repr=False)
class Credentials:
    secret: str = ""
    """user:password or key:secret."""
    token: str = ""


_cache: dict[tuple[str, ...], tuple[Credentials, float]] = {}
"""Credentials, and the monotonic time until which they are reused. Connections are opened every few seconds."""


def load(broker: Broker, login: Login) -> Credentials:
    """Raises BrokerError."""
    uses_chain = login is Login.AWS and broker.credentials.startswith(AWS_PREFIX)
    secret = "" if uses_chain else read_secret(broker)
    if login is Login.OAUTH and not secret:
        raise Unreachable("OAUTHBEARER needs credentials: client:secret for a token endpoint, or else a token.")
    if login is Login.OAUTH and not broker.token_url:
        return Credentials(token=secret)
    if login is not Login.OAUTH and not uses_chain:
        return Credentials(secret)
    key = (broker.credentials, secret, broker.token_url, broker.token_scope)
    credentials, reused_until = _cache.get(key, (None, 0.0))
    if credentials is None or reused_until <= time.monotonic():
        credentials, reuse_s = _resolve_aws_chain(broker) if uses_chain else _request_token(broker, secret)
        _cache[key] = (credentials, time.monotonic() + reuse_s)
    return credentials


def read_secret(broker: Broker) -> str:
    """Raises Unreachable."""
    if broker.sealed_password:
        return typed_logins.read_login(broker)
    return broker_secrets.read_secret(broker.credentials)


def forget(broker: Broker) -> None:
    """Make the next connection of this process fetch its token or key anew."""
    for key in list(_cache):
        if key[0] == broker.credentials:
            _cache.pop(key, None)


def _resolve_aws_chain(broker: Broker) -> tuple[Credentials, float]:
    profile = broker.credentials.removeprefix(AWS_PREFIX)
    try:
        # A profile that is named explicitly would hide the environment variables.
        credentials = Session(profile=None if profile == DEFAULT_PROFILE else profile).get_credentials()
        key = credentials.get_frozen_credentials() if credentials else None
    except (BotoCoreError, ClientError, OSError) as error:
        raise Unreachable(f"The AWS credential chain fails: {error}") from None
    if key is None:
        raise Unreachable("The AWS credential chain finds no key in variables or files, and no role.")
    return Credentials(f"{key.access_key}:{key.secret_key}", key.token or ""), AWS_REUSE_S


def _request_token(broker: Broker, secret: str) -> tuple[Credentials, float]:
    """Use the client credentials grant."""
    client, _, client_secret = secret.partition(":")
    basic_login = b64encode(f"{quote_plus(client)}:{quote_plus(client_secret)}".encode()).decode()
    headers = {"Authorization": f"Basic {basic_login}", "Content-Type": "application/x-www-form-urlencoded"}
    fields = {"grant_type": "client_credentials"} | ({"scope": broker.token_scope} if broker.token_scope else {})
    try:
        response = broker_networks.send_request(
            broker,
            broker.token_url,
            headers | {"Accept": "application/json"},
            form=urlencode(fields).encode(),
            max_size=MAX_RESPONSE_SIZE,
            ends_at=time.monotonic() + TIMEOUT_S,
        )
    except Unreachable as error:
        raise Unreachable(f"The token endpoint can't be reached: {error}") from None
    answer = _parse_answer(response)
    token = answer.get("access_token")
    if response.status != HTTPStatus.OK or not token or not isinstance(token, str):
        cause = " ".join(str(answer[name]) for name in ("error", "error_description") if name in answer)
        cause = truncate(broker_secrets.redact(cause, secret, basic_login), 300)
        raise Unreachable(f"The token endpoint answers {response.status} without a token. {cause}".strip())
    lifetime = str(answer.get("expires_in"))[:9]
    return Credentials(token=token), min(int(lifetime) / 2, MAX_REUSE_S) if lifetime.isdecimal() else 0


def _parse_answer(response: outgoing_http.Response) -> dict[str, Any]:
    try:
        answer = json.loads(response.body)
    except ValueError, RecursionError:
        return {}
    return answer if isinstance(answer, dict) else {}
