"""The API descriptions of releases, and answers that are cut to the fields of one (ADR 54)."""

import functools
import gzip
import json
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from django.conf import settings

FOLDER = Path(__file__).parent / "released" / "api"
ENDING = ".json.gz"
RECORD_SCHEMA = {"$ref": "#/components/schemas/DesignRecord"}
Schema = dict[str, Any]


@dataclass(frozen=True, slots=True)
class ReleasedApi:
    paths: dict[str, Any]
    components: dict[str, Schema]

    def find_answer_schema(self, method: str, path: str, status: int, media_type: str) -> Schema:
        """The schema is empty if the release doesn't describe this answer."""
        schema = self.paths
        for step in (path, method, "responses", str(status), "content", media_type, "schema"):
            schema = schema.get(step, {})
        return schema

    def cut(self, node: Any, schema: Schema) -> Any:
        """Return plain data without the fields that the schema doesn't have."""
        if isinstance(node, list):
            schema = self._resolve(schema, "array")
            return [self.cut(child, schema.get("items", {})) for child in node]
        if not isinstance(node, dict):
            return node
        schema = self._resolve(schema, "object")
        properties = schema.get("properties", {})
        further_schema = schema.get("additionalProperties")
        known_fields = {}
        for name, child in node.items():
            if name in properties:
                known_fields[name] = self.cut(child, properties[name])
            elif isinstance(further_schema, dict):
                known_fields[name] = self.cut(child, further_schema)
            elif further_schema or not properties:
                known_fields[name] = child
        return known_fields

    def _resolve(self, schema: Schema, json_type: str) -> Schema:
        if "$ref" in schema:
            return self._resolve(self.components[schema["$ref"].rpartition("/")[2]], json_type)
        for option in schema.get("anyOf", ()):
            resolved = self._resolve(option, json_type)
            if resolved.get("type") == json_type:
                return resolved
        return schema


@functools.cache
def read_running_release() -> str:
    return str(tomllib.loads((settings.PROJECT / "pyproject.toml").read_text("utf-8"))["project"]["version"])


@functools.cache
def list_releases() -> list[str]:
    """Return the releases that a token can be pinned to, the newest first."""
    releases = {file.name.removesuffix(ENDING) for file in FOLDER.glob(f"*{ENDING}")} | {read_running_release()}
    return sorted(releases, key=lambda release: tuple(map(int, release.split("."))), reverse=True)


@functools.cache
def load(release: str) -> ReleasedApi | None:
    """Return None if there is nothing to cut: without a pin, and for the running release or a later one."""
    if release not in list_releases() or release == read_running_release():
        return None
    description = json.loads(gzip.decompress((FOLDER / f"{release}{ENDING}").read_bytes()))
    return ReleasedApi(description["paths"], description["components"]["schemas"])


def cut_record(document: dict[str, Any], release: str) -> dict[str, Any]:
    api = load(release)
    return dict(api.cut(document, RECORD_SCHEMA)) if api else document
