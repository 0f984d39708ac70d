"""Findings for programs that were written for release 0.4.0. These lists are complete: a new rule begins as a hint."""

from dataclasses import replace

from ...record.findings import Finding, Severity

NEW_WARNINGS = ("event-consumer-unknown", "sampling-percent-missing")
"""The third, `retry-cap-below-base` for listed delays, shares its code with an old case. Its rule tells them apart."""
OLD_CODES = {"producer-missing": "topic-incomplete", "alert-target-missing": "alert-route-incomplete"}


def restore_finding(finding: Finding) -> Finding:
    if finding.code in NEW_WARNINGS:
        return replace(finding, severity=Severity.HINT)
    if finding.code in OLD_CODES:
        return replace(finding, code=OLD_CODES[finding.code])
    if finding.code == "body-missing":
        path = finding.path.removesuffix("request_example") + "request_schema"
        return replace(finding, path=path, message="The body is not described.", fix="Add a schema or an example.")
    return finding
