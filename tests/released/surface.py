"""The names that other programs rely on. For a release, `python -m tests.released.surface` writes `names.json`."""

import importlib
import json
import os
import pkgutil
import re
import sys
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.released import sdk_surface

PROJECT = Path(__file__).parents[2]
RELEASED_NAMES = Path(__file__).with_name("names.json")
ENVIRONMENT = re.compile(r"""\b(?:env|env_[a-z]+|_load_key|environ\.get|getenv)\(\s*["']([A-Z][A-Z0-9_]+)["']""")
METRIC = re.compile(r"""["'](registry_[a-z0-9_]+)["']""")
DOCUMENTED_METRIC = re.compile(r"`(registry_[a-z0-9_]*[a-z])[`{]")
TEST_PREFIX = "REGISTRY_TEST_"
"""The prefix of variables that only tests use."""
MAX_DEPTH = 6
Surface = dict[str, list[str]]


def collect_surface() -> Surface:
    """Return the sorted names of each kind. Those of the REST API follow from its description instead."""
    names_by_kind = {
        "routes": list_routes(),
        "tasks": list_tasks(),
        "commands": list_commands(),
        "environment": find_in_sources(
            ENVIRONMENT, ("server", "api", "registry", "console", "sdk/python/src", "tests/support")
        ),
        "metrics": list_metrics(),
        "SDK": sdk_surface.list_python_names(),
        "SDK commands": sdk_surface.list_python_commands(),
        "Java SDK": sdk_surface.list_java_names(),
        "Node.js SDK": sdk_surface.list_node_names(),
        **collect_value_names(),
    }
    return {
        kind: sorted({name for name in names if not name.startswith(TEST_PREFIX)})
        for kind, names in names_by_kind.items()
    }


def list_routes() -> Iterator[str]:
    """Yield the URL patterns for programs, of which the API's description lacks some."""
    from django.urls import get_resolver
    from django.urls.resolvers import URLPattern

    def walk(patterns: Iterable[Any], prefix: str) -> Iterator[str]:
        for entry in patterns:
            address = f"{prefix}{entry.pattern}"
            if isinstance(entry, URLPattern):
                yield address
            else:
                yield from walk(entry.url_patterns, address)

    return walk(get_resolver("api.urls").url_patterns, "/")


def list_api_names(openapi: dict[str, Any]) -> Iterator[str]:
    """Yield each operation with its parameters, and the fields of its requests and responses."""
    fields = Fields(openapi["components"]["schemas"])
    for path, operations in openapi["paths"].items():
        for method, operation in operations.items():
            if isinstance(operation, dict) and "responses" in operation:
                yield from _list_operation_names(f"{method.upper()} {path}", operation, fields)


def _list_operation_names(label: str, operation: dict[str, Any], fields: Fields) -> Iterator[str]:
    yield label
    yield from (f"{label} {parameter['in']} {parameter['name']}" for parameter in operation.get("parameters", []))
    bodies = {"sent": operation.get("requestBody", {})}
    bodies |= {status: response for status, response in operation["responses"].items() if status.startswith("2")}
    for role, body in bodies.items():
        for content in body.get("content", {}).values():
            yield from fields.list_paths(content.get("schema"), f"{label} {role} ")


@dataclass(frozen=True, slots=True)
class Fields:
    """Finds the fields of schemas, each with its path."""

    schemas: dict[str, Any]

    def list_paths(self, schema: Any, prefix: str, depth: int = 0, seen: tuple[str, ...] = ()) -> Iterator[str]:
        if not isinstance(schema, dict) or depth > MAX_DEPTH:
            return
        name = schema.get("$ref", "").rpartition("/")[2]
        if name and name not in seen:
            yield from self.list_paths(self.schemas[name], prefix, depth, (*seen, name))
        for field, inner in schema.get("properties", {}).items():
            yield f"{prefix}.{field}"
            yield from self.list_paths(inner, f"{prefix}.{field}", depth + 1, seen)
        for inner in (variant for keyword in ("anyOf", "oneOf", "allOf") for variant in schema.get(keyword, [])):
            yield from self.list_paths(inner, prefix, depth, seen)
        for inner in (schema.get("items"), schema.get("additionalProperties")):
            yield from self.list_paths(inner, f"{prefix}[]", depth + 1, seen)


def list_commands() -> Iterator[str]:
    """Yield the registry's management commands with their options, and the commands of manage.py itself."""
    from django.core.management import get_commands, load_command_class

    for name, app in get_commands().items():
        if str(app) in ("registry", "console", "api", "server"):
            parser = load_command_class(app, name).create_parser("manage.py", name)
            for action in parser._actions:
                yield from (f"{name} {flag}" for flag in action.option_strings or (action.dest,))
    source = (PROJECT / "manage.py").read_text()
    yield from json.loads(f"[{re.search(r'OWN = {(.*?)}', source)[1]}]")  # type: ignore[index]


def list_metrics() -> Iterator[str]:
    """Yield the names in the source and in the reference, which also has those that the code puts together."""
    yield from find_in_sources(METRIC, ("api/monitoring", "server/front", "registry/delivery"))
    yield from find_in_sources(DOCUMENTED_METRIC, ("docs/reference/metrics.md",))


def find_in_sources(pattern: re.Pattern[str], places: Iterable[str]) -> Iterator[str]:
    """Yield all matches of a pattern in these source files and folders."""
    for place in places:
        start = PROJECT / place
        for path in [start] if start.is_file() else start.rglob("*.py"):
            yield from pattern.findall(path.read_text())


def collect_value_names() -> dict[str, Iterable[str]]:
    """Return the names that programs use as values: problem types, events, formats and dialects."""
    from api.problems import KINDS as problems
    from registry.exporting import EXPORTERS
    from registry.releases.dialects import DIALECTS

    events = importlib.import_module("registry.audit.webhook_queue").KINDS
    return {
        "problem types": problems,
        "webhook events": events,
        "export formats": [exporter.name for exporter in EXPORTERS],
        "dialects": [dialect.name for dialect in DIALECTS],
    }


def list_tasks() -> list[str]:
    from celery import current_app

    for module in pkgutil.walk_packages([str(PROJECT / "registry")], "registry."):
        if module.name.endswith(".tasks"):
            importlib.import_module(module.name)
    return [name for name in current_app.tasks if name.startswith("registry.")]


if __name__ == "__main__":
    os.environ.setdefault("DJANGO_SETTINGS_MODULE", "server.settings")
    sys.path.append(str(PROJECT / "sdk" / "python" / "src"))
    import django

    django.setup()
    RELEASED_NAMES.write_text(json.dumps(collect_surface(), indent=1, ensure_ascii=False) + "\n")
