"""Makes Python's TLS contexts for connections, so that a certificate that works for one server works for all."""

import ssl
from pathlib import Path

STRICT_CHECKS = ssl.VERIFY_X509_STRICT
"""Python's default would refuse a company's CA without `keyUsage`, which curl, browsers and brokers' clients accept."""


def create_context(*, authority_file: Path | str | None = None, authorities: str | None = None) -> ssl.SSLContext:
    """Trust only the certificates in this file or folder, or in this PEM text. Without either, trust the system's."""
    if authority_file and Path(authority_file).is_dir():
        context = ssl.create_default_context(capath=authority_file, cadata=authorities)
    else:
        context = ssl.create_default_context(cafile=authority_file, cadata=authorities)
    context.verify_flags &= ~STRICT_CHECKS
    return context
