"""Follows `$ref` from one JSON or YAML file to others, so that importers see a single source."""

import re
from collections import deque
from collections.abc import Iterator
from typing import Any

from ..base import OTHER_FILE, Path
from ..report import to_json_pointer
from .files import refuse
from .folders import MainFile, get_stem, in_file
from .source import Source, read_source

PROSE = (".md", ".markdown", ".txt", ".html")
PLAIN_TEXT = (*PROSE, ".xml", ".xsd", ".proto", ".graphql", ".csv")
_NOT_LOCAL = re.compile(r"""\$ref(?!["']?\s*:\s*["']#)""")
CODE_SAMPLES = ("x-codeSamples", "x-code-samples")


def read_linked_source(text: str, main: MainFile | None) -> Source:
    """Parse `text` and the files that it refers to. Raises InvalidRecord for a broken file or a cycle."""
    source = read_source(text)
    if main is not None and _NOT_LOCAL.search(text):
        _Linker(source, main).link()
    return source


class _Linker:
    def __init__(self, source: Source, main: MainFile) -> None:
        self.source = source
        self.main = main
        self.waiting: deque[tuple[str, Path, Any]] = deque([(main.path, (), source.value)])
        self.crossings: list[tuple[Path, dict[str, Any]]] = []
        """The references that name a file, with their locations."""

    def link(self) -> None:
        while self.waiting:
            file, root, value = self.waiting.popleft()
            for path, holder in _iter_holders(value, root):
                self.rewrite(file, path, holder)
        self.refuse_cycles()
        if isinstance(self.source.value, dict):
            self.include(self.source.value, ())
            for section in ("info", "components"):
                if isinstance(self.source.value.get(section), dict):
                    self.include(self.source.value[section], (section,))

    def rewrite(self, file: str, path: Path, holder: dict[str, Any]) -> None:
        if isinstance(reference := holder.get("$ref"), str):
            holder["$ref"] = self.to_local_reference(reference, file, path)
            if not reference.startswith("#"):
                self.crossings.append((path, holder))
        if path[-1:] == ("discriminator",) and isinstance(mapping := holder.get("mapping"), dict):
            for name, target in mapping.items():
                if isinstance(target, str) and ("/" in target or target.endswith((".yaml", ".yml", ".json"))):
                    mapping[name] = self.to_local_reference(target, file, path)

    def to_local_reference(self, reference: str, file: str, path: Path) -> str:
        """Return the reference as `Source.resolve` reads it, or unchanged if its file is missing."""
        address, _, fragment = reference.partition("#")
        target = self.main.find(address, file) if address else file
        if target is None:
            if ":" not in address:
                is_documentation = address.lower().endswith(PROSE) or any(step in CODE_SAMPLES for step in path)
                missing = self.main.missing_documentation if is_documentation else self.main.missing
                missing.append((file, self.source.get_line((*path, "$ref")), address))
            return reference
        if target == self.main.path:
            return f"#{fragment}"
        # Schemas and messages are named after the last step of their location.
        root = (OTHER_FILE, target, get_stem(target))
        if target not in self.source.others:
            self.source.others[target] = other = self.parse_file(target, path)
            self.waiting.append((target, root, other.value))
        inside = fragment if fragment[:1] in ("", "/") else f"/{fragment}"
        return f"#{to_json_pointer(root).replace('%', '%25')}{inside.rstrip('/')}"

    def parse_file(self, file: str, path: Path) -> Source:
        text = self.main.read_text(file)
        is_sample = any(step in CODE_SAMPLES for step in path) and path[-1] == "source"
        if is_sample or file.lower().endswith(PLAIN_TEXT):
            return Source(text)
        with in_file(file):
            return read_source(text, is_one_of_many=True)

    def refuse_cycles(self) -> None:
        """Refuse references that only lead to each other. A schema may contain itself."""
        acyclic: set[Path] = set()
        for start, holder in self.crossings:
            trail: dict[Path, None] = {}
            node: tuple[Any, Path] | None = (holder, start)
            while node and node[1] not in acyclic and (reference := _get_reference(node[0])):
                if node[1] in trail:
                    files = [self.source.get_file(path) or self.main.path for path in (*trail, node[1])]
                    line = self.source.get_line((*start, "$ref")) or 1
                    message = f"line {line}: $ref leads in a circle: {' → '.join(files[-10:])}"
                    refuse(message, "Replace one of these references with the content.", files[0])
                trail[node[1]] = None
                node = self.source.resolve(reference)
            acyclic.update(trail)

    def include(self, holder: dict[str, Any], path: Path) -> None:
        """Insert whole sections, as in `paths: {$ref: paths.yaml}`, which bundlers accept."""
        for name, value in holder.items():
            target, target_path = self.source.follow_with_path(value, ())
            if target_path[:1] == (OTHER_FILE,):
                siblings = {field: sibling for field, sibling in value.items() if field != "$ref"}
                holder[name] = target | siblings if isinstance(target, dict) else target
                self.source.moved[*path, name] = target_path


def _get_reference(value: Any) -> str:
    reference = value.get("$ref") if isinstance(value, dict) else None
    return reference if isinstance(reference, str) else ""


def _iter_holders(value: Any, root: Path) -> Iterator[tuple[Path, dict[str, Any]]]:
    """Yield the mappings that may contain references, in the order of the file."""
    stack = [(root, value)] if isinstance(value, dict | list) else []
    while stack:
        path, node = stack.pop()
        if isinstance(node, dict) and ("$ref" in node or "mapping" in node):
            yield path, node
        children = node.items() if isinstance(node, dict) else enumerate(node)
        containers = [((*path, step), child) for step, child in children if child and isinstance(child, dict | list)]
        stack += reversed(containers)
