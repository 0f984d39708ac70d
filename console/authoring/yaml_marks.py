"""The whole record as YAML text, with its problems and findings by line."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from typing import Any

import yaml

from registry.design.record import DesignRecord, documents, pointers
from registry.design.record.findings import Finding, InvalidRecord, Problem
from registry.importers.reading.source import Source, read_yaml

_WORST_FIRST = ("problem", "error", "warning", "hint")


class _Dumper(yaml.SafeDumper):
    """Dumps readable YAML, with multi-line text as block scalars."""

    def increase_indent(self, flow: bool = False, indentless: bool = False) -> None:
        """Indent lists below their key."""
        super().increase_indent(flow, False)


def _represent_text(dumper: yaml.SafeDumper, text: str) -> yaml.ScalarNode:
    return dumper.represent_scalar("tag:yaml.org,2002:str", text, style="|" if "\n" in text else None)


_Dumper.add_representer(str, _represent_text)


def dump(document: dict[str, Any]) -> str:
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
        return "error" if self.severity == "problem" else self.severity


@dataclass(frozen=True, slots=True)
class ParsedYaml:
    """The result of parsing a text. The record is None if the text is invalid."""

    record: DesignRecord | None
    findings: tuple[Finding, ...]
    marks: tuple[Mark, ...]

    @property
    def problems(self) -> int:
        """The number of problems that prevent saving."""
        return sum(mark.severity == "problem" for mark in self.marks)

    @property
    def lines(self) -> dict[int, str]:
        """The highest severity on each line that has problems or findings."""
        return {mark.line: mark.severity for mark in sorted(self.marks, key=_rank, reverse=True)}


def parse(text: str, list_findings: Callable[[DesignRecord], Sequence[Finding]] = lambda record: ()) -> ParsedYaml:
    """Parse the record in `text`, and return it with problems of the schema and `findings` of the rules by line."""
    source = None
    try:
        source = read_yaml(text)
        # Empty text is treated as missing, because it would otherwise be saved as an empty record.
        record = documents.parse(source.value if text.strip() else None)  # type: ignore[arg-type]
    except InvalidRecord as error:
        return ParsedYaml(
            None, (), tuple(_mark_problems(error.problems, source, last_line=text.rstrip("\n").count("\n") + 1))
        )
    record_findings = tuple(list_findings(record))
    return ParsedYaml(
        record, record_findings, tuple(sorted(_mark_findings(record_findings, record, source), key=_rank))
    )


def _rank(mark: Mark) -> int:
    return _WORST_FIRST.index(mark.severity)


def _mark_problems(problems: Iterable[Problem], source: Source | None, *, last_line: int) -> Iterable[Mark]:
    for problem in problems:
        line = problem.line or (source and source.get_line(problem.location)) or 1
        message = problem.message.removeprefix(f"line {line}, ")
        # A path may contain a typed name with lone surrogates, which cannot be encoded.
        path = problem.path.encode("utf-8", "replace").decode()
        # Something missing at the end would be reported after the last line.
        yield Mark("problem", min(line, last_line), path, message, problem.fix)


def _mark_findings(findings: Iterable[Finding], record: DesignRecord, source: Source) -> Iterable[Mark]:
    for finding in findings:
        line = source.get_line(_locate(record, finding)) or 1
        yield Mark(str(finding.severity), line, finding.path, finding.message, finding.fix, finding.code)


def _locate(record: DesignRecord, finding: Finding) -> tuple[int | str, ...]:
    try:
        return pointers.to_location(record, finding.path)
    except KeyError, ValueError:
        return (finding.section,)
