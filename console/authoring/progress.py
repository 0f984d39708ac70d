"""The state of a record in the editor: how complete each chapter is, and its problems and findings."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from django.conf import settings
from django.http import HttpResponse
from django.urls import reverse

from console import fields
from console.authoring import saving
from console.requests import PageRequest
from registry.design.record import SECTIONS, DesignRecord, documents
from registry.design.record.findings import Finding, Severity
from registry.design.rules.completeness import REQUIREMENTS
from registry.models import Integration, Revision
from registry.services.authoring import revisions

COMPLETENESS = frozenset(rule.code for rule in REQUIREMENTS)
_FINDINGS_COOKIE = "findings"
_WORST_FIRST = ("problem", "error", "warning", "hint")
_NAMES = {"problem": "value that cannot be kept", "error": "error", "warning": "warning", "hint": "suggestion"}
_ICONS = {"problem": "error"}


@dataclass(frozen=True, slots=True)
class NavEntry:
    """One chapter in the editor's navigation. Errors and warnings count only the findings that are shown."""

    chapter: fields.Chapter
    url: str
    is_current: bool
    filled: int
    missing: int
    errors: int
    warnings: int
    comments: int
    is_sound: bool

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
        """The state of the chapter, in one word."""
        if self.errors:
            return "error"
        if self.warnings:
            return "warning"
        return "complete" if self.filled and self.is_sound and not self.comments else "open"


def build_navigation(
    integration: Integration,
    record: DesignRecord,
    findings: Sequence[Finding],
    shown_findings: Sequence[Finding],
    commented_paths: Sequence[str],
    current: fields.Chapter | None = None,
) -> list[NavEntry]:
    """Return the chapters, each with how complete it is."""
    entries = []
    for chapter in fields.CHAPTERS:
        faults = [finding for finding in _filter_findings(chapter, findings) if finding.severity != Severity.HINT]
        severities = [finding.severity for finding in _filter_findings(chapter, shown_findings)]
        entries.append(
            NavEntry(
                chapter,
                reverse("edit", args=[integration.slug, chapter.name]),
                is_current=chapter == current,
                filled=sum(_count_values(documents.dump(getattr(record, section))) for section in chapter.sections),
                missing=sum(finding.code in COMPLETENESS for finding in faults),
                errors=severities.count(Severity.ERROR),
                warnings=severities.count(Severity.WARNING),
                comments=sum(find_chapter(path) == chapter for path in commented_paths),
                is_sound=not faults,
            )
        )
    return entries


def find_chapter(path: str) -> fields.Chapter:
    """Return the chapter of a field. What is about the whole record belongs to the first."""
    return fields.CHAPTER_OF_SECTION.get(path.split(".")[0].split("[")[0], fields.CHAPTERS[0])


def _filter_findings(chapter: fields.Chapter, findings: Sequence[Finding]) -> list[Finding]:
    return [finding for finding in findings if finding.section in chapter.sections]


def reveal_findings(response: HttpResponse, draft: Revision) -> HttpResponse:
    """From now on, show this browser all findings of the draft, also those of fields that nobody has visited."""
    path = reverse("edit-start", args=[draft.integration.slug])
    response.set_cookie(
        _FINDINGS_COOKIE, str(draft.pk), path=path, secure=settings.SESSION_COOKIE_SECURE, httponly=True, samesite="Lax"
    )
    return response


def are_findings_revealed(request: PageRequest, draft: Revision) -> bool:
    return request.COOKIES.get(_FINDINGS_COOKIE) == str(draft.pk)


def _count_values(value: Any) -> int:
    """Count the stated values in plain data. A list of scalars counts as one."""
    if isinstance(value, dict):
        return sum(_count_values(child) for child in value.values())
    if isinstance(value, list) and value and isinstance(value[0], dict):
        return sum(_count_values(child) for child in value)
    return 0 if value in (None, "", []) else 1


@dataclass(frozen=True, slots=True)
class Remark:
    """One line of the summary above a chapter: a problem or finding, and where it is."""

    severity: str
    id: str
    message: str

    @property
    def icon(self) -> str:
        return _ICONS.get(self.severity, self.severity)


def list_remarks(forms: Sequence[fields.Field]) -> list[Remark]:
    """Return all problems and findings of the forms, the most severe first."""
    remarks: list[Remark] = []
    for form in forms:
        for field, parent_labels in fields.walk_with_labels(form):
            remarks += _build_remarks(field, parent_labels)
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
    names = revisions.list_other_editors(work.draft, work.base.etag, exclude=work.by, sections=work.sections)
    return " and ".join(filter(None, [", ".join(names[:-1]), *names[-1:]])) or "You, in another window,"


def build_field_url(integration: Integration, path: str) -> str:
    """Return the editor's address for the field at `path`. The chapter's page then finds the element."""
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
