"""Finds the schemas of a file by the names that `$id` and `$anchor` give them."""

from collections import defaultdict
from functools import cached_property
from typing import Any

from ..base import Path
from ..coercion import as_text
from ..report import to_json_pointer


class SchemaNames:
    def __init__(self, file: Any) -> None:
        self._file = file

    def to_pointer(self, reference: str) -> str:
        """Return a reference such as `#Place` as a JSON pointer. It stays as it is unless one schema has that name."""
        if reference == "#" or reference.startswith("#/"):
            return reference
        address, _, fragment = reference.partition("#")
        if address and address not in self._paths:
            return reference
        if fragment[:1] not in ("", "/"):
            address, fragment = f"#{fragment}", ""
        paths = self._paths.get(address, [])
        if len(paths) != 1:
            return reference
        return f"#{to_json_pointer(paths[0]).replace('%', '%25')}{fragment}"

    @cached_property
    def _paths(self) -> dict[str, list[Path]]:
        paths = defaultdict(list)
        waiting: list[tuple[Path, Any]] = [((), self._file)]
        while waiting:
            path, node = waiting.pop()
            if isinstance(node, list):
                waiting += [((*path, index), child) for index, child in enumerate(node)]
            elif isinstance(node, dict):
                waiting += [((*path, key), child) for key, child in node.items()]
                if identifier := as_text(node.get("$id") or node.get("id")):
                    paths[identifier.removesuffix("#")].append(path)
                if anchor := as_text(node.get("$anchor")):
                    paths[f"#{anchor}"].append(path)
        return paths
