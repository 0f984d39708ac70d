"""Converters for the parameters in URL paths. A value that doesn't match leads to a 404 response."""

from typing import Any

from django.urls.converters import StringConverter


class SlugConverter(StringConverter):
    """A slug, which may contain dots."""

    regex = "[a-z0-9][a-z0-9.-]{0,99}"


class VersionConverter(StringConverter):
    """A version number such as 1.0, `draft` for the open version, or `in-force` for the approved one."""

    regex = r"[0-9]{1,6}\.[0-9]{1,6}|draft|in-force"


class DigestConverter(StringConverter):
    """A SHA-256 in hex, or an ETag that contains one."""

    regex = r"(?:[0-9]{1,18}-)?[0-9a-f]{64}"


class TextConverter(StringConverter):
    """The name of a topic or event in design records: any text that PostgreSQL can store, including slashes."""

    regex = "[^\x00]{1,300}"


class RestConverter(StringConverter):
    """Any text, including none."""

    regex = "(?s:.*)"


class ExtensionConverter(StringConverter):
    """The extension of a configuration file."""

    regex = "yml|yaml|properties|json"


PATH_TYPES: dict[str, dict[str, Any]] = {
    "text": {"type": "string", "minLength": 1, "maxLength": 300, "example": "orders.events"},
    "name": {"type": "string", "pattern": f"^{SlugConverter.regex}$", "example": "orders-to-payments"},
    "digest": {
        "type": "string",
        "pattern": f"^{DigestConverter.regex}$",
        "example": "9f86d081884c7d659a2feaa0c55ad015" * 2,
    },
    "version": {"type": "string", "pattern": f"^({VersionConverter.regex})$", "example": "draft"},
}
"""The parameter types in the API description."""
