"""Decompresses gzip, deflate and zstd, up to a limit."""

import base64
import binascii
import gzip
import re
import zlib
from collections.abc import Callable
from compression import zstd
from functools import partial

from registry.dead_letters.brokers import Headers, get_header
from registry.support.decompression import ERRORS, RAW_DEFLATE, ZLIB_STARTS, read_gzip, read_zstd

from .base import CONTENT_ENCODING, MAX_EXPANDED_SIZE, Decoded, DecodeError, Layer

GZIP_START = b"\x1f\x8b\x08"
ZSTD_START = b"\x28\xb5\x2f\xfd"
GZIP_IN_BASE64_START = b"H4sI"
UNSUPPORTED = frozenset({"br", "brotli", "bzip2", "bz2", "lz4", "lzma", "snappy"})


def decompress(body: bytes, headers: Headers) -> Decoded | None:
    """Return None if the body isn't compressed. Its first bytes decide, because labels are often missing or wrong."""
    if body.startswith(GZIP_START):
        return _expand("gzip", read_gzip, body), Layer("gzip", partial(gzip.compress, mtime=0))
    if body.startswith(ZSTD_START):
        return _expand("zstd", read_zstd, body), Layer("zstd", zstd.compress)
    if body.startswith(GZIP_IN_BASE64_START):
        return _read_gzip_in_base64(body)
    labels = set(re.findall("[a-z0-9]+", get_header(headers, *CONTENT_ENCODING, "compression").lower()))
    if unsupported := labels & UNSUPPORTED:
        raise DecodeError(f"It is compressed with {min(unsupported)}. Only gzip, deflate and zstd are read.")
    if body.startswith(ZLIB_STARTS):
        return _try_deflate(body, zlib.MAX_WBITS)
    return _try_deflate(body, RAW_DEFLATE) if "deflate" in labels else None


def _read_gzip_in_base64(body: bytes) -> Decoded | None:
    """SQS only carries text, so compressed bodies are sent in Base64 there."""
    try:
        compressed = base64.b64decode(body, validate=True)
    except binascii.Error:
        return None
    layer = Layer("gzip in Base64", lambda edited: base64.b64encode(gzip.compress(edited, mtime=0)))
    return _expand("gzip", read_gzip, compressed), layer


def _try_deflate(body: bytes, window_bits: int) -> Decoded | None:
    """Text can start like deflate, so a failure only means that the body is something else."""
    decompressor = zlib.decompressobj(window_bits)
    try:
        expanded = decompressor.decompress(body, MAX_EXPANDED_SIZE + 1)
    except zlib.error:
        return None
    _check_size(expanded)
    if not decompressor.eof or decompressor.unused_data:
        return None
    return expanded, Layer("deflate", partial(zlib.compress, wbits=window_bits))


def _expand(name: str, read: Callable[[bytes, int], bytes], body: bytes) -> bytes:
    try:
        expanded = read(body, MAX_EXPANDED_SIZE + 1)
    except ERRORS:
        raise DecodeError(f"It starts like {name}, but is damaged or cut off.") from None
    _check_size(expanded)
    return expanded


def _check_size(expanded: bytes) -> None:
    if len(expanded) > MAX_EXPANDED_SIZE:
        raise DecodeError(f"It expands to more than {MAX_EXPANDED_SIZE:,} bytes.")
