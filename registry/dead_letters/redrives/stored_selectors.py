"""A redrive keeps its selector. The search in it quotes messages, so it is encrypted as they are."""

from typing import Any

from registry.dead_letters.content.masking import HIDDEN
from registry.dead_letters.content.term_matching import GRAMMAR
from registry.dead_letters.redrives.selector import Selector
from registry.design.record.findings import Problem
from registry.models import DeadLetterSource, RedriveJob
from registry.support.errors import Invalid
from registry.support.sealing import DecryptionError, SourceCipher

SEALED = "sealed_search"
_PUBLIC_FILTERS = (
    "letters",
    "group",
    "assignee",
    "searches_closed",
    "newest",
    "shown_at",
    "age",
    "since",
    "until",
    "limit",
)
"""The other filters may quote a message."""


def seal(selector: Selector, source: DeadLetterSource) -> dict[str, Any]:
    """Return the selector's JSON for storing, with its search encrypted, and the version of the search language."""
    filters = selector.to_json()
    if search := filters.pop("search", ""):
        filters["grammar"] = GRAMMAR
        filters[SEALED] = SourceCipher(source.sealed_key).close(search.encode(), "search").hex()
    return filters


def unseal(job: RedriveJob) -> dict[str, Any]:
    """Return the selector's JSON. Raises Invalid."""
    filters = dict(job.selector)
    # A redrive with an earlier grammar selects no more messages, so its search is only displayed.
    filters.pop("grammar", None)
    if sealed := filters.pop(SEALED, ""):
        try:
            filters["search"] = SourceCipher(job.source.sealed_key).open(bytes.fromhex(sealed), "search").decode()
        except DecryptionError as error:
            raise Invalid([Problem("search", "can't be decrypted", str(error))]) from None
    return filters


def hide_values(job: RedriveJob) -> dict[str, Any]:
    """Return the filters for the audit log, which is also open to people who may not read messages."""
    filters = dict(job.selector)
    filters.pop("grammar", None)
    if filters.pop(SEALED, ""):
        filters["search"] = HIDDEN
    return {name: value if name in _PUBLIC_FILTERS else HIDDEN for name, value in filters.items()}
