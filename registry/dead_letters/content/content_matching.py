"""Decides whether the content of a message matches a search. A masked value never does. Pure functions.

A `Mask` is false if it hides nothing. It hides the fields in its `paths`, and after `bind` the message's credentials.
"""

import re
from collections.abc import Iterator
from typing import Any

from registry.dead_letters.content import hidden_values, masking
from registry.dead_letters.content.masking import Mask
from registry.dead_letters.decoding import DecodedPayload
from registry.design.record.findings import InvalidRecord
from registry.support import exact_json

_FIELD_AND_VALUE = re.compile(r"(?:\$\.)?([\w.:@#-]+?)\s*=\s*(.+)")
_ESCAPED_OR_REFORMATTED = re.compile(r"""["'\\/<>&\s:,{}\[\]]""")


class ContentMatcher:
    """Matches a text anywhere, ignoring case. `field=value` also matches a field or header with exactly that value."""

    def __init__(self, text: str, mask: Mask) -> None:
        self.text = text.casefold()
        self.mask = mask
        field_match = _FIELD_AND_VALUE.fullmatch(self.text)
        self.field, self.value = (field_match[1], field_match[2].strip("\"'")) if field_match else ("", self.text)
        self.path = tuple(self.field.split("."))
        self.plain_part = max(_ESCAPED_OR_REFORMATTED.split(self.value), key=len)

    def examine(self, column_text: str, payload: DecodedPayload | None) -> bool | None:
        """Return whether the message matches, or None if its body would be needed and can't be read.

        `column_text` is the text of its unencrypted columns, such as the error and the ID.
        """
        if self.text in column_text.casefold() or (payload and self.matches(payload)):
            return True
        return False if payload and self.can_read(payload) else None

    def matches(self, payload: DecodedPayload) -> bool:
        if not self._may_match(payload):
            return False
        mask = self.mask.bind(payload)
        headers = mask.apply_to_headers(payload.headers) if mask else payload.headers
        for name, value in headers:
            text = masking.format_header_value(value).casefold()
            if self.text in text or (name.casefold(), text) == (self.field, self.value):
                return True
        return self._matches_body(payload.body, mask) or self._matches_fields(masking.mask_key(payload, mask), ())

    def can_read(self, payload: DecodedPayload) -> bool:
        """Whether all of the body was searched that the user may see."""
        if payload.problem:
            return False
        if self.field or self.mask:
            return not payload.body or masking.may_have_fields(payload.body)
        return masking.is_text(payload.body)

    def _may_match(self, payload: DecodedPayload) -> bool:
        """Rule out most messages without parsing them. Numeric escapes could stand for any character."""
        parts = [payload.body.decode(errors="replace"), payload.key_json.decode()]
        parts += [masking.format_header_value(value) for _, value in payload.headers]
        text = "\n".join(parts)
        return self.plain_part in text.casefold() or "\\u" in text or "&#" in text

    def _matches_body(self, body: bytes, mask: Mask) -> bool:
        if self.text in _read_visible_text(body, mask).casefold():
            return True
        try:
            fields = masking.parse_fields(body)
        except InvalidRecord:
            return False
        if mask and isinstance(fields, str):
            return False
        masked_fields = mask.apply(fields)
        # A line that was copied from the message's page has other white space than the body.
        page_text = exact_json.dump(masked_fields, indent=0).casefold() if '"' in self.text else ""
        return " ".join(self.text.split()) in " ".join(page_text.split()) or self._matches_fields(masked_fields, ())

    def _matches_fields(self, node: Any, path: tuple[str, ...]) -> bool:
        if isinstance(node, dict):
            if any(self.text in name.casefold() for name in node):
                return True
            return any(self._matches_fields(member, (*path, name.casefold())) for name, member in node.items())
        if isinstance(node, list):
            return any(self._matches_fields(element, path) for element in node)
        inner = masking.parse_embedded(node) if len(path) < masking.MAX_EMBEDDED_DEPTH else None
        if inner and self._matches_fields(inner, path):
            return True
        is_field = path[-len(self.path) :] == self.path
        return any(self.text in text or (is_field and text == self.value) for text in _spell(node))


def _read_visible_text(body: bytes, mask: Mask) -> str:
    """Return the body as far as it can be searched as one text. JSON with masked values is searched by its fields."""
    if not mask:
        return body.decode(errors="replace")
    if mask.paths:
        # The raw text would match masked values too.
        return ""
    # `form` is "text", "json", "bytes" (not UTF-8) or "hidden" (masked as a whole).
    text, form, _ = masking.mask_body(body, mask)
    if form == "bytes":
        return body.decode(errors="replace")
    return text if form == "text" else ""


def _spell(scalar: Any) -> Iterator[str]:
    if isinstance(scalar, bool):
        yield str(scalar).lower()
    elif scalar is None:
        yield "null"
    yield from (text.casefold() for text in hidden_values.list_scalars(scalar))
