"""Template tags for the fields of the editor and for values in Design and in comparisons."""

from itertools import takewhile
from typing import Any
from urllib.parse import quote

from django import template
from django.urls import reverse

from registry.design.record import DesignRecord
from registry.importers import text_settings
from registry.importers.base import Note
from registry.models import Integration, Upload
from registry.support.value_text import as_text

register = template.Library()
register.filter(as_text)
CONTEXT_LENGTH = 200


@register.simple_tag
def source_line_url(upload: Upload, note: Note, integration: Integration | None) -> str:
    """Return the address of the line of an uploaded file that a note of its import is about."""
    file = f"&file={quote(note.file)}" if note.file else ""
    draft = f"&draft={integration.slug}" if integration else ""
    return f"{reverse('import-source', args=[upload.key])}?line={note.line}{file}{draft}#L{note.line}"


@register.simple_tag
def describe_text_settings(before: DesignRecord | None, record: DesignRecord) -> str:
    """Return a sentence about the settings that the notes which are new in `record` only have as text, or ""."""
    new_notes = tuple(note for note in record.notes if not before or note not in before.notes)
    quotations = text_settings.list_text_settings(record, new_notes)
    return text_settings.describe_text_settings(quotations) if quotations else ""


@register.filter
def skip_to_difference(value: Any, other: Any) -> str:
    """Return a value as text, from shortly before its first difference from the other one."""
    text = as_text(value)
    pairs = zip(text, as_text(other), strict=False)
    common_length = sum(1 for _ in takewhile(lambda pair: pair[0] == pair[1], pairs))
    if common_length <= 2 * CONTEXT_LENGTH:
        return text
    return f"…{text[common_length - CONTEXT_LENGTH :]}"
