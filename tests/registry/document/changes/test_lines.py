"""Source text is compared by line, and JSON by its content."""

import json

import pytest

from registry.design.diff import compare
from registry.design.record import documents
from registry.document.changes.alignment import Budget
from registry.document.changes.html import LineBudget
from registry.document.changes.lines import build_hunks, format_json_pair, render

pytestmark = pytest.mark.quick


def build_schema(**properties: str) -> str:
    return json.dumps({"type": "object", "properties": {name: {"type": kind} for name, kind in properties.items()}})


def render_lines(before: str, after: str, *, language: str = "json") -> str:
    return render(build_hunks(before, after, language, Budget()), budget=Budget(), room=LineBudget())


def test_json_keys_are_ordered_alike_on_both_sides() -> None:
    old, new = format_json_pair('{"b": {"y": 1, "x": 2}, "a": 1, "gone": 0}', '{"a": 1, "b": {"x": 2, "y": 1}}')
    assert list(json.loads(old)) == ["a", "b", "gone"]
    assert list(json.loads(old)["b"]) == ["x", "y"]
    assert new.splitlines()[1] == '  "a": 1,'


def test_invalid_json_is_compared_verbatim() -> None:
    assert format_json_pair("{", '{"a":1}') == ("{", '{"a":1}')


def test_unchanged_lines_are_folded_except_around_changes() -> None:
    old = "\n".join(str(n) for n in range(40))
    hunks = build_hunks(old, old.replace("20", "twenty"), "proto", Budget())
    assert [(hunk.is_folded, len(hunk.lines)) for hunk in hunks] == [(True, 17), (False, 7), (True, 16)]
    assert [(line.old, line.new) for line in hunks[1].lines if not line.is_same] == [("20", "twenty")]


def test_changed_line_highlights_the_changed_words() -> None:
    html = render_lines(build_schema(id="string", count="string"), build_schema(id="string", count="integer"))
    assert "<del>      &quot;type&quot;: &quot;<b>string</b>&quot;</del>" in html
    assert "<ins>      &quot;type&quot;: &quot;<b>integer</b>&quot;</ins>" in html
    assert html.count("<ins>") == 1


def test_lines_keep_their_order() -> None:
    html = render_lines("a\nb\nc", "a\nc\nd", language="proto")
    assert html.index("<del>b</del>") < html.index("<ins>d</ins>")
    assert html.count("<code>c</code>") == 1


def test_markup_in_source_text_is_escaped() -> None:
    hostile = '<script>alert("x")</script>\n'
    for before, after in ((hostile, hostile * 2), ("", hostile), (hostile, "")):
        assert "<script" not in render_lines(before, after, language="proto")


def test_long_text_is_truncated_with_a_line_count() -> None:
    html = render_lines("", "\n".join(str(n) for n in range(5_000)), language="proto")
    assert "2,000 more lines are not shown." in html


@pytest.mark.parametrize("numbers", [("49.90", "49.9"), ("0.123456789012345678", "0.123456789012345679")])
def test_other_digits_are_a_change_and_are_shown_as_typed(numbers: tuple[str, str]) -> None:
    old, new = (documents.parse({"events": [{"name": "a", "example": f"[{number}]"}]}) for number in numbers)
    [change] = compare(old, new)
    assert change.kind == "changed"
    assert format_json_pair(change.before, change.after) == tuple(f"[\n  {number}\n]" for number in numbers)
