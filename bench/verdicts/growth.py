"""Measures how the cost of a comparison grows with the size of the descriptions."""

import gc
import json
import time
from collections.abc import Callable
from typing import Any

from registry import importers
from registry.design import compatibility

SIZES = (100, 1_000)
MAX_RATIO = 15
RUNS = 3
INFO = {"title": "Generated", "version": "1"}
TEXT, INTEGER = {"type": "string"}, {"type": "integer"}
Schema = dict[str, Any]
Writer = Callable[[list[bool]], str]
"""Writes a description with one part for each flag, which says whether the part's ID is text or a number."""


def _refer(name: object) -> Schema:
    return {"$ref": f"#/components/schemas/S{name}"}


def _build_object(is_text: bool, others: Schema) -> Schema:
    return {"type": "object", "properties": {"id": TEXT if is_text else INTEGER, **others}}


def _write_openapi(schemas: list[Schema], **further_schemas: Schema) -> str:
    paths = {}
    for index in range(len(schemas)):
        body = {"description": "A body", "content": {"application/json": {"schema": _refer(index)}}}
        paths[f"/r{index}"] = {"post": {"requestBody": body, "responses": {"200": body}}}
    named = {f"S{index}": schema for index, schema in enumerate(schemas)} | further_schemas
    return json.dumps({"openapi": "3.0.3", "info": INFO, "paths": paths, "components": {"schemas": named}})


def write_operations(parts: list[bool]) -> str:
    return _write_openapi([_build_object(is_text, {f"f{field}": TEXT for field in range(14)}) for is_text in parts])


def write_web(parts: list[bool]) -> str:
    def build_links(index: int) -> Schema:
        return {f"link{link}": _refer((index * 7 + link * 13 + 1) % len(parts)) for link in range(3)}

    return _write_openapi([_build_object(is_text, build_links(index)) for index, is_text in enumerate(parts)])


def write_alternatives(parts: list[bool]) -> str:
    alternatives = [
        _build_object(is_text, {"kind": {"enum": [f"k{index}"]}, f"f{index}": TEXT}) | {"required": ["kind"]}
        for index, is_text in enumerate(parts)
    ]
    return _write_openapi([{"oneOf": alternatives}])


def write_subtypes(parts: list[bool]) -> str:
    base = _build_object(parts[0], {"kind": TEXT}) | {"discriminator": {"propertyName": "kind"}}
    subtypes = [{"allOf": [_refer("Base"), {"properties": {f"f{index}": TEXT}}]} for index in range(len(parts))]
    return _write_openapi(subtypes, SBase=base)


def write_channels(parts: list[bool]) -> str:
    channels = {}
    for index, is_text in enumerate(parts):
        payload = _build_object(is_text, {f"f{field}": TEXT if is_text else INTEGER for field in range(9)})
        channels[f"c{index}"] = {"subscribe": {"message": {"name": f"M{index}", "payload": payload}}}
    return json.dumps({"asyncapi": "2.6.0", "info": INFO, "channels": channels})


def write_proto(parts: list[bool]) -> str:
    size = len(parts)
    messages = [
        f"message M{index} {{ {'string' if is_text else 'int32'} id = 1;"
        f" M{(index * 7 + 1) % size} far = 2; M{(index + 1) % size} next = 3; }}"
        for index, is_text in enumerate(parts)
    ]
    methods = [f"rpc Get{index}(M{index}) returns (M{index});" for index in range(size // 10)]
    return "\n".join(['syntax = "proto3";', "package generated;", *messages, "service S {", *methods, "}"])


def write_graphql(parts: list[bool]) -> str:
    size = len(parts)
    types = [
        f"type T{index} {{ id: {'String' if is_text else 'Int'}"
        f" far: T{(index * 7 + 1) % size} next: T{(index + 1) % size} }}"
        for index, is_text in enumerate(parts)
    ]
    return "\n".join([*types, "type Query {", *(f"q{index}: T{index}" for index in range(size // 5)), "}"])


SHAPES: tuple[tuple[str, str, Writer, bool], ...] = (
    ("OpenAPI operations", "api.json", write_operations, True),
    ("schemas that refer to each other", "api.json", write_web, True),
    ("oneOf, all changed", "api.json", write_alternatives, True),
    ("oneOf, one changed", "api.json", write_alternatives, False),
    ("subtypes", "api.json", write_subtypes, True),
    ("AsyncAPI channels", "api.json", write_channels, True),
    ("Protobuf messages", "api.proto", write_proto, True),
    ("GraphQL, all changed", "api.graphql", write_graphql, True),
    ("GraphQL, one changed", "api.graphql", write_graphql, False),
)


def _measure(filename: str, texts: list[str]) -> tuple[float, bool]:
    """Return the best processor time, and whether everything was compared."""
    builders = [importers.read(text, filename).build_api for text in texts]
    times = []
    for _ in range(RUNS):
        interfaces = [build_api().interface for build_api in builders if build_api]
        gc.collect()
        start = time.process_time()
        effects = compatibility.compare(*interfaces)
        times.append(time.process_time() - start)
    return min(times), all(effect.verdict != "not_compared" for effect in effects)


def measure_growth() -> bool:
    print(f"| shape | {SIZES[0]} | {SIZES[1]:,} | ratio | all compared |\n|{'---|' * 5}")
    ratios = []
    for title, filename, write, changes_all in SHAPES:
        (small, _), (large, is_complete) = (
            _measure(filename, [write([False] * size), write([True] + [changes_all] * (size - 1))]) for size in SIZES
        )
        ratios.append(large / small)
        print(f"| {title} | {small:.3f} s | {large:.2f} s | {ratios[-1]:.1f} | {'yes' if is_complete else 'no'} |")
    return max(ratios) <= MAX_RATIO
