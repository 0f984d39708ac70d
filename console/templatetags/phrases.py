"""Template filters that join several fields into one phrase."""

from django import template
from django.utils.formats import localize
from django.utils.html import format_html
from django.utils.safestring import SafeString

from console.templatetags.formatting import NOT_STATED, ago, choice, duration, or_not_stated
from registry.dead_letters.content.masking import MaskedPayload
from registry.design.record.contracts import Authentication, Definition
from registry.design.record.policy import Retry
from registry.models import Override

register = template.Library()

_STRATEGIES = {"exponential": "Exponential back-off", "fixed": "Equal waits", "explicit": "Waits listed one by one"}


@register.filter
def retry_strategy(retry: Retry) -> SafeString:
    """Describe how the waits between attempts are chosen."""
    strategy = _STRATEGIES[retry.strategy] if retry.strategy else NOT_STATED
    details = ""
    if retry.strategy == "exponential" and retry.multiplier:
        details += f", \N{MULTIPLICATION SIGN} {localize(retry.multiplier)} each time"
    if retry.jitter:
        details += ", no jitter" if retry.jitter == "none" else f", {retry.jitter} jitter"
    return format_html("{}{}", strategy, details)


@register.filter
def file_format(definition: Definition) -> SafeString:
    """Describe the format, encoding and delimiter of a contract's files."""
    encoding = f", {definition.file_encoding}" if definition.file_encoding else ""
    delimiter = f", fields separated by {definition.delimiter}s" if definition.delimiter else ""
    return format_html("{}{}{}", or_not_stated(choice(definition.file_format)), encoding, delimiter)


@register.filter
def rotation(authentication: Authentication) -> SafeString:
    """Describe how often and how credentials are replaced."""
    period = authentication.rotation_period
    frequency = format_html("Every {}", duration(period)) if period else NOT_STATED
    process = f". {authentication.rotation_process}" if authentication.rotation_process else ""
    return format_html("{}{}", frequency, process)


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
