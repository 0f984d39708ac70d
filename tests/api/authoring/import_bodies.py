"""A request body for each format that can be imported."""

import gzip
from typing import Any

from tests.api.odd_texts import TEXTS
from tests.registry.importers.broken_values import HOSTILE

BODIES: dict[str, Any] = {
    **{name: body for name, (_, body, _) in TEXTS.items() if body},
    **{f"importers: {name}": text.encode(errors="surrogatepass") for name, text in HOSTILE.items()},
    "gzip": gzip.compress(b"openapi: 3.1.0" * 1_000, mtime=0),
    "utf-16": "openapi: 3.1.0\npaths: {}".encode("utf-16"),
    "binary": bytes(range(256)) * 1_000,
    "bidi": "openapi: 3.1.0\ninfo: {title: '\u202e\u2066evil'}\npaths: {}".encode(),
}
