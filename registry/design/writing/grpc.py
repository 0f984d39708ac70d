"""Converts gRPC addresses and method names, as people write them, to a contract's fields."""

import re
from collections.abc import Collection

from ..record.contracts import Operation
from ..record.derived_names import derive_operation_name

_SCHEMES = {"tls": "https", "grpcs": "https", "tcp": "http"}
_METHOD_PATH = re.compile(r"/?([A-Za-z_][\w.]*/[A-Za-z_]\w*)", re.ASCII)


def respell_grpc_address(address: str) -> str:
    """Turn tls:// and grpcs:// into https://, and tcp:// into http://. Other schemes don't say whether TLS is used."""
    scheme, separator, rest = address.strip().partition("://")
    if separator and scheme.lower() in _SCHEMES:
        return f"{_SCHEMES[scheme.lower()]}://{rest}"
    return address


def build_operation(path: str, taken_names: Collection[str | None]) -> Operation | None:
    """Return the operation for a method such as /shop.Stock/Reserve, or None if the text is no method."""
    match = _METHOD_PATH.fullmatch(path)
    if match is None:
        return None
    return Operation(name=derive_operation_name(None, match[1].partition("/")[2], taken_names), path=f"/{match[1]}")
