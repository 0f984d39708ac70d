"""Puts unexpected values into a file."""

import json
from typing import Any


def build_reference_bomb(count: int, width: int) -> str:
    """Return schemas that each refer to the next one several times. Expanded, they would have 10¹² parts."""
    schemas = {
        f"s{n}": {"properties": {f"p{k}": {"$ref": f"#/components/schemas/s{n + 1}"} for k in range(width)}}
        for n in range(count)
    }
    body = {"content": {"application/json": {"schema": {"$ref": "#/components/schemas/s0"}}}}
    paths = {f"/{n}": {"post": {"requestBody": body, "responses": {"200": body}}} for n in range(20)}
    return json.dumps({"openapi": "3.1.0", "paths": paths, "components": {"schemas": schemas}})


LOOP = '{"openapi": "3.1.0", "paths": {"/a": {"get": {"requestBody": {"$ref": "#/x"}}}}, "x": {"$ref": "#/x"}}'
HOSTILE = {
    "depth": '{"openapi": "3.1.0", "paths": ' + "[" * 5_000,
    "yaml depth": "openapi: 3.1.0\npaths: " + "[" * 5_000,
    "alias bomb": "openapi: 3.1.0\na: &a [x, x]\nb: &b [*a, *a]\nc: [*b, *b]",
    "a huge number": '{"openapi": "3.1.0", "paths": {}, "x": 1' + "0" * 400 + "}",
    "a reference to itself": LOOP,
    "references that multiply": build_reference_bomb(12, 10),
    "a long chain of references": build_reference_bomb(400, 2),
    "comments in JSON": "{" + "/*" * 900_000,
    "comments before JSON": "/**/" * 450_000 + "{",
    "commas": "[" + ", //\n" * 300_000,
    "commas and spaces": "[" + "," * 900_000 + " " * 900_000,
    "escaped quotes": '{"' + '\\"' * 900_000,
    "empty lines": "\n" * 1_900_000 + "a",
    "comments in YAML": " #\n" * 600_000 + "a",
    "colons": "a" + " " * 900_000 + ":b" * 400_000,
    "names": "a: 1\n" * 380_000,
    "long fences": "`" * 1_900_000,
    "NUL": "openapi: 3.1.0\npaths: {}\n\x00",
    "half a character": "openapi: 3.1.0\n\ud800",
    "26 MB": "openapi: 3.1.0\n" + "a" * 26_000_000,
    "many paths": json.dumps({"openapi": "3.1.0", "paths": {f"/{n}": {"get": {}} for n in range(20_000)}}),
    "many channels": json.dumps({"asyncapi": "3.0.0", "channels": {f"c{n}": {} for n in range(20_000)}}),
    "open comments": 'syntax = "proto3";' + "/*" * 90_000,
    "open strings": 'syntax = "proto3";' + '"' * 150_000,
    "open messages": "message A {" * 15_000,
    "brackets": 'syntax = "proto3"; option a = ' + "{" * 150_000,
    "many fields": 'syntax = "proto2"; message A {' + "".join(f"int32 a{n} = {n};\n" for n in range(1, 8_000)) + "}",
    "graphql depth": "type Query { a(b: Int = " + "[" * 100_000 + ") : Int }",
    "graphql quotes": "type Query {" + '"""' * 60_001,
    "graphql fields": "type Query {" + "a: Int\n" * 25_000 + "}",
    "rules": "# Integration Design\n" + "| a |\n|" + "-|" * 400_000,
    "table cells": "# Integration Design\n## 4.2 Topics / Queues\n| a |\n| - |\n|" + "\\|" * 400_000,
    "stars": "# Integration Design\n" + "**" * 500_000,
    "bold": "# Integration Design\n" + "**a:** " * 200_000,
    "fences": "# Integration Design\n" + "```\n" * 50_000,
    "open fences": "# Integration Design\n" + "".join(f"{'`' * (3 + n % 50)}\nx\n" for n in range(25_000)),
    "pipes": "# Integration Design\nA: " + " | B: x" * 200_000,
    "alert": "# Integration Design\n## 7.1 Key Metrics\n| Alert Condition |\n|-|\n| > 5" + " for 1" * 100_000 + " |",
    "rotation": "# Integration Design\n## 3.1 Integration: a\n#### Authentication\n|a|b|\n|-|-|\n|Key rotation|Every "
    + "(P1" * 200_000
    + "|",
}


def list_paths(value: Any, path: tuple[Any, ...] = ()) -> list[tuple[Any, ...]]:
    inside = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    return [path, *(place for step, child in inside for place in list_paths(child, (*path, step)))]


def replace_at(value: Any, path: tuple[Any, ...], new: Any) -> Any:
    if not path:
        return new
    copy = dict(value) if isinstance(value, dict) else list(value)
    copy[path[0]] = replace_at(value[path[0]], path[1:], new)
    return copy
