"""Data that a form carries and that its user can't change."""

from typing import Any

from django.core import signing

_SALT = "console.saving"


def seal(value: Any) -> str:
    """Serialize plain data as signed text for a form field, so that changes to it are detected."""
    return signing.dumps(value, salt=_SALT, compress=True)


def unseal(text: str) -> Any:
    """Return the data in sealed text, or None if its signature is invalid."""
    try:
        return signing.loads(text, salt=_SALT)
    except signing.BadSignature:
        return None
