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
# The purposes. Each has its own key, which is derived from SECRET_KEY and this text.
LETTERS = "letters"
BROKERS = "brokers"
WEBHOOKS = "webhooks"
ACCOUNTS = "accounts"
SOURCES = "followed sources"
TELEMETRY = "telemetry servers"


class DecryptionError(Exception):
    """The data was encrypted with another SECRET_KEY, or was modified."""


def generate_key() -> bytes:
    """Return a new, encrypted key for a source."""
    return get_cipher(LETTERS).encrypt(AESGCM.generate_key(bit_length=256))


class SourceCipher:
    """Encrypts and decrypts with the key of one source. `about` binds the data to the object it belongs to."""

    def __init__(self, sealed_key: bytes | memoryview) -> None:
        try:
            key = get_cipher(LETTERS).decrypt(bytes(sealed_key))
        except InvalidToken:
            raise DecryptionError("The key was encrypted with a different SECRET_KEY.") from None
        self._cipher = AESGCM(key)
        self._digest_key = hmac.digest(key, b"digests", "sha256")

    def digest(self, plaintext: str) -> str:
        """Return a keyed hash, which is equal for equal texts and doesn't reveal the text without the key."""
        return hmac.digest(self._digest_key, plaintext.encode(errors="surrogatepass"), "sha256").hex()

    def close(self, plaintext: bytes, about: str) -> bytes:
        nonce = os.urandom(NONCE_BYTES)
        return nonce + self._cipher.encrypt(nonce, plaintext, about.encode())

    def open(self, sealed: bytes | memoryview, about: str) -> bytes:
        encrypted = bytes(sealed)
        try:
            return self._cipher.decrypt(encrypted[:NONCE_BYTES], encrypted[NONCE_BYTES:], about.encode())
        except Exception:
            raise DecryptionError("The encrypted data was changed.") from None


@functools.cache
def get_cipher(purpose: str) -> Fernet:
    """Return the encryption for one purpose. The secrets can't be read with access to the database alone."""
    return Fernet(base64.urlsafe_b64encode(hashlib.sha256(f"{purpose}:{settings.SECRET_KEY}".encode()).digest()))
