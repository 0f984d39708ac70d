"""Compares the *rest* of a part of a description: the keywords that none of its rules judges.

Any difference there gets the verdict "not compared". So a keyword that nobody thought of can't pass as harmless.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from .documents import Document, has_effect, is_same
from .effects import Effect

NO_RULE = "The registry has no rule for this keyword"
Judged = Mapping[str, type | tuple[type, ...]]
"""Keywords with the types of value that their rules read. `maximum: "5"` is not judged."""
_AS_WRITTEN = (Document({}), Document({}))
"""Empty documents resolve no reference, so references are compared as text."""


def judge_as(kind: type | tuple[type, ...], keywords: str) -> dict[str, type | tuple[type, ...]]:
    """Return a `Judged` for keywords that are separated by spaces, and whose values have this type."""
    return dict.fromkeys(keywords.split(), kind)


def find_extension(key: str) -> str:
    """Return the extension or directive in a key such as `x-quota of a server`, or "" if the format defines the key."""
    return key.partition(" of ")[0] if key.lower().startswith(("x-", "@")) else ""


def select_rest(part: Mapping[str, Any], judged: Judged) -> dict[str, Any]:
    return {key: value for key, value in part.items() if not isinstance(value, judged.get(key, ())) and has_effect(key)}


def list_changed_keys(
    old: Mapping[str, Any], new: Mapping[str, Any], documents: tuple[Document, Document] = _AS_WRITTEN
) -> list[str]:
    return [key for key in {**old, **new} if not is_same({key: old.get(key)}, {key: new.get(key)}, documents)]


def compare_rest(
    parts: tuple[Mapping[str, Any], Mapping[str, Any]],
    subject: str,
    label: str,
    reaches: tuple[str, ...] = (),
    judged: Judged | None = None,
    documents: tuple[Document, Document] = _AS_WRITTEN,
) -> Iterator[Effect]:
    """Compare the old and the new version of a part, such as the `request body` of the subject `POST /payments`."""
    old, new = (select_rest(part, judged or {}) for part in parts)
    for key in list_changed_keys(old, new, documents):
        yield Effect(
            "not_compared", subject, f"{label} changed in {key[:80]}", NO_RULE, reaches, keyword=find_extension(key)
        )
