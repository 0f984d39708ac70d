"""Encrypts secrets with the installation's SECRET_KEY: those of webhooks, dead letter sources and accounts."""

import base64
import functools
import hashlib
import hmac
import os

from cryptography.fernet import Fernet, InvalidToken
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from django.conf import settings

NONCE_BYTES = 12
LETTERS, WEBHOOKS, ACCOUNTS = "letters", "webhooks", "accounts"
SOURCES = "followed sources"


class Unsealed(Exception):
    """The data was encrypted with another SECRET_KEY, or was modified."""


def new_key() -> bytes:
    """Return a new, encrypted key for a source."""
    return box(LETTERS).encrypt(AESGCM.generate_key(bit_length=256))


class Seal:
    """Encrypts and decrypts with the key of one source. `about` binds the data to the object it belongs to."""

    def __init__(self, sealed_key: bytes | memoryview) -> None:
        try:
            key = box(LETTERS).decrypt(bytes(sealed_key))
        except InvalidToken:
            raise Unsealed("The key was encrypted with a different SECRET_KEY.") from None
        self._cipher = AESGCM(key)
        self._digests = hmac.digest(key, b"digests", "sha256")

    def digest(self, clear: str) -> str:
        """Return a keyed hash, which is equal for equal texts and doesn't reveal the text without the key."""
        return hmac.digest(self._digests, clear.encode(errors="surrogatepass"), "sha256").hex()

    def close(self, clear: bytes, about: str) -> bytes:
        nonce = os.urandom(NONCE_BYTES)
        return nonce + self._cipher.encrypt(nonce, clear, about.encode())

    def open(self, sealed: bytes | memoryview, about: str) -> bytes:
        kept = bytes(sealed)
        try:
            return self._cipher.decrypt(kept[:NONCE_BYTES], kept[NONCE_BYTES:], about.encode())
        except Exception:
            raise Unsealed("The encrypted data was changed.") from None


@functools.cache
def box(purpose: str) -> Fernet:
    """Return the encryption for one purpose. The secrets can't be read with access to the database alone."""
    return Fernet(base64.urlsafe_b64encode(hashlib.sha256(f"{purpose}:{settings.SECRET_KEY}".encode()).digest()))
