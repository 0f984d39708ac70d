"""Decides which changes can break systems that rely on the old record."""

import re
from collections.abc import Iterable

from .changes import Change
from .definitions import list_effects

_ITEM = r"\[(?:\\.|[^\]\\])*\]"
_OPERATION = rf"contracts{_ITEM}\.operations{_ITEM}"
_HEADER = re.compile(rf"{_OPERATION}\.headers{_ITEM}(?P<field>\.required)?")
_BREAKING = re.compile(
    "|".join(
        (
            rf"removed {_OPERATION}\.responses{_ITEM}",
            rf"(removed|renamed) (contracts{_ITEM}|{_OPERATION}|events{_ITEM}|topics{_ITEM})",
            rf"(changed|removed) contracts{_ITEM}\.(protocol|consumer|provider)",
            rf"(changed|removed) {_OPERATION}\.(method|path)",
            rf"changed {_OPERATION}\.responses{_ITEM}\.status",
            rf"changed contracts{_ITEM}\.authentication\.(type|header)",
            rf"(removed|renamed) contracts{_ITEM}\.definition\.frames{_ITEM}",
            rf"changed contracts{_ITEM}\.definition\.frames{_ITEM}\.sent_by",
            rf"removed contracts{_ITEM}\.definition\.(proto|graphql)",
            rf"(changed|removed) contracts{_ITEM}\.definition\.(exchange|exchange_type|routing_key)",
            rf"changed contracts{_ITEM}\.definition\.(file_pattern|file_format|file_encoding|delimiter|location)",
            rf"changed events{_ITEM}\.(type|source)",
            rf"changed topics{_ITEM}\.(key|kind|broker)",
            rf"changed ordering{_ITEM}\.(guarantee|scope)",
        )
    )
)


def breaks(change: Change) -> bool:
    """Whether the change can break systems that rely on the old value."""
    change_effects = list_effects(change)
    if change_effects is not None:
        return any(effect.is_breaking for effect in change_effects)
    if header := _HEADER.fullmatch(change.path):
        if change.kind not in ("added", "changed"):
            return False
        is_required = change.after if header["field"] else (change.after or {}).get("required")
        return is_required is True
    return _BREAKING.fullmatch(f"{change.kind} {change.path}") is not None


def is_breaking(changes: Iterable[Change]) -> bool:
    """Whether the new record can break systems that rely on the old one."""
    return any(map(breaks, changes))
