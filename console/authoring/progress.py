"""The state of a record in the editor: how complete each section is, and its problems and findings."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from django.urls import reverse

from console import fields
from console.authoring import saving
from registry.design.record import SECTIONS, DesignRecord, documents
from registry.design.record.findings import Finding, Severity
from registry.design.rules.completeness import REQUIREMENTS
from registry.models import Integration
from registry.services.authoring import revisions

COMPLETENESS = frozenset(rule.code for rule in REQUIREMENTS)
_WORST_FIRST = ("problem", "error", "warning", "hint")
_NAMES = {"problem": "value that cannot be kept", "error": "error", "warning": "warning", "hint": "suggestion"}
_ICONS = {"problem": "error"}


@dataclass(frozen=True, slots=True)
class NavEntry:
    """One section in the editor's navigation."""

    section: str
    label: str
    url: str
    is_current: bool
    filled: int
    missing: int
    errors: int
    warnings: int
    hints: int

    @property
    def needed(self) -> int:
        """The number of stated fields plus the required fields that are missing."""
        return self.filled + self.missing

    @property
    def percent(self) -> int:
        """The percentage of needed fields that are stated."""
        return 100 * self.filled // self.needed if self.needed else 0

    @property
    def state(self) -> str:
        """The state of the section, in one word."""
        if self.errors:
            return "error"
        if self.warnings or self.missing:
            return "warning"
        return "complete" if self.filled else "empty"


def build_navigation(
    integration: Integration, record: DesignRecord, findings: Sequence[Finding], current_section: str
) -> list[NavEntry]:
    """Return the sections in the order of the document, each with how complete it is."""
    return [
        _build_entry(
            integration,
            record,
            [finding for finding in findings if finding.section == section],
            section,
            current_section,
        )
        for section in SECTIONS
    ]


def _build_entry(
    integration: Integration, record: DesignRecord, findings: list[Finding], section: str, current_section: str
) -> NavEntry:
    severities = [finding.severity for finding in findings]
    return NavEntry(
        section,
        fields.get_section_spec(section).label,
        reverse("edit", args=[integration.slug, section]),
        section == current_section,
        _count_values(documents.dump(getattr(record, section))),
        sum(finding.code in COMPLETENESS and finding.severity != Severity.HINT for finding in findings),
        severities.count(Severity.ERROR),
        severities.count(Severity.WARNING),
        severities.count(Severity.HINT),
    )


def _count_values(value: Any) -> int:
    """Count the stated values in plain data. A list of scalars counts as one."""
    if isinstance(value, dict):
        return sum(_count_values(child) for child in value.values())
    if isinstance(value, list) and value and isinstance(value[0], dict):
        return sum(_count_values(child) for child in value)
    return 0 if value in (None, "", []) else 1


@dataclass(frozen=True, slots=True)
class Remark:
    """One line of the summary above a section: a problem or finding, and where it is."""

    severity: str
    id: str
    message: str

    @property
    def icon(self) -> str:
        """The name of the icon."""
        return _ICONS.get(self.severity, self.severity)


def list_remarks(form: fields.Field) -> list[Remark]:
    """Return all problems and findings of the section, the most severe first."""
    remarks = [
        remark
        for field, parent_labels in fields.walk_with_labels(form)
        for remark in _build_remarks(field, parent_labels)
    ]
    return sorted(remarks, key=lambda remark: _WORST_FIRST.index(remark.severity))


def _build_remarks(field: fields.Field, parent_labels: tuple[str, ...]) -> Iterator[Remark]:
    prefix = "".join(f"{label}: " for label in parent_labels[:1])
    if field.problem:
        yield Remark("problem", field.id, f"{prefix}{field.label} {field.problem.message}.")
    for finding in field.findings:
        yield Remark(finding.severity, field.id, f"{prefix}{finding.message}")


def count_by_severity(remarks: Sequence[Remark]) -> list[Remark]:
    """Return the number of remarks of each severity, in words."""
    counts = {severity: sum(remark.severity == severity for remark in remarks) for severity in _WORST_FIRST}
    return [Remark(severity, "", _format_count(count, _NAMES[severity])) for severity, count in counts.items() if count]


def _format_count(count: int, phrase: str) -> str:
    noun, _, rest = phrase.partition(" ")
    return f"{count} {noun}{'' if count == 1 else 's'}{' ' if rest else ''}{rest}"


def name_other_writers(work: saving.SaveRequest) -> str:
    """Name the users who saved in the meantime, as the subject of a sentence."""
    names = revisions.list_other_editors(work.draft, work.base.etag, exclude=work.by, section=work.section)
    return " and ".join(filter(None, [", ".join(names[:-1]), *names[-1:]])) or "You, in another window,"


def build_field_url(integration: Integration, path: str) -> str:
    """Return the editor's address for the field at `path`. The section's page then finds the element."""
    section = path.split(".")[0].split("[")[0]
    if section not in SECTIONS:
        return reverse("edit", args=[integration.slug, SECTIONS[0]])
    return reverse("edit", args=[integration.slug, section], query={"at": path})


@dataclass(frozen=True, slots=True)
class SectionOutline:
    """A short summary of one section: the number of stated fields, and the names of its items."""

    section: str
    label: str
    filled: int
    names: tuple[str, ...]


def build_outline(record: DesignRecord) -> list[SectionOutline]:
    """Summarize the stated sections of a record for a first-time reader."""
    return [line for section in SECTIONS if (line := _outline_section(section, getattr(record, section))).filled]


def _outline_section(section: str, value: Any) -> SectionOutline:
    items = value if isinstance(value, tuple) else ()
    names = tuple(part.item_key for part in items if part.item_key)
    return SectionOutline(section, fields.get_section_spec(section).label, _count_values(documents.dump(value)), names)
