"""Reads the passwords and certificates of brokers. The database only says where they are."""

import os
import ssl
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import quote

from cryptography import x509
from django.conf import settings
from django.utils import timezone

from registry.dead_letters.brokers import Unreachable
from registry.dead_letters.brokers.base import Tls
from registry.models import Broker
from registry.outgoing import outgoing_routes
from registry.support.validation import Validator

VARIABLE_PREFIX = "BROKER_"
"""The prefix of environment variables with broker passwords. No other variable is read, so that other secrets can't be
sent to a broker.
"""


def validate_credentials(validator: Validator, path: str, value: str) -> str:
    """Validate where the password is stored. Whether it exists there is only checked when it is used."""
    text = validator.clean_line(path, value, max_length=300, required=False, verbatim=True)
    source, _, name = text.partition(":")
    if text and not (source == "env" and name.startswith(VARIABLE_PREFIX) and name.isidentifier()) and source != "file":
        validator.add_error(
            path,
            "must say where the user name and password are stored",
            f"Write env:{VARIABLE_PREFIX}… for a variable, or file:/… for a file in {settings.BROKER_SECRETS}.",
        )
    elif source == "file" and not _is_in_secrets_folder(Path(name)):
        validator.add_error(path, "must be a file in the folder for brokers", f"Move it to {settings.BROKER_SECRETS}/.")
    return text


def validate_file(validator: Validator, path: str, value: str) -> str:
    """Return the reference to a file, which may have been written without `file:`."""
    name = validator.clean_line(path, value, max_length=295, required=False).removeprefix("file:")
    if name and not (name.startswith("/") and _is_in_secrets_folder(Path(name))):
        validator.add_error(path, "is not an allowed file", f"Write file:/… for a file in {settings.BROKER_SECRETS}.")
    return f"file:{name}" if name else ""


def _is_in_secrets_folder(path: Path) -> bool:
    """Whether the file is in the directory that is reserved for broker passwords."""
    return path.resolve().is_relative_to(Path(settings.BROKER_SECRETS).resolve())


def read_secret(reference: str) -> str:
    """Read user:password from where it is stored. Raises Unreachable."""
    source, _, name = reference.partition(":")
    if not reference:
        return ""
    if source == "env" and name.startswith(VARIABLE_PREFIX):
        if name in os.environ:
            return os.environ[name].strip()
        raise Unreachable(f"The variable {name} is not set. It should contain user:password.")
    if source != "file" or not _is_in_secrets_folder(Path(name)):
        raise Unreachable(f"{reference} is not an allowed folder for broker passwords.")
    try:
        return Path(name).read_text(encoding="utf-8").strip()
    except OSError, UnicodeError:
        raise Unreachable(f"The file {name} cannot be read. It should contain user:password.") from None


@contextmanager
def open_tls(broker: Broker) -> Iterator[Tls]:
    """Yield the broker's checked files. Without an authority of its own, OUTGOING_CA is trusted. Raises Unreachable."""
    references = (broker.authority, broker.client_certificate, broker.client_key)
    tls = Tls(*(_locate_file(reference) for reference in references))
    if tls.certificate_file:
        _check_client_certificate(tls.certificate_file, tls.key_file or tls.certificate_file)
    if tls.authority_file:
        _load_certificate(tls.authority_file)
        yield tls
        return
    with outgoing_routes.current.write_bundle() as bundle_file:
        yield Tls(bundle_file, tls.certificate_file, tls.key_file)


def create_https_context(broker: Broker) -> ssl.SSLContext:
    """Return the context for a broker's other services, whose certificates may be public. Raises Unreachable."""
    context = outgoing_routes.current.create_tls_context()
    with open_tls(broker) as tls:
        if broker.authority:
            context.load_verify_locations(tls.authority_file)
        if tls.certificate_file:
            context.load_cert_chain(tls.certificate_file, tls.key_file, password="")
    return context


def _locate_file(reference: str) -> str | None:
    if not reference:
        return None
    name = reference.removeprefix("file:")
    if not _is_in_secrets_folder(Path(name)):
        raise Unreachable(f"The file {name} is not in {settings.BROKER_SECRETS}.")
    if not (os.access(name, os.R_OK) and Path(name).is_file()):
        raise Unreachable(f"The file {name} cannot be read.")
    return name


def _load_certificate(file: str) -> x509.Certificate:
    try:
        return x509.load_pem_x509_certificate(Path(file).read_bytes())
    except ValueError:
        raise Unreachable(f"{file} has no certificate in PEM. Convert JKS and PKCS #12 files first.") from None


def _check_client_certificate(certificate_file: str, key_file: str) -> None:
    expires_at = _load_certificate(certificate_file).not_valid_after_utc
    if expires_at < timezone.now():
        raise Unreachable(f"The client certificate in {certificate_file} expired on {expires_at:%Y-%m-%d}.")
    key_text = Path(key_file).read_bytes()
    if b"PRIVATE KEY-----" not in key_text:
        raise Unreachable(f"{key_file} has no private key in PEM. Name the file that has it as the client key.")
    if b"ENCRYPTED" in key_text:
        raise Unreachable(f"The key in {key_file} is encrypted. Store it without a passphrase.")
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_cert_chain(certificate_file, key_file, password="")
    except ssl.SSLError as error:
        raise Unreachable(f"The key in {key_file} can't be used with the client certificate: {error.reason}.") from None


def redact(text: str, *secrets: str) -> str:
    for secret in secrets:
        _, _, password = secret.partition(":")
        for variant in {secret, password, quote(password, safe="")} - {""}:
            text = text.replace(variant, "…")
    return text
