"""A user name and a password that were typed into a broker's form. The password is stored encrypted."""

from collections.abc import Mapping
from contextlib import suppress
from typing import Any
from urllib.parse import urlsplit

from cryptography.fernet import InvalidToken

from registry.dead_letters.brokers import BROKERS, Unreachable
from registry.dead_letters.brokers.description import InvalidAddress
from registry.dead_letters.connecting import addresses
from registry.models import Broker
from registry.support import sealing
from registry.support.validation import Validator

MAX_PASSWORD_LENGTH = 4_000


def seal_password(validator: Validator, password: str | None, fields: Mapping[str, Any], broker: Broker | None) -> str:
    """Return the password to store with these new fields. None keeps the stored one, and "" removes it."""
    if fields["credentials"]:
        if password:
            validator.add_error("credentials", "can't be used together with a typed password", "Clear one of the two.")
        return ""
    if ":" in fields["username"]:
        validator.add_error("username", "contains a colon", "Enter the password in its own field.")
    if password:
        if len(password) > MAX_PASSWORD_LENGTH or not password.isprintable():
            validator.add_error("password", "is too long, or has a line break or a tab", "Type it again.")
        return sealing.get_cipher(sealing.BROKERS).encrypt(password.encode(errors="replace")).decode()
    if password is not None or broker is None or not broker.sealed_password:
        if fields["username"]:
            validator.add_error("password", "is missing", "Type it, or clear the user name.")
        return ""
    if _list_receivers(broker.kind, fields) - _list_receivers(broker.kind, vars(broker)):
        validator.add_error(
            "password", "would go to a different server than before", "Type it again in the broker's form."
        )
    return broker.sealed_password


def read_login(broker: Broker) -> str:
    """Return user:password, or a token that needs no user. Raises Unreachable."""
    try:
        password = sealing.get_cipher(sealing.BROKERS).decrypt(broker.sealed_password).decode()
    except InvalidToken:
        raise Unreachable("The password was encrypted with another SECRET_KEY. Type it again.") from None
    if broker.username or BROKERS[broker.kind].has_default_user:
        return f"{broker.username}:{password}"
    return password


def _list_receivers(kind: str, fields: Mapping[str, Any]) -> set[tuple[str, ...]]:
    """Return the scheme, host and port of each server that gets the password."""
    receivers: set[tuple[str, ...]] = set()
    with suppress(InvalidAddress, ValueError):
        address = addresses.parse(kind, fields["url"])
        receivers |= {(address.scheme, str(endpoint)) for endpoint in address.endpoints}
        if "management" in address.options:
            receivers.add((address.endpoints[0].host, address.options["management"]))
        receivers |= {urlsplit(fields[name])[:2] for name in ("management_url", "token_url") if fields[name]}
    return receivers
