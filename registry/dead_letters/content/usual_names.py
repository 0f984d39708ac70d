"""The names that hand-made dead letters usually give to their headers and fields."""

import re
from functools import lru_cache

_PREFIX = "(?:x|dlq|dlt|deadletter|metadata|meta|context|details|last)*"
_ERROR = "(?:error|err|exception|failure|failed|cause)s?0?"
_ORIGINAL = "(?:original|orig|origin|source|failed|raw)"
_MESSAGE = "(?:message|msg|payload|body|value|record|event|data|content)"
_PATTERNS = {
    "error_message_header": f"(?!failed$){_ERROR}(?:message|msg|text|reason|description|details?)?|reason",
    "error_class_header": f"{_ERROR}(?:class|classname|type|name)",
    "stack_header": f"(?:{_ERROR})?(?:stack|stacktrace|traceback)",
    "origin_header": f"{_ORIGINAL}?{_MESSAGE}?(?:topic|queue|stream|subject)(?:name)?|origin",
    "consumer_header": f"{_ORIGINAL}?(?:consumer|consumergroup|group)(?:id|name)?",
    "attempts_header": "(?:attempts?|tries|retry|retries|deliveries|delivery)(?:count|made)?",
    "failed_at_header": f"(?:{_ERROR}|died|deadlettered)(?:at|on|time|timestamp)|timestamp",
    "event_type_header": "(?:event|message)(?:type|name)",
    "id_header": f"{_ORIGINAL}?(?:message|msg|event)id",
    "original_key_field": f"{_ORIGINAL}?{_MESSAGE}?(?:routing)?key",
    "original_headers_field": f"{_ORIGINAL}?{_MESSAGE}?headers",
    "original_message_field": f"{_ORIGINAL}?{_MESSAGE}{{1,2}}(?:base64|b64)?|original|raw",
    "position": f"{_ORIGINAL}?(?:partition|offset)|{_ORIGINAL}id",
}
_MEANINGS = {meaning: re.compile(f"{_PREFIX}(?:{pattern})") for meaning, pattern in _PATTERNS.items()}
ERROR_MEANINGS = frozenset({"error_message_header", "error_class_header", "stack_header"})
FAILURE_MEANINGS = ERROR_MEANINGS | {
    "origin_header",
    "consumer_header",
    "attempts_header",
    "failed_at_header",
    "position",
}
ERROR_WORD = re.compile(b"err|exception|fail|cause|reason|stack|traceback", re.IGNORECASE)
"""Each name of an error contains such a word."""
MAX_LENGTH = 100


def find_meaning(name: str) -> str:
    """Return the convention for which a header or a path such as error.stack is usual, "position", or ""."""
    return _find_meaning(name) if len(name) <= MAX_LENGTH else ""


@lru_cache(maxsize=2_000)
def _find_meaning(name: str) -> str:
    letters = re.sub(r"[\W_]", "", name.lower())
    return next((meaning for meaning, pattern in _MEANINGS.items() if pattern.fullmatch(letters)), "")
