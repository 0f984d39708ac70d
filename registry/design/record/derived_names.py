"""Names that follow from other values, so that no one has to invent them."""

import re
import unicodedata
from collections.abc import Collection
from functools import lru_cache
from itertools import count

from .base import MAX_SLUG_LENGTH

_MAX_STEM_LENGTH = MAX_SLUG_LENGTH - len("-1000")


def derive_operation_name(method: str | None, path: str | None, taken: Collection[str | None]) -> str:
    """Return a valid name that is not among `taken`, such as get-refunds-by-refund-id for GET /refunds/{refundId}."""
    stem = _build_stem(method or "", path or "")
    if stem not in taken:
        return stem
    return next(f"{stem}-{number}" for number in count(2) if f"{stem}-{number}" not in taken)


@lru_cache(maxsize=1_024)
def _build_stem(method: str, path: str) -> str:
    """Cached, because the rules look up a contract's operations once for each of its policies."""
    route = path.partition("?")[0].replace("{", " by ")
    route = re.sub(r"(?<=[a-z0-9])(?=[A-Z])", " ", route)
    ascii_text = unicodedata.normalize("NFKD", f"{method} {route}").encode("ascii", "ignore").decode()
    words = re.findall(r"[a-z0-9]+", ascii_text.lower())
    return "-".join(words)[:_MAX_STEM_LENGTH].rstrip("-") or "operation"
