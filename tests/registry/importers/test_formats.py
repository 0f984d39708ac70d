"""The format is detected by the top-level names in a file, in any order and with any wrapping."""

import json
from typing import Any

import pytest

from registry.design.record.findings import InvalidRecord
from registry.importers import read

API: dict[str, Any] = {
    "openapi": "3.1.0",
    "info": {"title": "Sorted"},
    "components": {"schemas": {f"s{n}": {"description": "asyncapi: 3 " * 20} for n in range(200)}},
    "paths": {"/a": {"get": {}}},
}


def get_error_message(text: str, name: str = "") -> str:
    with pytest.raises(InvalidRecord) as caught:
        read(text, name)
    [problem] = caught.value.problems
    assert problem.fix
    return problem.message


@pytest.mark.parametrize("indent", [None, 1])
def test_json_format_is_detected_in_any_key_order(indent: int | None) -> None:
    assert read(json.dumps(API, sort_keys=True, indent=indent)).format == "openapi"


def test_yaml_format_is_detected_by_top_level_keys() -> None:
    long = "".join(f"    s{n}: {{description: {'long ' * 30}}}\n" for n in range(200))
    assert read(f"components:\n  schemas:\n{long}openapi: 3.1.0\npaths: {{}}\n").format == "openapi"
    assert read("overview:\n  purpose: |\n    openapi: no\n").format == "record"
    assert read("  # indented as a whole\n  'asyncapi': 3.0.0\n  channels: {}\n").format == "asyncapi"


def test_code_copied_with_its_fences_is_read_and_keeps_its_lines() -> None:
    imported = read("```yaml\nopenapi: 3.1.0\npaths: {/a: {get: {}}}\n```\n")
    assert imported.format == "openapi"
    assert {note.line for note in imported.understood if note.path_in_source == "/openapi"} == {2}
    assert get_error_message("Here it is:\n\n```yaml\nopenapi: 3.1.0\n```\nGood luck!").startswith("line 3,")


def test_yaml_in_braces_is_read() -> None:
    assert read("{openapi: 3.1.0, paths: {/a: {get: {}}}}").document["contracts"][0]["operations"]
    assert "double quotes" in get_error_message("{openapi: 3.1.0, paths: {/a: {get: {}}")


def test_json_with_comments_and_trailing_commas_is_read() -> None:
    text = """// made by hand
{
  /* version */ "openapi": "3.1.0", // "asyncapi"
  "paths": {"/a//b": {"get": {},},}, // end
}"""
    imported = read(text)
    assert imported.document["contracts"][0]["operations"][0]["path"] == "/a//b"
    assert {note.line for note in imported.understood if note.path_in_source == "/paths/~1a~1~1b/get"} == {4}


def test_invisible_characters_are_taken_out_and_listed() -> None:
    imported = read(
        "openapi: 3.1.0\ninfo: {title: Pay\u200bments, description: 'up to \u202e0005\u202c euro'}\npaths: {}\n"
    )
    assert imported.title == "Payments"
    assert imported.document["overview"]["purpose"] == "up to 0005 euro"
    [note] = [entry for entry in imported.left_out if "U+200B" in entry.text]
    assert (note.line, note.kind) == (2, "left")


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("<!DOCTYPE html><html><body>openapi: 3.1.0", "web page"),
        ('<?xml version="1.0"?><definitions/>', "XML"),
        ('{"requests": [], "order": []}', "Postman"),
        ('{"data": {"__schema": {}}}', "introspection"),
        ("apiVersion: v1\nkind: Service\n", "Kubernetes"),
    ],
)
def test_refusal_names_the_unsupported_format(text: str, expected: str) -> None:
    assert expected in get_error_message(text)
