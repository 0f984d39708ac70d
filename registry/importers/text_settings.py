"""Finds the live settings that an import kept as text, and that nobody has entered since.

The paragraph of a block is read again, so the answer stays true however the draft was imported or edited.
"""

from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from registry.design.record import DesignRecord, pointers
from registry.design.record.findings import InvalidRecord

from .base import ImportOptions, Setting
from .documents.design_document import MARKDOWN

MAX_PARAGRAPH_LENGTH = 20_000
_CONTRACT = "## 3. Service Contracts\n\n### 3.1 Integration: api\n\n"
_EVENTS = "## 4. Event-Driven Integrations\n\n"
_HEADINGS = {
    "contracts": f"{_CONTRACT}#### Base URLs",
    "contracts.errors": f"{_CONTRACT}#### Error Handling",
    "contracts.policy.retry": f"{_CONTRACT}#### Retry Policy",
    "contracts.policy.circuit_breaker": f"{_CONTRACT}#### Circuit Breaker Configuration",
    "contracts.policy.rate_limit": f"{_CONTRACT}#### Rate Limiting",
    "contracts.policy.timeouts": f"{_CONTRACT}#### Timeout Configuration",
    "topics": f"{_EVENTS}### 4.2 Topics / Queues",
    "ordering": f"{_EVENTS}### 4.3 Ordering Guarantees",
    "deduplication": f"{_EVENTS}### 4.4 Idempotency Strategy",
    "monitoring.tracing": "## 7. Monitoring\n\n### 7.2 Distributed Tracing",
}
"""The template's headings above each block that has live settings."""
_ROW_NAMES = ("code", "status", "name", "topic")


def list_text_settings(record: DesignRecord) -> list[str]:
    """Return the lines of paragraphs that state a setting whose field is blank."""
    quotations = []
    for note in record.notes:
        if not note.about or not note.text:
            continue
        # The block may have been deleted, and a paragraph may be no readable document.
        with suppress(KeyError, ValueError, InvalidRecord):
            block = pointers.resolve(record, note.about)
            for setting in _read_settings(note.about, note.text):
                if _is_blank(block, setting):
                    quotations.append(setting.quotation)
    return quotations


def _read_settings(pointer: str, paragraph: str) -> Iterator[Setting]:
    place = ".".join(step for step in pointers.split(pointer) if not step.startswith("["))
    if place not in _HEADINGS:
        return
    text = f"# Integration Design\n\n{_HEADINGS[place]}\n\n{paragraph[:MAX_PARAGRAPH_LENGTH]}"
    for block in MARKDOWN.read(text, ImportOptions()).setting_blocks:
        yield from block.settings


def _is_blank(block: Any, setting: Setting) -> bool:
    fields = [field for field, _ in setting.values]
    if "path" in fields or "url" in fields:
        return not any(row.url for row in getattr(block, "base_urls", ()))
    parts = [row for row in block if _is_named(row, setting.quotation)] if isinstance(block, tuple) else [block]
    for part in parts:
        values = [getattr(part, field) for field in fields if hasattr(part, field)]
        if values and all(value in (None, ()) for value in values):
            return True
    return False


def _is_named(row: Any, quotation: str) -> bool:
    for field in _ROW_NAMES:
        if name := getattr(row, field, None):
            return name in quotation
    return False
