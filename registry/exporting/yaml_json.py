"""Exports a record as YAML or JSON, for storing it in a repository and importing it again."""

import json
import re
from typing import Any

import yaml

from registry.design.record import DesignRecord
from registry.design.record.characters import escape_hidden, is_plain
from registry.design.record.documents import dump

_LIKE_A_NUMBER = re.compile(r"[-+.]?\d")
_ODD_BREAK = re.compile("[\r\x85\u2028\u2029\ufeff]")


def write_json(record: DesignRecord) -> str:
    """Return the record as JSON, indented by two spaces and ending with a newline."""
    return as_json(dump(record))


def write_yaml(record: DesignRecord) -> str:
    """Return the record as YAML, with longer texts as blocks."""
    return as_yaml(dump(record))


def as_json(value: Any) -> str:
    return escape_hidden(json.dumps(value, indent=2, ensure_ascii=False)) + "\n"


def as_yaml(value: Any) -> str:
    return escape_hidden(yaml.dump(value, Dumper=_Dumper, sort_keys=False, allow_unicode=True, width=120))


def drop_empty(**fields: Any) -> dict[str, Any]:
    """Return the fields that have a value."""
    return {name: value for name, value in fields.items() if value not in (None, "", [], {})}


class _Dumper(yaml.SafeDumper):
    """Writes no anchors, and quotes values that YAML 1.1 and 1.2 interpret differently."""

    def ignore_aliases(self, data: Any) -> bool:
        return True


def _represent_text(dumper: _Dumper, text: str) -> yaml.ScalarNode:
    return dumper.represent_scalar("tag:yaml.org,2002:str", text, style=_choose_style(text))


def _choose_style(text: str) -> str | None:
    # Unless they are escaped, YAML folds the line breaks of other scripts, and invisible characters stay hidden.
    if _ODD_BREAK.search(text) or not is_plain(text):
        return '"'
    if "\n" in text:
        return "|"
    return "'" if _LIKE_A_NUMBER.match(text) else None


_Dumper.add_representer(str, _represent_text)
