"""Template filters that join several fields into one phrase."""

from django import template
from django.utils.html import format_html
from django.utils.safestring import SafeString

from console.templatetags.formatting import ago
from registry.dead_letters.content.masking import MaskedPayload
from registry.models import Override

register = template.Library()


@register.filter
def ending(override: Override) -> SafeString:
    """Describe when an override ended, who ended it, and why."""
    details = f" by {override.ended_by.name}" if override.ended_by else ""
    if override.end_note:
        details += f": {override.end_note}"
    return format_html("{}{}", ago(override.ended_at), details or ", expired")


@register.filter
def body_remarks(content: MaskedPayload) -> str:
    """Return what follows the size of a message's body: how it was decoded, and whether it is cut or not text."""
    decoded = f", decoded from {content.encodings}" if content.encodings else ""
    cut = ", cut here" if content.is_cut else ""
    binary = ", not text" if content.form == "bytes" else ""
    return decoded + cut + binary
