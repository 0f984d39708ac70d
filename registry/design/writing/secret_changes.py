"""Keeps keys out of a draft's history. They are cut out instead of masked, so that no undo can restore a mask.

A *key* is any secret, such as a token. A *side* is the `before` or `after` of a `Change`, with its value in a list.
"""

from functools import partial
from typing import Any

from .. import secret_text
from ..record import addresses
from ..record.findings import InvalidRecord
from .drafts import Change, is_about_item
from .identities import MARK


def remove_secrets(change: Change) -> Change:
    if is_about_item(change):
        return change
    place = change["place"]
    cleaned = Change(place=place, before=clean_side(place, change["before"]), after=clean_side(place, change["after"]))
    if cleaned["before"] != change["before"]:
        cleaned["had_secret"] = True
    return cleaned


def clean_side(place: str, side: list[Any] | None) -> list[Any] | None:
    """Return the side without its secrets, or None if nothing valid remains of its value."""
    if side is None:
        return None
    plain = side[0]
    remainder = secret_text.change_texts(plain, partial(secret_text.mask_unfinished, replacement=""))
    if remainder == plain:
        return side
    remainder = secret_text.change_texts(remainder, str.strip)
    if isinstance(remainder, list):
        remainder = [text for text in remainder if text]
    if remainder and is_valid_at(place, remainder):
        return [remainder]
    return None


def is_valid_at(place: str, plain: Any) -> bool:
    address = ".".join("0" if step.startswith(MARK) else step for step in place.split("."))
    try:
        addresses.parse_at(address, plain)
    except InvalidRecord:
        return False
    return True
