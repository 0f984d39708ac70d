"""The fields and headers of a message after masking. Searches and shared values both read them from here."""

import json
from contextlib import suppress
from typing import Any

from registry.dead_letters import failure_headers
from registry.dead_letters.content import conventions, hidden_values, masking
from registry.dead_letters.content.masking import HIDDEN, Mask
from registry.dead_letters.decoding import MAX_PARSED_SIZE, DecodedPayload

ROOT = "$."
MAX_DEPTH = 100


class VisibleFields:
    """Values by paths in lower case, such as data.tenant. The elements of a list have the list's path."""

    def __init__(self, payload: DecodedPayload, mask: Mask) -> None:
        self.names: dict[str, str] = {}
        """Each path as the message spells it."""
        self.values: dict[str, list[str]] = {}
        self.spellings: dict[str, set[str]] = {}
        """What a search may type for the values, in lower case."""
        self.hidden_paths: set[str] = set()
        self.mask = mask.bind(payload)
        body = self._parse_body(payload)
        self.is_body_read = isinstance(body, dict | list) or not payload.body
        if isinstance(body, dict | list):
            self._add("", body)
        self._add("", masking.mask_key(payload, self.mask))
        self.body_paths = list(self.values)
        headers = self.mask.apply_to_headers(payload.headers) if mask else payload.headers
        for name, value in headers:
            if not failure_headers.is_owned(name):
                self._add(name, value)
        self.own_paths = list(self.values)
        """The paths that the producer wrote, and not a broker or library to describe the failure."""
        for name, value in headers:
            if failure_headers.is_owned(name):
                self._add(name, value)

    def find_paths(self, name: str) -> list[str]:
        return [path for path in self.values if is_named(path, name)]

    def _parse_body(self, payload: DecodedPayload) -> Any:
        if payload.problem:
            return None
        body = conventions.parse_fields(payload.body)
        if self.mask:
            return self.mask.apply(body)
        if body is None and len(payload.body) <= MAX_PARSED_SIZE:
            # A Redis entry with a binary field is not strict JSON.
            with suppress(ValueError, RecursionError):
                return json.loads(payload.body)
        return body

    def _add(self, name: str, node: Any, depth: int = 0) -> None:
        path = name.casefold()
        if name and path not in self.values:
            self.names[path], self.values[path], self.spellings[path] = name, [], set()
        if depth > MAX_DEPTH:
            return
        if depth < masking.MAX_EMBEDDED_DEPTH:
            node = masking.parse_embedded(node) or node
        if node and isinstance(node, dict):
            for member_name, member in node.items():
                self._add(f"{name}.{member_name}" if name else member_name, member, depth + 1)
        elif node and isinstance(node, list):
            for element in node:
                self._add(name, element, depth + 1)
        elif name:
            self._add_scalar(path, node)

    def _add_scalar(self, path: str, scalar: Any) -> None:
        texts = list(hidden_values.list_scalars(scalar)) or [masking.format_header_value(scalar)]
        texts = [text.encode(errors="surrogatepass").decode(errors="replace") for text in texts]
        if self.mask and HIDDEN in texts[0]:
            self.hidden_paths.add(path)
            return
        self.values[path].append(texts[0])
        self.spellings[path].update(text.casefold() for text in texts)


def is_named(path: str, name: str) -> bool:
    """A name matches at any depth, unless it begins with `$.`."""
    name = name.casefold()
    if name.startswith(ROOT):
        return path == name.removeprefix(ROOT)
    return path == name or path.endswith(f".{name}")
