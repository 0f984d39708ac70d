"""Percent-encodes the user and password of a URL, so that they can be pasted as they are."""

import re
from urllib.parse import quote, unquote

OPTION_WITH_AT_SIGN = re.compile(
    r"[?&](?:user|username|password|host|dbname|options|passfile|service|client_name|\w*application_name|ssl\w+)="
)
"""An `@` after one of these options belongs to the option's value, and doesn't end the password."""


def encode_credentials(url: str) -> str:
    """Return the URL in a form that every library reads alike. What is encoded already stays so."""
    scheme, separator, remainder = url.partition("://")
    before_options = OPTION_WITH_AT_SIGN.split(remainder, maxsplit=1)[0]
    credentials, at_sign, _ = before_options.rpartition("@")
    user, colon, password = credentials.partition(":")
    is_part_of_path = "/" in user or user.startswith("[")
    if not at_sign or is_part_of_path:
        return url
    return f"{scheme}{separator}{_encode(user)}{colon}{_encode(password)}{remainder.removeprefix(credentials)}"


def _encode(text: str) -> str:
    """A `%` is taken literally unless the text can be decoded."""
    try:
        decoded_text = unquote(text, errors="strict")
    except UnicodeDecodeError:
        decoded_text = text
    return quote(decoded_text, safe="", errors="surrogateescape")
