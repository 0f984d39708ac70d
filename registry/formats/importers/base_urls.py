"""Fits the environments that an import guessed for its base URLs to the catalog and the draft."""

import re
from collections.abc import Iterable, Mapping
from dataclasses import replace
from functools import partial
from typing import Any

from registry.design.record.contracts import BaseUrl

from .base import ImportResult, Note
from .descriptions.environments import guess_environment
from .system_guesses import ONE_SIDED_FORMATS

_STAGES = {"local": 0, "mock": 1, "development": 2, "test": 5, "sandbox": 6, "staging": 7, "production": 8}
"""How far each kind of environment is from a developer's machine."""


def place_base_urls(
    imported: ImportResult, contract: dict[str, Any], draft_rows: Iterable[BaseUrl], environments: Mapping[str, bool]
) -> ImportResult:
    """Change the rows of `contract`, and return the report. `environments` says of each whether it is production."""
    rows = contract.get("base_urls", [])
    has_one_address = len(rows) == 1
    in_draft = {(row.url or "").rstrip("/"): row.environment for row in draft_rows}
    used = {*in_draft.values(), *(row.get("environment") for row in rows)}
    for row in list(rows):
        url, name = row.get("url", ""), row.get("environment", "")
        is_guessed_in_document = imported.format == "markdown" and name == guess_environment(url)[0]
        if not (is_guessed_in_document or imported.format in ONE_SIDED_FORMATS):
            continue
        # Only the sole address of a file may become production without looking like it.
        other_kinds = [False, True] if has_one_address and name != "mock" else [False]
        kinds = [True] if name.startswith("production") else other_kinds
        free = [slug for kind in kinds for slug in environments if environments[slug] == kind and slug not in used]
        free.sort(key=partial(_rank_environment, guessed_name=name, environments=environments))
        reason = "the catalog has no free environment for it"
        if name.startswith("production-") and free:
            free = [slug for slug in free if re.search(rf"\b{re.escape(slug)}\b", url)]
            reason = "another server is production, so choose its environment yourself"
        if environment := in_draft.get(url.rstrip("/")):
            rows.remove(row)
            note = Note(None, "", "contracts", f"{url} is already the base URL in {environment}.")
        elif name in environments or free:
            row["environment"] = name if name in environments else free[0]
            used.add(row["environment"])
            note = Note(None, "", "contracts", f"{url} is the base URL in {row['environment']}.", "guessed")
        else:
            rows.remove(row)
            note = Note(None, "", "", f"{url} is left out: {reason}.", "guessed")
        others = (old for old in imported.understood if url not in old.text.replace(", ", " ").split())
        imported = replace(imported, understood=(*others, note))
    return imported


def _rank_environment(slug: str, *, guessed_name: str, environments: Mapping[str, bool]) -> tuple[bool, int]:
    """Prefer the environment whose stage is closest to the server's, so that a test server doesn't become local."""
    stage, server_stage = (_find_stage(name) for name in (slug, guessed_name))
    return environments[slug], abs(stage - server_stage)


def _find_stage(name: str) -> int:
    environment, is_named = guess_environment("", name)
    return _STAGES[environment if is_named else "test"]
