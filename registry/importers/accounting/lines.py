"""Looks for each line and cell of a document in the fields, the notes, the template's text and the import's report.

Texts are compared by their key: their letters and digits in lower case, without accents.
"""

import functools
import html
import re
import unicodedata
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from http.client import responses
from pathlib import Path
from typing import Any, NamedTuple

from registry.design.record import DesignRecord, documents, labels
from registry.design.skeletons import read_yaml
from registry.exporting.markdown import Cover, write_markdown

from ..base import Note
from . import numbers

HERE = Path(__file__).parent
MAX_NUMBERS = 50
_MARKUP = re.compile(r"^\s*(?:```|~~~).*|\{\{\s*\w+\s*\}\}|\{#[^{}]*\}$|\\?\[[xX]\\?\]|mailto:")
_NUMBERING = re.compile(r"^[#*_\s]*\d{1,2}(?:\.\d{1,2})*\\?[.)]?\s|^#+ \d\.\d{3} ")
_BOUNDARY = re.compile(r"[|\t:,;()\[\]—–→]|->|<br\s*/?>|\\n")
_WORD = re.compile(r"[^\W_]+")


class Vocabulary(NamedTuple):
    """What needs no place in the record: the keys of the template's lines, and the words of labels and values."""

    lines: frozenset[str]
    labels: frozenset[str]
    values: frozenset[str]
    asides: frozenset[str]
    """What the template says in brackets."""


class Ledger:
    """Knows all that an import has kept.

    `origins` has the line, field and value of all that was imported. Only values that are in the record count.
    """

    def __init__(
        self, document: dict[str, Any], title: str, origins: Iterable[tuple[int, str, Any]], report: Iterable[Note]
    ) -> None:
        self.document = document
        self.title = title[:200]
        self.vocabulary = _load_vocabulary()
        stored = list(_iter_values(document))
        self.phrases = _index_phrases([title, *(value for value in stored if isinstance(value, str))])
        stored_keys = {_to_key(str(value)) for value in stored} | _list_derived_keys(document)
        self.values_by_line: dict[int, list[str]] = defaultdict(list)
        for line, _, taken in origins:
            for value in map(str, _iter_values(taken)):
                if _to_key(value) in stored_keys:
                    self.values_by_line[line].append(value)
        self.quotations: dict[int | None, str] = defaultdict(str)
        for note in report:
            if note.kind != "taken":
                self.quotations[note.line] += _to_key(note.text)

    def find_missing_lines(self, lines: Sequence[str], notes: Iterable[dict[str, Any]]) -> set[int]:
        """Return the numbers of the lines that say something which is in no field, note or entry of the report."""
        texts = []
        for note in notes:
            texts += [note["title"], note["text"], note["title"].partition(": ")[2]]
        phrases = self.phrases | _index_phrases(texts)
        missing = set()
        for number, line in enumerate(lines, 1):
            key = _to_key(re.sub(r"\{#[^{}]*\}$", "", line))
            if not key or key in phrases or key in self.vocabulary.lines:
                continue
            if not self._has_all_cells(number, line, phrases) and key not in self.exported_lines:
                missing.add(number)
        return missing

    @functools.cached_property
    def exported_lines(self) -> set[str]:
        """The lines of the record's own export. An equal line in the document says nothing that the record lacks."""
        record, cover = documents.parse(self.document), Cover("", "", "", "", "")
        text = write_markdown(record, cover)
        if record.answers:
            # The reader sees a dash in place of each answer.
            text += write_markdown(record.model_copy(update={"answers": ()}), cover)
        return set(map(_to_key, text.split("\n")))

    def _has_all_cells(self, number: int, line: str, phrases: set[str]) -> bool:
        """Whether each piece of the line is kept, reported, or only has words of its labels and its imported values."""
        values = self.values_by_line.get(number, [])
        value_words = set(_list_words(" ".join((self.title, *values)))) | set(map(_to_key, values))
        line = _NUMBERING.sub("", _MARKUP.sub("", line))
        if values:
            line = _remove_known_numbers(line, values, value_words)
        for cell in _BOUNDARY.split(html.unescape(line)):
            key = _to_key(cell)
            if key in phrases or key in self.vocabulary.asides or key in self.quotations[number]:
                continue
            # Of `Version: 1.0 Date: …`, a cell ends with the next label.
            if _to_key(cell.rstrip().rpartition(" ")[0]) in phrases and self._ends_with_label(cell, line):
                continue
            words = set(_list_words(cell)) - self.vocabulary.labels
            if values:
                words = words - value_words - self.vocabulary.values
            if words and key not in self.vocabulary.lines and _to_key(cell.rpartition(" as ")[2]) not in phrases:
                return False
        return True

    def _ends_with_label(self, cell: str, line: str) -> bool:
        last_word = cell.rstrip().rpartition(" ")[2]
        return _to_key(last_word) in self.vocabulary.labels and f"{cell}:" in line[:2_000]


def _remove_known_numbers(line: str, values: Sequence[str], value_words: set[str]) -> str:
    """Remove each number that is one of the values, together with its unit."""
    known_numbers: list[float] = []
    for value in values:
        known_numbers += numbers.list_numbers(value)
    del known_numbers[MAX_NUMBERS:]
    is_sum = numbers.is_among(f"{numbers.add_seconds(line):.3f}", known_numbers)

    def remove(match: re.Match[str]) -> str:
        if value_words.issuperset(_list_words(match[0])):
            return match[0]
        if numbers.is_among(match[1], known_numbers) or (is_sum and numbers.add_seconds(match[0])):
            return " "
        return match[0]

    # The window and the status of a limit are part of the field's meaning.
    if re.search(r"(?i)request|limit|quota|burst", line) and "timeout" not in line.lower():
        line = re.sub(r"HTTP 429|(?<=[|\t ])(?:60 ?s|1 ?(?:s|min|day)|24 ?h)[a-z]*", " ", line)
    return re.sub(rf"\b({numbers.NUMBER.pattern})(?: ?[^\W\d_]\w*)?", remove, line)


def _list_derived_keys(document: dict[str, Any]) -> set[str]:
    """Return the keys of values that the record only implies.

    A record keeps delays as a formula, and an endpoint as a base URL and a path.
    """
    keys: set[str] = set()
    for contract in documents.parse(document).contracts:
        keys.update(map(str, contract.policy.retry.model_copy(update={"max_retries": 10}).waits_ms() or ()))
        for base_url in contract.base_urls:
            keys.update(_to_key(f"{base_url.url}{operation.path}") for operation in contract.operations)
    return keys


def _iter_values(node: Any) -> Iterator[Any]:
    if isinstance(node, dict):
        node = list(node.values())
    if isinstance(node, list | tuple):
        for child in node:
            yield from _iter_values(child)
    elif node is not None:
        yield node


def _index_phrases(texts: Iterable[str]) -> set[str]:
    phrases: set[str] = set()
    for line in set("\n".join(texts).split("\n")):
        phrases.update(map(_to_key, {line, *_BOUNDARY.split(_NUMBERING.sub("", line))}))
    return phrases


def _list_words(text: str) -> list[str]:
    if not text.isascii():
        text = re.sub("[\u0300-\u036f]", "", unicodedata.normalize("NFKD", text))
    return _WORD.findall(text.casefold())


def _to_key(text: str) -> str:
    return "".join(_list_words(text))


@functools.cache
def _load_vocabulary() -> Vocabulary:
    template = (HERE.parent / "template_text.txt").read_text(encoding="utf-8")
    words = read_yaml(HERE / "words.yaml")
    label_words = set(words["labels"].split())
    schema = DesignRecord.model_json_schema()
    for part in (schema, *schema["$defs"].values()):
        for field in part.get("properties", ()):
            label_words.update(_list_words(f"{field} {labels.format_field(field)}"))
    value_words = _list_words(" ".join((words["values"], _MARKUP.sub("", template), *responses.values())))
    return Vocabulary(
        lines=frozenset(map(_to_key, template.splitlines())),
        labels=frozenset(label_words),
        values=frozenset(word for word in value_words if not word[0].isdigit()),
        asides=frozenset(map(_to_key, re.findall(r"\((.*?)\)", template))),
    )
