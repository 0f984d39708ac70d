"""Gives each imported base URL the environment that a person has chosen or the file states, and never a guessed one."""

import hashlib
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any

from registry.design.record import DesignRecord

from .base import ImportResult

LEFT_OUT = "-"


@dataclass(frozen=True, slots=True)
class PlacedUrl:
    key: str
    url: str
    environment: str
    """Empty while it is open, or LEFT_OUT."""
    is_in_draft: bool = False


def place_base_urls(
    document: dict[str, Any],
    draft: DesignRecord | None,
    *,
    stated_urls: Collection[str],
    choices: Mapping[str, str],
    environments: Collection[str],
    previous_documents: Iterable[dict[str, Any]] = (),
) -> list[PlacedUrl]:
    """Change the rows of `document`. `choices` are by key. A row without an environment is a blank of the draft."""
    draft_rows = {contract.name: contract.base_urls for contract in draft.contracts} if draft else {}
    offered_before = set(_iter_urls(previous_documents))
    placed_urls = []
    for contract in document.get("contracts", []):
        name = contract.get("name") or ""
        in_draft = {(row.url or "").rstrip("/"): row.environment for row in draft_rows.get(name, ())}
        rows = []
        for row in contract.get("base_urls", []):
            url, named = row.get("url"), row.get("environment", "")
            if not url:
                rows.append(row)
                continue
            key = hashlib.sha256(ascii((url, named)).encode()).hexdigest()[:12]
            if url.rstrip("/") in in_draft:
                placed_urls.append(PlacedUrl(key, url, in_draft[url.rstrip("/")] or "", is_in_draft=True))
                continue
            proposed = named if url in stated_urls else ""
            # The draft lacks a URL that an earlier import offered, so someone has left it out or removed it.
            if name in draft_rows and (name, url) in offered_before:
                proposed = LEFT_OUT
            environment = choices.get(key, proposed)
            if environment not in (*environments, LEFT_OUT):
                environment = LEFT_OUT if environment == "mock" else ""
            placed_urls.append(PlacedUrl(key, url, environment))
            if environment != LEFT_OUT:
                rows.append({"environment": environment or None, "url": url})
        contract["base_urls"] = rows
    # Contracts that share a server share its answer.
    return list({(placed.key, placed.is_in_draft): placed for placed in placed_urls}.values())


def _iter_urls(documents: Iterable[dict[str, Any]]) -> Iterator[tuple[str, str]]:
    """Yield each base URL after the name of its contract."""
    for document in documents:
        for contract in document.get("contracts", []):
            for row in contract.get("base_urls", []):
                yield contract.get("name"), row.get("url")


def drop_url_guesses(imported: ImportResult, placed_urls: list[PlacedUrl]) -> ImportResult:
    """The report no longer speaks of the environments that the importer has guessed for programs."""
    urls = {placed.url for placed in placed_urls}
    notes = []
    for note in imported.understood:
        if note.kind != "guessed" or urls.isdisjoint(note.text.replace(", ", " ").split()):
            notes.append(note)
    return replace(imported, understood=tuple(notes))
