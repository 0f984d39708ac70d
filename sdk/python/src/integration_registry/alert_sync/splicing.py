"""Changes a list in the text of a YAML file, so that all other lines stay as they were typed."""

import io
import re
import textwrap
from typing import Any

from ruamel.yaml import YAML


def create_yaml() -> YAML:
    yaml = YAML()
    yaml.preserve_quotes, yaml.width = True, 10_000
    yaml.indent(mapping=2, sequence=4, offset=2)
    return yaml


def dump(node: Any) -> str:
    output = io.StringIO()
    create_yaml().dump(node, output)
    return output.getvalue()


class ListText:
    """Notes where a list's entries stand before the list is changed. It expects YAML's block style."""

    def __init__(self, lines: list[str], parent: Any, key: str) -> None:
        self.lines, self.parent, self.key = lines, parent, key
        self.old_entries = list(parent.get(key) or ())
        places = parent.lc.data
        self.has_key = key in places
        self.key_line, self.key_column = (places.get(key) or max(places.values()))[:2]
        self.numbers = self._list_content_lines()

    def _list_content_lines(self) -> list[int]:
        """Return the numbers of the lines that belong to the key, without comments."""
        numbers = []
        for number, line in enumerate(self.lines[self.key_line + 1 :], self.key_line + 1):
            if not line.strip() or line.lstrip().startswith("#"):
                continue
            if not re.match(rf" {{{self.key_column}}}( |-\s)", line):
                break
            numbers.append(number)
        return numbers

    def list_replacements(self) -> dict[int, str]:
        """Return the new text of each line that changes. It may be empty, or several lines."""
        lines, entries = self.lines, self.parent[self.key]
        indent = " " * (self.key_column + 2)
        if self.has_key and self.numbers:
            indent = lines[self.numbers[0]].partition("-")[0]
        spans = self._find_spans(indent)
        replacements = {}
        for removed in spans.keys() - set(map(id, entries)):
            replacements.update(dict.fromkeys(spans[removed], ""))
        if self.has_key:
            previous = self.key_line
            replacements[previous] = re.sub(r": *(\[ *\]|null|~)", ":", lines[previous], count=1)
        else:
            previous = max(self.numbers, default=self.key_line)
            replacements[previous] = f"{lines[previous]}{' ' * self.key_column}{self.key}:\n"
        for entry in entries:
            if id(entry) in spans:
                previous = spans[id(entry)][-1]
            else:
                entry_text = textwrap.indent(textwrap.dedent(dump([entry])), indent)
                replacements[previous] = replacements.get(previous, lines[previous]) + entry_text
        return replacements

    def _find_spans(self, indent: str) -> dict[int, list[int]]:
        spans: list[list[int]] = []
        for number in self.numbers:
            if not spans or self.lines[number].startswith(f"{indent}-"):
                spans.append([])
            spans[-1].append(number)
        return dict(zip(map(id, self.old_entries), spans, strict=False))
