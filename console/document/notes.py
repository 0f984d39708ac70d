"""Shows the notes and attachments of a record."""

from collections.abc import Iterable
from functools import lru_cache

from django.urls import reverse
from django.utils.safestring import SafeString

from registry.design.record.notes import Attachment
from registry.exporting.note_html import render_note


def note_html(text: str | None, attachments: Iterable[Attachment]) -> SafeString:
    return _render(text or "", tuple(attachments))


@lru_cache(maxsize=256)
def _render(text: str, attachments: tuple[Attachment, ...]) -> SafeString:
    addresses = {
        attachment.name: reverse("attachment", args=[attachment.sha256, attachment.name])
        for attachment in attachments
        if attachment.name and attachment.sha256
    }
    return SafeString(render_note(text, addresses, heading_level=4, is_in_console=True))
