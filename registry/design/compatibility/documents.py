"""JSON documents with references, and whether two parts of them mean the same."""

import json
import re
from collections.abc import Callable
from functools import cached_property
from typing import Any

from ..definitions.schema_traversal import Definitions, iter_subschemas
from .budget import spend

DOCUMENTATION = frozenset(
    {"title", "summary", "description", "doc", "example", "examples", "externalDocs", "deprecated", "tags", "$comment"}
)
_IDENTIFIERS = frozenset({"$schema", "$id", "$self", "$anchor", "$dynamicAnchor", "$defs", "definitions"})
_WITHOUT_EFFECT = DOCUMENTATION | _IDENTIFIERS | {"bindingVersion", "bearerFormat"}
_DOCUMENTING_EXTENSION = re.compile(
    r"x-(.*-)?(descriptions?|summary|titles?|(code)?(ex|s)amples?|docs?|documentation|tags?|tag-?groups?|logo|readme)"
    r"|x-(.*-)?(display-?names?|alpha|beta|experimental|stability|deprecated)|x-parser-.*"
    r"|x-(since|added-in|introduced-in|deprecated-in|deprecated-since)(-version)?|x-deprecat(ed|ion)-(message|reason)"
)
_WORD_BREAK = re.compile("(?<=[a-z])(?=[A-Z])|_")
_NAMED_SCHEMAS = frozenset(
    {"properties", "patternProperties", "dependentSchemas", "dependentRequired", "dependencies"}
    | {"encoding", "headers", "links", "mapping", "parameters"}
)
_LITERALS = ("const", "default", "enum")
MAX_REFERENCES_IN_A_ROW = 20


class Document:
    """Resolves the references of one file, or of several linked ones. It remembers what the rules have read."""

    def __init__(self, root: Any, resolve: Callable[[str], Any] | None = None) -> None:
        self.root = root
        self._resolve = resolve
        self._targets: dict[str, Any] = {}
        # The parts are kept so that their IDs aren't used again.
        self._read_parts: dict[int, Any] = {}
        self._settled_parts: dict[int, Any] = {}

    def mark_read(self, *parts: Any) -> None:
        """Record that a rule judges the keywords of these parts of the file."""
        for part in parts:
            self._read_parts[id(part)] = part

    def mark_settled(self, *parts: Any) -> None:
        """Record that these parts and everything they refer to need no further rule: they are judged whole, or have no
        effect.
        """
        self._settled_parts.update((id(part), part) for part in parts if isinstance(part, dict))

    def is_read(self, part: Any) -> bool:
        return not isinstance(part, dict) or id(part) in self._read_parts

    def is_settled(self, part: Any) -> bool:
        return id(part) in self._settled_parts

    @cached_property
    def is_modern(self) -> bool | None:
        """Whether its schemas are those of JSON Schema 2019 or later. None if it doesn't say."""
        root = as_dict(self.root)
        version = root.get("openapi") or root.get("swagger") or root.get("$schema")
        return bool(re.search(r"^3\.[1-9]|/draft/20", str(version))) if version else None

    def find_target(self, reference: str) -> Any:
        """Return the target of a reference, and mark it as read. `locate` leaves no mark."""
        target = self.locate(reference)
        self.mark_read(target)
        return target

    def locate(self, reference: str) -> Any:
        """Return the target of a reference, or None if it is not in the document."""
        if reference not in self._targets:
            target = self._resolve(reference) if self._resolve else None
            self._targets[reference] = self._search(reference) if target is None else target
        return self._targets[reference]

    def _search(self, reference: str) -> Any:
        address, _, fragment = reference.partition("#")
        if not address:
            return self._definitions.find_target(reference)
        resource = self._resources.get(address.rpartition("/")[2])
        if resource is None and address.startswith("file:") and fragment:
            # A file's address is only true on its author's machine, where it usually names the file itself.
            return self._definitions.find_target(f"#{fragment}")
        if resource is not None and not fragment:
            return resource
        return None if resource is None else Definitions(resource).find_target(f"#{fragment}")

    @cached_property
    def _definitions(self) -> Definitions:
        return Definitions(self.root)

    @cached_property
    def _resources(self) -> dict[str, Any]:
        """The schemas with an `$id`, by its last step."""
        identified = (schema for schema in iter_subschemas(self.root) if isinstance(schema.get("$id"), str))
        return {schema["$id"].rstrip("#").rpartition("/")[2]: schema for schema in identified}

    def follow(self, value: Any) -> Any:
        """Return what a value refers to, with the fields beside the reference, and mark both as read.

        A broken reference stays as it is.
        """
        self.mark_read(value)
        for _ in range(MAX_REFERENCES_IN_A_ROW):
            reference = value.get("$ref") if isinstance(value, dict) else None
            target = self.find_target(reference) if isinstance(reference, str) else None
            if target is None:
                break
            siblings = {name: field for name, field in value.items() if name != "$ref" and has_effect(name)}
            value = target | siblings if siblings and isinstance(target, dict) else target
        return value

    def follow_object(self, value: Any) -> dict[str, Any]:
        return as_dict(self.follow(value))


def as_dict(value: Any) -> dict[str, Any]:
    return value if isinstance(value, dict) else {}


def as_list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else []


def has_effect(keyword: str) -> bool:
    """Whether a keyword can matter to programs, unlike documentation and identifiers."""
    if keyword[:2] not in ("x-", "X-"):
        return keyword not in _WITHOUT_EFFECT
    return not _DOCUMENTING_EXTENSION.fullmatch(_WORD_BREAK.sub("-", keyword[:200]).lower())


def normalize_media_type(kind: str) -> str:
    """JSON is always UTF-8, and it is the usual encoding of other text."""
    return re.sub(r'\s|;\s*charset="?utf-8"?', "", kind.lower())


def to_json(value: Any) -> str:
    """Return a value as text by which it can be compared: `true` is not 1, but 1.0 is."""
    if isinstance(value, float) and value.is_integer():
        value = int(value)
    return json.dumps(value, sort_keys=True, ensure_ascii=False)


def is_same(old: Any, new: Any, documents: tuple[Document, Document]) -> bool:
    """Whether two values are equal, with references followed and documentation ignored."""
    # The flag says that an object's keys are names, such as those of properties, and not keywords.
    pending = [(old, new, False)]
    # The values are kept so that their IDs aren't used again.
    seen: dict[tuple[int, int], tuple[Any, Any]] = {}
    while pending:
        spend()
        before, after, has_names = pending.pop()
        if (id(before), id(after)) in seen:
            continue
        seen[id(before), id(after)] = before, after
        before, after = documents[0].follow(before), documents[1].follow(after)
        if isinstance(before, list) and isinstance(after, list) and len(before) == len(after):
            pending += [(*pair, False) for pair in zip(before, after, strict=True)]
        elif isinstance(before, dict) and isinstance(after, dict):
            for key in before | after:
                if key in _LITERALS and not has_names:
                    pending.append((to_json(before.get(key)), to_json(after.get(key)), False))
                elif has_names or has_effect(key):
                    pending.append((before.get(key), after.get(key), key in _NAMED_SCHEMAS and not has_names))
        elif to_json(before) != to_json(after):
            return False
    return True
