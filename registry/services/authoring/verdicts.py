"""The verdict on a change to a record and its API descriptions. Every page, the API and the version number use it."""

from dataclasses import dataclass, field
from typing import Literal

from registry import diff
from registry.models import Description, Revision, Version, to_version
from registry.record import DesignRecord


@dataclass(slots=True)
class Verdict:
    """The changes that can break consumers, and those whose effect is unknown, each as a sentence."""

    breaking: list[str] = field(default_factory=list)
    not_compared: list[str] = field(default_factory=list)
    changed_descriptions: list[str] = field(default_factory=list)

    @property
    def name(self) -> Literal["breaking", "not_compared", "harmless"]:
        if self.breaking:
            return "breaking"
        return "not_compared" if self.not_compared else "harmless"


def judge_records(old: DesignRecord | None, new: DesignRecord) -> Verdict:
    """Judge a record that has no API descriptions of its own, such as a file."""
    verdict = Verdict()
    for change in diff.compare(old, new) if old else ():
        if diff.breaks(change):
            verdict.breaking.append(f"{change.label}: {change.kind}.")
        verdict.not_compared += [f"{change.label}: {reason}." for reason in diff.list_not_compared(change)]
    return verdict


def judge(old: Version | None, new: Version) -> Verdict:
    """Judge the changes from one version to another, including those to API descriptions."""
    if old is None:
        return Verdict()
    verdict = judge_records(old.record, new.record)
    first, last = sorted((old.revision.number, new.revision.number))
    if first == last:
        return verdict
    descriptions = Description.objects.filter(
        integration=new.revision.integration_id, revision__number__gt=first, revision__number__lte=last
    )
    fields = ("name", "breaking_changes", "not_compared", "saved_at", "is_removed")
    for description in descriptions.order_by("name", "revision__number").only(*fields):
        is_replaced = new.review is not None and description.saved_at > new.review.submitted_at
        if description.name not in verdict.changed_descriptions:
            verdict.changed_descriptions.append(description.name)
        if description.is_removed:
            continue
        if is_replaced or description.not_compared is None or old.revision.number == last:
            verdict.not_compared.append(f"{description.name}: changes to the API description outside the record.")
        else:
            verdict.not_compared += description.not_compared
        if not is_replaced and old.revision.number == first:
            verdict.breaking += description.breaking_changes
    return verdict


def judge_draft(base: Revision | None, draft: Revision) -> Verdict:
    """Judge the current text of a version against `base`, the version in force."""
    return judge(to_version(base) if base else None, to_version(draft))
