"""Writes YAML, and escapes the texts of users.

PyYAML takes 3 ms for the rules of one integration, which is half a minute for 10,000. The files only consist of
mappings, lists and scalars, so the `json` library writes the scalars here: JSON strings are also YAML strings.
"""

import json
from typing import Any

_encode = json.JSONEncoder(ensure_ascii=False).encode


def dump_yaml(value: dict[str, Any] | list[Any], indent: str = "") -> str:
    """Return a mapping or list that isn't empty. Keys must be plain words."""
    lines: list[str] = []
    _write(value, indent, indent, lines)
    return "".join(lines)


def _write(value: Any, first: str, indent: str, lines: list[str]) -> None:
    """Add the lines. The first one begins with `first`, because it may follow the dash of a list."""
    deeper = f"{indent}  "
    if isinstance(value, list):
        for element in value:
            if isinstance(element, dict | list) and element:
                _write(element, f"{first}- ", deeper, lines)
            else:
                lines.append(f"{first}- {format_literal(element)}\n")
            first = indent
        return
    for key, child in value.items():
        if child.__class__ is str and child.isprintable() and '"' not in child and "\\" not in child:
            lines.append(f'{first}{key}: "{child}"\n')  # nearly all values, without a call for each
        elif not child or not isinstance(child, dict | list):
            lines.append(f"{first}{key}: {format_literal(child)}\n")
        else:
            lines.append(f"{first}{key}:\n")
            _write(child, deeper, deeper, lines)
        first = indent


def format_literal(value: Any) -> str:
    """Return a scalar, or an empty list or mapping, in one line. Characters that can't be printed are escaped."""
    if isinstance(value, str) and value.isprintable():
        if '"' in value:
            return "'" + value.replace("'", "''") + "'"
        if "\\" not in value:
            return f'"{value}"'
    text = _encode(value)
    return text if text.isprintable() else "".join(map(_escape_unprintable, text))


def _escape_unprintable(character: str) -> str:
    if character.isprintable():
        return character
    return f"\\u{ord(character):04x}" if ord(character) < 0x10000 else f"\\U{ord(character):08x}"


def format_comment(text: str, indent: str = "") -> str:
    return f"{indent}# {''.join(char if char.isprintable() else ' ' for char in text)}\n"


def escape_template(text: str) -> str:
    """Escape a text for Go templates, which Prometheus and Alertmanager run: `{{` must not begin an action."""
    return text.replace("{", '{{"{"}}')
