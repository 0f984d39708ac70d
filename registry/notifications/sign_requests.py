"""The text of a request to sign: the role, the due date, whether something breaks, and the changed values."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, replace

from django.utils.text import Truncator

from registry.design.change_sets.summaries import Line, Summary, summarize
from registry.design.diff import Verdict
from registry.design.diff.consequence import format_names
from registry.design.phrases import format_count, join_words, keep_first
from registry.design.record.field_names import rename_labels
from registry.models import Review, Role
from registry.notifications import briefings

MAX_LINES = 15
MAX_RISKS = 5
MAX_LINE_LENGTH = 400


@dataclass(frozen=True, slots=True)
class Request:
    review: Review
    role: Role
    summary: Summary
    stands_out: bool = False
    """Whether the change differs from that of the largest group of records in its change set."""


def summarize_review(review: Review, verdict: Verdict | None = None) -> Summary:
    base = review.integration.in_force
    if base is None:
        return Summary(is_first_version=True)
    summary = summarize(base.record, review.record, verdict or Verdict(), review.integration.slug)
    if review.is_breaking:
        return replace(summary, verdict="breaking")
    if review.is_fully_compared is False:
        return replace(summary, verdict="not_compared")
    return summary


def describe(requests: Sequence[Request]) -> str:
    roles = dict.fromkeys(request.role.label for request in requests)
    due_at = min(request.review.due_at for request in requests)
    facts = [f"Your role: {join_words(roles)}", f"Due: {due_at:%d %B %Y}"]
    if len(requests) == 1 and requests[0].summary.is_first_version and not requests[0].summary.risks:
        return "\n".join([*facts, "This is a new design. No version of it has been approved yet."])
    facts.append(f"Breaking change: {_describe_verdicts(requests)}")
    for request in requests:
        if request.review.claims_same_meaning:
            facts.append("The author says that they mean the same. If you doubt it, ask for all signatures.")
    if outliers := [request.review.integration.name for request in requests if request.stands_out]:
        facts.append(f"Different from the other records: {format_names(outliers)}")
    changes: list[str] = []
    risks: list[str] = []
    for request in sorted(requests, key=lambda request: not request.stands_out):
        changes += list_changes(request.summary)
        risks += request.summary.risks
    return briefings.join_paragraphs(
        "\n".join(facts),
        format_list("Changes to approve:", changes, MAX_LINES, shows_counts=len(requests) > 1),
        format_list("Risks:", risks, MAX_RISKS, shows_counts=len(requests) > 1),
    )


def list_changes(summary: Summary) -> list[str]:
    changes = ["A new design"] if summary.is_first_version else list(map(_format_line, summary.lines))
    if summary.has_files:
        changes.append("Attachments or API descriptions")
    return changes


def _describe_verdicts(requests: Sequence[Request]) -> str:
    breaking = [request.review for request in requests if request.summary.verdict == "breaking"]
    if breaking and len(requests) > 1:
        return f"yes, in {format_names(review.integration.name for review in breaking)}"
    if breaking and breaking[0].dispute:
        return "yes, but its author disputes that"
    if breaking:
        return f"yes, so it will become version {breaking[0].revision.major + 1}.0"
    if any(request.summary.verdict == "not_compared" for request in requests):
        return "unknown, because some changes could not be compared"
    if any(request.summary.rewords_terms for request in requests):
        return "unknown, because only a person can tell whether the new words mean the same"
    return "no"


def _format_line(line: Line) -> str:
    if line.is_long or len(str(line)) > MAX_LINE_LENGTH:
        return f"{rename_labels(line.label)}: {briefings.LONG_TEXT}"
    return str(line)


def format_list(heading: str, texts: list[str], limit: int, *, shows_counts: bool = False) -> str:
    if not texts:
        return ""
    counts = Counter(texts)
    rows = []
    for text, count in list(counts.items())[:limit]:
        row = f"- {Truncator(text).chars(MAX_LINE_LENGTH)}"
        if shows_counts:
            row += f" ({format_count(count, 'record')})"
        rows.append(row)
    return "\n".join([heading, *keep_first(rows, limit, "- and {} more", total=len(counts))])
