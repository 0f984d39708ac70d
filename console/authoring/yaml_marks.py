"""The whole record as YAML text, with its problems and findings by line."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import Any

import yaml

from registry.importers.source import Source, read_yaml
from registry.record import DesignRecord, documents, pointers
from registry.record.findings import Finding, InvalidRecord, Problem

_WORST_FIRST = ("problem", "error", "warning", "hint")


class _Dumper(yaml.SafeDumper):
    """Dumps readable YAML, with multi-line text as block scalars."""

    def increase_indent(self, flow: bool = False, indentless: bool = False) -> None:
        """Indent lists below their key."""
        super().increase_indent(flow, False)


def _text(dumper: yaml.SafeDumper, text: str) -> yaml.ScalarNode:
    return dumper.represent_scalar("tag:yaml.org,2002:str", text, style="|" if "\n" in text else None)


_Dumper.add_representer(str, _text)


def as_yaml(document: dict[str, Any]) -> str:
    """Return a document as YAML, with its keys in their original order."""
    return yaml.dump(document, Dumper=_Dumper, sort_keys=False, allow_unicode=True, width=110) if document else ""


@dataclass(frozen=True, slots=True)
class Mark:
    """A problem or finding, and its line."""

    severity: str
    line: int
    path: str
    message: str
    fix: str
    code: str = ""

    @property
    def icon(self) -> str:
        """The name of the icon."""
        return "error" if self.severity == "problem" else self.severity


@dataclass(frozen=True, slots=True)
class Read:
    """The result of parsing a text. The record is None if the text is invalid."""

    record: DesignRecord | None
    findings: tuple[Finding, ...]
    marks: tuple[Mark, ...]

    @property
    def problems(self) -> int:
        """The number of problems that prevent saving."""
        return sum(each.severity == "problem" for each in self.marks)

    @property
    def lines(self) -> dict[int, str]:
        """The highest severity on each line that has problems or findings."""
        return {each.line: each.severity for each in sorted(self.marks, key=_weight, reverse=True)}


def read(text: str, findings: Callable[[DesignRecord], Sequence[Finding]] = lambda record: ()) -> Read:
    """Parse the record in `text`, and return it with problems of the schema and `findings` of the rules by line."""
    source = None
    try:
        source = read_yaml(text)
        # Empty text is treated as missing, because it would otherwise be saved as an empty record.
        record = documents.parse(source.value if text.strip() else None)  # type: ignore[arg-type]
    except InvalidRecord as invalid:
        return Read(None, (), tuple(_problems(invalid.problems, source, last=text.rstrip("\n").count("\n") + 1)))
    found = tuple(findings(record))
    return Read(record, found, tuple(sorted(_findings(found, record, source), key=_weight)))


def _weight(mark: Mark) -> int:
    return _WORST_FIRST.index(mark.severity)


def _problems(problems: Iterable[Problem], source: Source | None, *, last: int) -> Iterable[Mark]:
    for each in problems:
        line = each.line or (source and source.get_line(each.location)) or 1
        message = each.message.removeprefix(f"line {line}, ")
        # A path may contain a typed name with lone surrogates, which cannot be encoded.
        path = each.path.encode("utf-8", "replace").decode()
        # Something missing at the end would be reported after the last line.
        yield Mark("problem", min(line, last), path, message, each.fix)


def _findings(findings: Iterable[Finding], record: DesignRecord, source: Source) -> Iterable[Mark]:
    for each in findings:
        line = source.get_line(_location(record, each)) or 1
        yield Mark(str(each.severity), line, each.path, each.message, each.fix, each.code)


def _location(record: DesignRecord, finding: Finding) -> tuple[int | str, ...]:
    try:
        return pointers.to_location(record, finding.path)
    except (KeyError, ValueError):
        return (finding.section,)
