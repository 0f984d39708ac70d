"""Invisible characters are found and named, except those that emoji and scripts need."""

import json

import pytest
import yaml

from registry.design.record import documents
from registry.design.record.characters import describe_hidden, escape_hidden, reveal_hidden
from registry.design.rules import check
from registry.exporting import EVIDENCE, FOR_TOOLS, Exporter
from registry.exporting.markdown import Cover

REVERSED_TEXT = "up to \u202e0005\u202c euro"


@pytest.mark.parametrize(
    ("text", "number"),
    [
        (REVERSED_TEXT, "U+202E"),
        ("a\u2066b", "U+2066"),
        ("a\u200f", "U+200F"),
        ("a\u061cb", "U+061C"),
        ("pay\u200bments", "U+200B"),
        ("pay\u2060ments", "U+2060"),
        ("pay\ufeffments", "U+FEFF"),
        ("pay\u00adments", "U+00AD"),
        ("pay\u200dments", "U+200D"),
        ("pay\ufe0fments", "U+FE0F"),
        ("pay\u3164", "U+3164"),
        ("pay\U000e0041", "U+E0041"),
    ],
)
def test_a_character_that_hides_or_reorders_is_named_and_shown(text: str, number: str) -> None:
    assert number in describe_hidden(text)
    assert f"⟨{number}⟩" in reveal_hidden(text)
    assert json.loads(escape_hidden(json.dumps(text, ensure_ascii=False))) == text
    assert escape_hidden(text).isascii()


@pytest.mark.parametrize(
    "text",
    [
        "plain",
        "Größe → “gut” …",
        "👩\u200d🚀 ❤\ufe0f 1\ufe0f\u20e3",
        "نامه\u200cای",
        "क्\u200dष",
        "שלום, Köln",
        "東京\u3000都",
        "a\u00a0b",
    ],
)
def test_text_of_any_script_and_emoji_are_left_alone(text: str) -> None:
    assert describe_hidden(text) == ""
    assert reveal_hidden(text) == escape_hidden(text) == text


def test_position_is_reported_by_line_and_character() -> None:
    assert describe_hidden("one\ntw\u200bo").endswith("line 2, character 3")
    assert describe_hidden("tw\u200bo").endswith("at character 3")


RECORD = documents.parse(
    {
        "overview": {"purpose": REVERSED_TEXT},
        "contracts": [{"name": "a", "authentication": {"scopes": ["read", "wri\u200bte"]}}],
        "events": [{"name": "or\u200bder", "consumed_by": ["stock"]}],
    }
)


def test_record_with_invisible_characters_has_errors() -> None:
    findings = [finding for finding in check(RECORD) if finding.code == "invisible-characters"]
    assert [finding.path for finding in findings] == [
        "overview.purpose",
        "contracts[a].authentication.scopes",
        "events[or\u200bder].name",
    ]
    assert {finding.severity for finding in findings} == {"error"}
    assert "U+202E" in findings[0].message


@pytest.mark.parametrize("exporter", [*EVIDENCE, *FOR_TOOLS], ids=lambda exporter: exporter.name)
def test_every_export_reveals_invisible_characters(exporter: Exporter) -> None:
    text = exporter.write(RECORD, Cover("A", "0.1", "", "", ""))
    assert isinstance(text, str)
    assert reveal_hidden(text) == text
    if exporter.name in ("json", "yaml"):
        assert yaml.safe_load(text) == documents.dump(RECORD)
    elif exporter.name in ("markdown", "html"):
        assert "⟨U+202E⟩0005" in text
