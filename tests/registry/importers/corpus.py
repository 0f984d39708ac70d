"""Documents for import tests: small ones in this repository, and public ones if PUBLIC_SAMPLES is set."""

import json
import os
from pathlib import Path
from typing import Any

from registry.importers import ImportResult, read
from server.places import PROJECT

SAMPLES_DIR = PROJECT / "tests" / "corpus" / "importers"
LARGE_API = "large.openapi.json"
PUBLIC = os.environ.get("PUBLIC_SAMPLES")
"""A folder with public API descriptions. If it is set, the tests read those too."""


def read_sample(name: str) -> str:
    """Return the text of a small document."""
    return (SAMPLES_DIR / name).read_text()


def sample(name: str) -> str:
    """Return the text of one of our documents, or of a public one."""
    if name == LARGE_API:
        return build_large_api()
    return read_sample(name) if (SAMPLES_DIR / name).is_file() else Path(PUBLIC or SAMPLES_DIR, name).read_text()


def if_public(*cases: Any) -> list[Any]:
    """Return these cases if the public documents are available."""
    return list(cases) if PUBLIC else []


def build_large_api() -> str:
    """Return an OpenAPI description with 604 operations: 9 for audits and analytics, and the rest in 20 tags."""
    tags = ["Audit"] * 5 + ["Analytics"] * 4 + ["Organisations"] * 104 + [f"Area {n % 19}" for n in range(491)]
    paths = {
        f"/api/v1/{tag.lower().replace(' ', '-')}/{number}": {"get": {"tags": [tag], "responses": {"200": {}}}}
        for number, tag in enumerate(tags)
    }
    return json.dumps({"openapi": "3.1.0", "info": {"title": "Large"}, "paths": paths}, indent=1)


def import_sample(name: str) -> ImportResult:
    """Import a small document."""
    return read(read_sample(name), name)


def list_left_out(imported: ImportResult) -> list[tuple[int | None, str]]:
    """Return the content that was not imported, by line."""
    return [(note.line, note.text) for note in imported.left_out]


def get_fields(imported: ImportResult) -> dict[str, Any]:
    """Return the document without its notes."""
    return {section: content for section, content in imported.document.items() if section != "notes"}
