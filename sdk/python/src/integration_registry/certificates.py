"""TLS certificates: the `verify`, `cert` and `trust_env` options of httpx."""

import functools
import os
import ssl
from pathlib import Path

import httpx

Verify = ssl.SSLContext | str | os.PathLike[str] | bool
Cert = str | os.PathLike[str] | tuple[str | os.PathLike[str], ...]


@functools.cache
def get_default_context() -> ssl.SSLContext:
    """Return httpx's default certificates. Cached, because loading them takes longer than a call."""
    return httpx.create_ssl_context()


def context(
    verify: Verify = True, cert: Cert | None = None, *, trust_env: bool = True, http2: bool = False
) -> ssl.SSLContext:
    """Return a TLS context.

    `verify` is an SSL context, the path of a file or folder with certificate authorities, or False to skip
    verification. `cert` is the path of a client certificate, or a tuple with the paths of the certificate and its key
    and, optionally, the key's password.
    """
    if isinstance(verify, ssl.SSLContext):
        ssl_context = verify
    elif isinstance(verify, bool):
        # httpcore stores the supported protocols in the context, so HTTP/2 needs a separate one.
        if verify and trust_env and cert is None and not http2:
            return get_default_context()
        ssl_context = httpx.create_ssl_context(verify=verify, trust_env=trust_env)
    else:
        path = _require_file(verify)
        ssl_context = (
            ssl.create_default_context(capath=path) if path.is_dir() else ssl.create_default_context(cafile=path)
        )
    if cert is not None:
        file, key, password = (*(cert if isinstance(cert, tuple) else (cert,)), None, None)[:3]
        ssl_context.load_cert_chain(
            _require_file(file or ""), _require_file(key) if key else None, str(password) if password else None
        )
    return ssl_context


def _require_file(path: str | os.PathLike[str]) -> Path:
    """Check that the file exists, because the error of the ssl module does not name it."""
    Path(path).stat()
    return Path(path)
