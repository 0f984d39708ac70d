"""YAML as users write it: anchors and merge keys within limits, and error messages that name the cause."""

import json
import re
from collections.abc import Callable
from typing import Any

import pytest

from registry.design.record.findings import InvalidRecord
from registry.design.untrusted import parse_long_yaml, parse_untrusted


def get_error_message(text: str) -> str:
    with pytest.raises(InvalidRecord) as caught:
        parse_untrusted(text, "yaml")
    [problem] = caught.value.problems
    assert problem.fix
    return problem.message


def test_an_alias_is_the_value_of_its_anchor() -> None:
    text = "a: &all {x: &one 1, y: [*one, &text b]}\nc: *all\n*text : 2\n"
    parsed = parse_untrusted(text, "yaml")
    assert parsed == {"a": {"x": 1, "y": [1, "b"]}, "c": {"x": 1, "y": [1, "b"]}, "b": 2}
    parsed["c"]["y"].clear()
    assert parsed["a"]["y"] == [1, "b"]


@pytest.mark.parametrize("read", [parse_long_yaml, lambda text: parse_untrusted(text, "yaml")])
def test_merge_key_adds_only_missing_keys(read: Callable[[str], Any]) -> None:
    text = """
usual: &usual {'401': Who, '503': Later}
more: &more {'503': Never, '429': Slowly}
one: {<<: *usual, '503': Soon}
two: {'200': Fine, <<: [*usual, *more]}
quoted: {'<<': 1}
"""
    parsed = read(text)
    assert parsed["one"] == {"401": "Who", "503": "Soon"}
    assert parsed["two"] == {"200": "Fine", "401": "Who", "503": "Later", "429": "Slowly"}
    assert parsed["quoted"] == {"<<": 1}


LAUGHS = "a0: &a0 [x, x, x, x, x, x, x, x, x]\n" + "".join(
    f"a{n}: &a{n} [{', '.join([f'*a{n - 1}'] * 9)}]\n" for n in range(1, 12)
)
LONG = f"a: &a {'x' * 100_000}\n" + "".join(f"b{n}: *a\n" for n in range(1_000))
DEEP = "a0: &a0 [1]\n" + "".join(f"a{n}: &a{n} [*a{n - 1}]\n" for n in range(1, 80))


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (LAUGHS, "15,000 values"),
        (LONG, "characters"),
        (DEEP, "deep"),
        ("a: &a [*a]", "own value"),
        ("a: *b", "an anchor"),
        ("a: {<<: 1}", "<<"),
        ("a: &a [1]\n*a : 1", "a name"),
        ("a: &a b\n*a : 1\nb: 2", "twice"),
    ],
)
def test_expanding_or_invalid_aliases_are_refused(text: str, expected: str) -> None:
    assert expected in get_error_message(text)
    with pytest.raises(InvalidRecord):
        parse_long_yaml(text)


@pytest.mark.parametrize(
    ("text", "place", "cause"),
    [
        ("a:\n\tb: 1", (2, 2), "tab"),
        ("a:\n  b: 1\n  \tc: 1", (3, 4), "tab"),
        ("```yaml\na: 1\n```", (1, 1), "```"),
        ("a:\xa01\nb: 2", (1, 1), "no-break space"),
        ("// made by hand\na: 1", (1, 1), "#"),
        ("a: @b", (1, 4), "@"),
        ("a: b: c", (1, 5), "colon"),
        ("a: 'b\nc: 1", (2, 5), "quote"),
        ("a: [1", (2, 1), "]"),
        ('a: "\\ud800"', (1, 7), "escape"),
        ('a: "\\UFFFFFFFF"', (1, 7), "escape"),
        ("a: é\nb: ö\x07", (2, 5), "U+0007"),
        ("%YAML 1." + "9" * 5_000 + "\n---\na", (1, 18), "version"),
    ],
)
def test_error_names_its_cause_and_position(text: str, place: tuple[int, int], cause: str) -> None:
    message = get_error_message(text)
    match = re.match(r"line (\d+), column (\d+): ", message)
    assert match
    assert (int(match[1]), int(match[2])) == place
    assert cause in message


INVALID_TEXTS = {
    "many items": "[" + "1," * 240_000 + "]",
    "many names": "".join(f"k{n}: 1\n" for n in range(40_000)),
    "deep": "[" * 490_000,
    "a fault at the end": "- 1\n" * 14_000 + "}",
    "a name twice at the end": "".join(f"k{n}: 1\n" for n in range(7_400)) + "k1: 1",
    "aliases": "a: &a [" + "1," * 900 + "]\n" + "".join(f"b{n}: *a\n" for n in range(30_000)),
    "open question marks": "? " * 240_000,
    "open braces": "{a: " * 120_000,
}


@pytest.mark.parametrize("name", INVALID_TEXTS)
@pytest.mark.large_input
def test_large_invalid_text_is_refused(name: str) -> None:
    assert get_error_message(INVALID_TEXTS[name])


def test_parsed_aliases_can_be_serialized_as_json() -> None:
    text = "a: &a {b: [1, 2]}\nc: {<<: *a, d: *a}\n"
    assert json.loads(json.dumps(parse_untrusted(text, "yaml"))) == {
        "a": {"b": [1, 2]},
        "c": {"b": [1, 2], "d": {"b": [1, 2]}},
    }


def test_zeros_before_a_number_are_kept() -> None:
    text = "[0, 010, 01, 0.5, -0, -7, 10, 1.50, 007.5]"
    assert parse_untrusted(text, "yaml") == [0, "010", "01", 0.5, 0, -7, 10, 1.5, "007.5"]
