"""The paragraphs that tell the reader of an e-mail what it is about.

A long text is left out and never cut, because a part of a withheld text would not be recognized.
"""

from collections.abc import Iterable

from django.db.models import OuterRef, Subquery

from registry.design.diff.consequence import format_names
from registry.design.phrases import format_count, keep_first
from registry.design.record import DesignRecord
from registry.design.record.field_names import name_path
from registry.models import Comment, Integration, System, Thread

MAX_POINTS = 10
MAX_QUOTE_LENGTH = 1_000
LONG_TEXT = "a long text, see the page"


def join_paragraphs(*paragraphs: str) -> str:
    return "\n\n".join(filter(None, paragraphs))


def describe_integration(integration: Integration | None) -> str:
    if integration is None:
        return ""
    revision = integration.in_force or integration.current
    return describe_record(revision.record) if revision else ""


def describe_record(record: DesignRecord) -> str:
    lines = [name_systems([record])]
    if record.overview.purpose:
        lines.append(f"Purpose: {_quote(record.overview.purpose)}")
    return "\n".join(lines).strip()


def name_systems(records: Iterable[DesignRecord]) -> str:
    slugs_by_role: dict[str, set[str]] = {"consumer": set(), "provider": set()}
    for record in records:
        for party in record.parties:
            if party.role and party.system:
                slugs_by_role[party.role].add(party.system)
    systems = System.objects.filter(slug__in=slugs_by_role["consumer"] | slugs_by_role["provider"])
    names = dict(systems.values_list("slug", "name"))
    lines = []
    for role, slugs in slugs_by_role.items():
        if slugs:
            lines.append(f"{role.capitalize()}: {format_names(names.get(slug, slug) for slug in sorted(slugs))}")
    return "\n".join(lines)


def describe_open_points(revision_id: int) -> str:
    """Quote the first and the last comment of each unresolved thread."""
    of_thread = Comment.objects.filter(thread=OuterRef("pk")).values("pk")
    threads = Thread.objects.filter(revision=revision_id, resolved_at=None)
    points = list(threads.values_list(Subquery(of_thread[:1]), Subquery(of_thread.reverse()[:1])))
    if not points:
        return ""
    comment_ids: list[int] = []
    for first_id, last_id in points[:MAX_POINTS]:
        comment_ids += [first_id, last_id]
    comments = Comment.objects.with_changes().select_related("by", "thread").in_bulk(comment_ids)
    texts = []
    for first_id, last_id in points[:MAX_POINTS]:
        reply = ""
        if last_id != first_id:
            reply = f"  {comments[last_id].by.name} replied: {_quote_comment(comments[last_id])}"
        texts.append(join_paragraphs(f"- {describe_comment(comments[first_id])}", reply))
    heading = f"{format_count(len(points), 'unresolved comment')}:"
    return join_paragraphs(heading, *keep_first(texts, MAX_POINTS, "- and {} more", total=len(points)))


def describe_comment(comment: Comment) -> str:
    """The quotation has to end its paragraph. That is how it is found and removed when its writer deletes it."""
    place = name_path(comment.thread.path) if comment.thread.path else "the whole record"
    return f"{comment.by.name} wrote about {place}: {_quote_comment(comment)}"


def _quote_comment(comment: Comment) -> str:
    if comment.is_deleted:
        return "(deleted)"
    return _quote(comment.current_text) or "A value is proposed."


def _quote(text: str) -> str:
    return LONG_TEXT if len(text) > MAX_QUOTE_LENGTH else text
