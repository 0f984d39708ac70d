"""The findings of a submitted version as its reviewers read them. Empty fields share one line."""

from collections import defaultdict
from dataclasses import dataclass
from typing import Any

from console.integration import discussion
from registry.access import scoping
from registry.design.phrases import keep_first
from registry.design.record.findings import RelatedPlace, Severity
from registry.design.rules.completeness import ABSENCE_RULES
from registry.document.document_view import DocumentView
from registry.models import Review

MAX_BLOCKS = 30
StoredFinding = dict[str, Any]


@dataclass(frozen=True, slots=True)
class Line:
    place: str
    message: str
    justification: str | None
    others: tuple[RelatedPlace, ...] = ()


@dataclass(frozen=True, slots=True)
class Group:
    count: int
    lines: list[Line]


@dataclass(frozen=True, slots=True)
class ShownFindings:
    accepted: Group
    """The warnings with which the author has submitted it."""
    accepted_before: Group
    """The warnings that the compared text had with the same words and the same reason."""
    hints: Group
    """What could be added. Only the author gets these."""


def group_findings(
    view: DocumentView, review: Review, earlier_round: Review | None, *, is_author: bool
) -> ShownFindings:
    earlier = {_identify(stored, earlier_round) for stored in earlier_round.findings} if earlier_round else set()
    accepted, accepted_before, hints = [], [], []
    for stored in scoping.redact_stored(review.findings):
        if stored["severity"] == Severity.HINT:
            if is_author:
                hints.append(stored)
        elif _identify(stored, review) in earlier:
            accepted_before.append(stored)
        else:
            accepted.append(stored)
    return ShownFindings(
        _build_group(view, review, accepted),
        _build_group(view, review, accepted_before),
        _build_group(view, review, hints),
    )


def _identify(stored: StoredFinding, review: Review) -> tuple[str, str, str | None]:
    return stored["key"], stored["message"], review.justifications.get(stored["key"])


def _build_group(view: DocumentView, review: Review, findings: list[StoredFinding]) -> Group:
    """Blanks that have the same justification share a line."""
    lines = []
    blanks_by_reason = defaultdict(list)
    for stored in findings:
        justification = review.justifications.get(stored["key"])
        if stored["code"] in ABSENCE_RULES:
            blanks_by_reason[justification].append(stored)
            continue
        others = tuple(RelatedPlace(**other) for other in stored.get("others", []))
        lines.append(Line(discussion.name_subject(view, stored["path"]), stored["message"], justification, others))
    lines += [Line("Empty fields", _name_blanks(view, blanks), reason) for reason, blanks in blanks_by_reason.items()]
    return Group(len(findings), lines)


def _name_blanks(view: DocumentView, findings: list[StoredFinding]) -> str:
    labels_by_block: dict[str, list[str]] = {}
    for stored in findings:
        node = view.root.find_nearest(stored["path"])
        labels = labels_by_block.setdefault(node.block_path, [])
        if not node.is_block and node.label not in labels:
            labels.append(node.label)
    names = [f"{block}: {', '.join(labels)}" if labels else block for block, labels in labels_by_block.items()]
    return " · ".join(keep_first(names, MAX_BLOCKS, "{} more blocks"))
