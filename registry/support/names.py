"""Converts names to ASCII letters: removes accents, and transliterates other alphabets. Pure functions."""

import hashlib
import re
import unicodedata

from anyascii import anyascii

from registry.design import secret_text
from registry.design.record.base import is_slug

UNSUPPORTED_SCRIPTS = ("CJK", "ARABIC", "HEBREW", "SYRIAC")
"""Scripts that can't be transliterated reliably, because their characters don't determine the pronunciation."""


def transliterate(text: str) -> str:
    """Transliterate a name: `Füllstände` to Fullstande, `Straße` to Strasse, `Заказы` to Zakazy. Return "" if that
    isn't possible.
    """
    composed = unicodedata.normalize("NFKC", text)
    if composed.isascii():
        return composed
    if any(unicodedata.name(char, "").startswith(UNSUPPORTED_SCRIPTS) for char in composed if char.isalpha()):
        return ""
    return "".join(anyascii(char) if char.isalpha() else char for char in composed)


def slugify(text: str, *, max_length: int = 100) -> str:
    """Create a slug: fullstande-to-koln from `Füllstände → Köln`. Return "" if that isn't possible."""
    text = secret_text.mask(text)
    hyphenated = re.sub("[^a-z0-9]+", "-", transliterate(text.replace("→", " to ")).lower())
    return hyphenated.strip("-")[:max_length].strip("-")


def derive_slug(name: str) -> str:
    """Return a slug for a name, or "" if it has no letter or digit.

    A name that can't be transliterated keeps its Latin words, and gets a checksum: api-5f0c2a91 for `注文 API`.
    """
    if is_slug(name):
        return name
    letters = "".join(filter(str.isalnum, unicodedata.normalize("NFKC", name).casefold()))
    stem = slugify(re.sub(r"[^ -~]", " ", name), max_length=90) or "id"
    fallback = f"{stem}-{hashlib.sha256(letters.encode()).hexdigest()[:8]}" if letters else ""
    return slugify(name) or fallback
