"""The settings with which Kafka's client connects and logs in."""

import ssl
import time
from base64 import urlsafe_b64encode
from typing import Any
from urllib.parse import parse_qsl, unquote

lazy from botocore.auth import SigV4QueryAuth
lazy from botocore.awsrequest import AWSRequest
lazy from botocore.credentials import Credentials

from .base import QueueAddress, Unreachable
from .kafka_description import MSK_IAM, OAUTH, OAUTH_EXTENSIONS

TOKEN_LIFETIME_S = 900
"""The lifetime that the client is told. Connections are much shorter."""


def build_connection_config(place: QueueAddress) -> dict[str, Any]:
    address, _, query = place.url.partition("?")
    scheme, _, rest = address.rpartition("://")
    login, _, hosts = rest.rstrip("/").rpartition("@")
    sasl_config = _build_sasl_config(place, login, dict(parse_qsl(query)))
    protocol = f"{'sasl_' if sasl_config else ''}{'ssl' if scheme == 'kafkas' else 'plaintext'}"
    config = {"bootstrap.servers": hosts, "security.protocol": protocol, **sasl_config}
    if scheme != "kafkas":
        return config
    tls = place.tls
    files = {
        # The client has its own OpenSSL, which doesn't read SSL_CERT_FILE.
        "ssl.ca.location": tls.authority_file or ssl.get_default_verify_paths().cafile,
        "ssl.certificate.location": tls.certificate_file,
        "ssl.key.location": tls.key_file or tls.certificate_file,
    }
    return config | {name: file for name, file in files.items() if file}


def _build_sasl_config(place: QueueAddress, login: str, options: dict[str, str]) -> dict[str, Any]:
    mechanism = options.get("sasl", "PLAIN")
    user, _, password = map(unquote, login.partition(":"))
    if mechanism == OAUTH:
        return _build_token_config(place.token, {name: options[name] for name in OAUTH_EXTENSIONS if name in options})
    if mechanism == MSK_IAM:
        if not (user and password):
            raise Unreachable(
                "IAM needs an access key and its secret. Set the credentials to a stored key:secret or to aws:default."
            )
        return _build_token_config(sign_msk_token(user, password, place.token, options["region"]), {})
    return {"sasl.mechanism": mechanism, "sasl.username": user, "sasl.password": password} if login else {}


def _build_token_config(token: str, extensions: dict[str, str]) -> dict[str, Any]:
    return {
        "sasl.mechanism": OAUTH,
        "oauth_cb": lambda _: (token, time.time() + TOKEN_LIFETIME_S, "registry", extensions),
    }


def sign_msk_token(key: str, secret: str, session_token: str, region: str) -> str:
    """Return the token that Amazon MSK accepts: a signed URL, which is never requested from here."""
    request = AWSRequest("GET", f"https://kafka.{region}.amazonaws.com/", params={"Action": "kafka-cluster:Connect"})
    credentials = Credentials(key, secret, session_token or None)
    SigV4QueryAuth(credentials, "kafka-cluster", region, expires=TOKEN_LIFETIME_S).add_auth(request)
    url = f"{request.prepare().url}&User-Agent=integration-registry"
    return urlsafe_b64encode(url.encode()).decode().rstrip("=")
