"""Finds the live settings that an import kept as text, and that the record doesn't have.

The notes are read again, so the answer stays true however the draft was imported or edited.
"""

import functools
from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress
from typing import Any

from registry.design.phrases import format_count, join_words, keep_first, shorten_text
from registry.design.record import DesignRecord, documents, pointers
from registry.design.record.contracts import Contract
from registry.design.record.findings import InvalidRecord
from registry.design.record.notes import Note
from registry.design.record.policy import Policy
from registry.design.unread_text import Statement, list_doubts, to_letters

from .base import ImportOptions, Setting
from .documents.design_document import MARKDOWN, split_lines
from .documents.labeled_values import POLICY_LABELS, LabeledSetting, find_labeled_settings
from .documents.live_settings import quote_line

MAX_PARAGRAPH_LENGTH = 20_000
MAX_SHOWN = 3
_CONTRACT = "## 3. Service Contracts\n\n### 3.1 Integration: api\n\n"
_EVENTS = "## 4. Event-Driven Integrations\n\n"
_HEADINGS = {
    "contracts": f"{_CONTRACT}#### Base URLs",
    "contracts.errors": f"{_CONTRACT}#### Error Handling",
    "topics": f"{_EVENTS}### 4.2 Topics / Queues",
    "ordering": f"{_EVENTS}### 4.3 Ordering Guarantees",
    "deduplication": f"{_EVENTS}### 4.4 Idempotency Strategy",
    "monitoring.tracing": "## 7. Monitoring\n\n### 7.2 Distributed Tracing",
}
"""The template's headings above each block whose live settings have no label of their own."""
_ROW_NAMES = ("code", "status", "name", "topic")


def describe_text_settings(quotations: Collection[str]) -> str:
    examples = keep_first([f"“{shorten_text(quotation, 100)}”" for quotation in quotations], MAX_SHOWN)
    count = format_count(len(quotations), "setting")
    return f"{count} stayed text, which services don't follow: {join_words(examples)}."


def list_text_settings(record: DesignRecord, notes: Iterable[Note] | None = None) -> list[str]:
    """Return what the record's notes, or the given ones, state of settings which its services don't follow."""
    if notes is not None:
        record = record.model_copy(update={"notes": tuple(notes)})
    quotations: list[str] = []
    labeled_lines: list[str] = []
    for note in record.notes:
        # The block may have been deleted, and a paragraph may be no readable document.
        with suppress(KeyError, ValueError, InvalidRecord):
            labeled_lines += [quotation for _, quotation in _quote_labeled_settings(note)]
            quotations += _list_policy_lines(record, note)
            for setting in _read_settings(note.about or "", note.text or ""):
                if _is_blank(pointers.resolve(record, note.about or ""), setting):
                    quotations.append(setting.quotation)
    return quotations + _list_sentences(record, labeled_lines)


def _list_sentences(record: DesignRecord, labeled_lines: list[str]) -> list[str]:
    """Return the values that the hints quote from notes. A label of the template already tells more exactly."""
    judged = set(map(to_letters, labeled_lines))
    record = record.model_copy(update={"overview": DesignRecord().overview})
    statements: dict[Statement, None] = {}
    for doubts in list_doubts(record, record.contracts or [Contract()]):
        for doubt in doubts:
            statements |= dict.fromkeys(statement for statement in doubt.statements if statement.states_value)
    return [statement.text for statement in statements if to_letters(statement.text) not in judged]


def _list_policy_lines(record: DesignRecord, note: Note) -> list[str]:
    policies = [contract.policy for contract in record.contracts]
    if note.about and note.about.startswith("contracts["):
        policies = [pointers.resolve(record, "".join(pointers.split(note.about)[:2])).policy]
    quotations = {}
    for setting, quotation in _quote_labeled_settings(note):
        if not any(_is_followed(setting, policy) for policy in policies):
            quotations[setting.line] = quotation
    return list(quotations.values())


@functools.lru_cache(maxsize=256)
def _quote_labeled_settings(note: Note) -> list[tuple[LabeledSetting, str]]:
    lines = [f"# {note.about or note.title}".replace("_", " "), *(note.text or "").split("\n")]
    return [(setting, quote_line(lines, setting.line)) for setting in find_labeled_settings(split_lines(lines))]


def _is_followed(setting: LabeledSetting, policy: Policy) -> bool:
    part, parser = POLICY_LABELS[setting.label]
    stored = documents.dump(getattr(policy, part))
    if not setting.values:
        # Its unit may stand in another cell, or someone has entered what it means.
        return getattr(parser, "field", None) in stored
    if setting.values.keys() & {"delays_ms", "listed"}:
        return bool(stored.keys() & {"delays_ms", "base_delay_ms"})
    return all(str(stored.get(field)) == str(value) for field, value in setting.values.items() if value is not None)


def _read_settings(pointer: str, paragraph: str) -> Iterator[Setting]:
    place = pointer and ".".join(step for step in pointers.split(pointer) if not step.startswith("["))
    if place not in _HEADINGS:
        return
    text = f"# Integration Design\n\n{_HEADINGS[place]}\n\n{paragraph[:MAX_PARAGRAPH_LENGTH]}"
    for block in MARKDOWN.read(text, ImportOptions()).setting_blocks:
        yield from () if block.is_policy else block.settings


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
