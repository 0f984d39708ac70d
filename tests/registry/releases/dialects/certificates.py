"""A certificate authority for tests, and server certificates that it signs."""

import datetime
import ipaddress
import ssl
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec


class Authority:
    """Signs certificates. `file` contains its own certificate."""

    def __init__(self, home: Path, name: str = "authority") -> None:
        self.home, self.name = home, name
        self.key = ec.generate_private_key(ec.SECP256R1())
        self.file = home / f"{name}.pem"
        self.file.write_bytes(_to_pem(_sign_certificate(name, self.key, name, self.key, is_authority=True)))

    def build_server_context(self, host: str) -> ssl.SSLContext:
        """Return the TLS context for a server with this name or IP address."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.issue_certificate(host))
        return context

    def issue_certificate(self, host: str) -> Path:
        """Create a file with a private key and its certificate."""
        key = ec.generate_private_key(ec.SECP256R1())
        file = self.home / f"{self.name}-{host.replace(':', '-')}.pem"
        private = key.private_bytes(
            serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
        )
        file.write_bytes(private + _to_pem(_sign_certificate(host, key, self.name, self.key, is_authority=False)))
        return file


def _sign_certificate(
    subject: str,
    key: ec.EllipticCurvePrivateKey,
    issuer: str,
    issuer_key: ec.EllipticCurvePrivateKey,
    *,
    is_authority: bool,
) -> x509.Certificate:
    now = datetime.datetime.now(datetime.UTC)
    builder = (
        x509.CertificateBuilder()
        # If the alternative name is missing, clients may compare this name instead. So don't use the host's name here.
        .subject_name(_build_name(subject if is_authority else "a server"))
        .issuer_name(_build_name(issuer))
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - datetime.timedelta(hours=1))
        .not_valid_after(now + datetime.timedelta(hours=1))
        .add_extension(x509.BasicConstraints(ca=is_authority, path_length=None), critical=True)
        # Like `openssl req -x509`, it leaves out `keyUsage`, which only Python's strict checks ask for.
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(issuer_key.public_key()), critical=False)
    )
    if not is_authority:
        builder = builder.add_extension(x509.SubjectAlternativeName([_build_alternative_name(subject)]), critical=False)
    return builder.sign(issuer_key, hashes.SHA256())


def _build_alternative_name(host: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(host))
    except ValueError:
        return x509.DNSName(host)


def _build_name(text: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, text)])


def _to_pem(certificate: x509.Certificate) -> bytes:
    return certificate.public_bytes(serialization.Encoding.PEM)
