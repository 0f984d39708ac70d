"""Writes findings for people and for CI systems."""

import json
import re
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote
from xml.etree.ElementTree import Element, SubElement, indent, tostring

from ..version import VERSION

Step = dict[str, Any]
Finding = dict[str, Any]
FAILING = {"error": ("error",), "warning": ("error", "warning"), "never": ()}


@dataclass(frozen=True, slots=True)
class Report:
    """The steps of a plan, the severity from which findings fail, and the registry that explains the rules."""

    steps: list[Step]
    fail_on: str
    origin: str
    shows_suggestions: bool = False

    def findings(self) -> Iterator[tuple[str, Finding]]:
        """Yield each finding with its file, apart from justified warnings."""
        return (
            (step["path"], finding)
            for step in self.steps
            for finding in step["findings"]
            if not finding["justification"]
        )

    def list_shown(self) -> list[tuple[str, Finding]]:
        """Return the findings for a pipeline's log."""
        return [pair for pair in self.findings() if self.shows_suggestions or pair[1]["severity"] != "hint"]

    def fails(self, finding: Finding) -> bool:
        return finding["severity"] in FAILING[self.fail_on] and not finding["justification"]


def printable(text: str) -> str:
    return re.sub("[\x00-\x1f\x7f-\x9f\ufffe\uffff]", " ", text)


def _format_message(finding: Finding) -> str:
    return printable(f"{finding['path'] or 'record'}: {finding['message']} {finding['fix']}").strip()


def line_of(path: str, finding: Finding) -> str:
    severity = finding["severity"].replace("hint", "suggestion")
    return f"{path}:{finding['line']}: {severity}: {_format_message(finding)} [{finding['code']}]"


def as_text(report: Report) -> str:
    counts = Counter(finding["severity"] for _, finding in report.findings())
    total = (
        f"Files: {len(report.steps)}, errors: {counts['error']},"
        f" warnings: {counts['warning']}, suggestions: {counts['hint']}"
    )
    if counts["hint"] and not report.shows_suggestions:
        total += " (--suggestions lists them)"
    return "\n".join([*(line_of(*pair) for pair in report.list_shown()), total])


def as_json(report: Report) -> str:
    return json.dumps(
        [{"file": step["path"], **finding} for step in report.steps for finding in step["findings"]], indent=2
    )


def as_github(report: Report) -> str:
    """Workflow commands, which GitHub shows beside the lines of a pull request."""
    lines = []
    for path, finding in report.list_shown():
        file = re.sub("[%,:\r\n]", lambda match: quote(match[0]), path)
        level, message = finding["severity"].replace("hint", "notice"), _format_message(finding).replace("%", "%25")
        lines.append(f"::{level} file={file},line={finding['line']},title={finding['code']}::{message}")
    return "\n".join(lines)


def as_sarif(report: Report) -> str:
    rules = [
        {"id": code}
        | ({} if code.startswith(("house/", "invalid-file")) else {"helpUri": f"{report.origin}/rules/{code}/"})
        for code in sorted({finding["code"] for _, finding in report.findings()})
    ]
    results = [
        {
            "ruleId": finding["code"],
            "level": finding["severity"].replace("hint", "note"),
            "message": {"text": _format_message(finding)},
            "locations": [
                {
                    "physicalLocation": {
                        "artifactLocation": {"uri": quote(path)},
                        "region": {"startLine": finding["line"]},
                    }
                }
            ],
        }
        for path, finding in report.findings()
    ]
    run = {"tool": {"driver": {"name": "integration-registry", "version": VERSION, "rules": rules}}, "results": results}
    return json.dumps(
        {"$schema": "https://json.schemastore.org/sarif-2.1.0.json", "version": "2.1.0", "runs": [run]}, indent=2
    )


def as_junit(report: Report) -> str:
    """One test for each file."""
    root = Element("testsuites")
    suite = SubElement(root, "testsuite", name="Design records", tests=str(len(report.steps)), errors="0")
    for step in report.steps:
        path = step["path"]
        case = SubElement(suite, "testcase", classname="Design records", name=path, file=path)
        if failing := [line_of(path, finding) for finding in step["findings"] if report.fails(finding)]:
            SubElement(case, "failure", message=failing[0]).text = "\n".join(failing)
        if others := [line_of(path, finding) for finding in step["findings"] if not report.fails(finding)]:
            SubElement(case, "system-out").text = "\n".join(others)
    suite.set("failures", str(len(suite.findall("*/failure"))))
    indent(root)
    return tostring(root).decode()


FORMATS: dict[str, Callable[[Report], str]] = {
    "text": as_text,
    "json": as_json,
    "sarif": as_sarif,
    "junit": as_junit,
    "github": as_github,
}
