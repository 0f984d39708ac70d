"""Notices about comments."""

import json

from django.db.models import Q

from registry.design.record.field_names import name_path
from registry.models import (
    Comment,
    Contribution,
    PendingComment,
    Person,
    Revision,
    Thread,
)
from registry.notifications import kinds, mentions
from registry.notifications.notices import notify
from registry.support.page_paths import build_path


def notify_comment(thread: Thread, comment: Comment) -> None:
    comment_text = comment.text or "A value is proposed."
    place = name_path(thread.path) if thread.path else "the whole record"
    text = f"{comment.by.name} wrote about {place}:\n\n{comment_text}"
    _notify_participants(thread.revision, [comment], text, by=comment.by)


def notify_comments(revision: Revision, comments: list[Comment], *, by: Person) -> None:
    """Send one notice about comments that were sent together."""
    count_text = "a comment" if len(comments) == 1 else f"{len(comments)} comments"
    comment_text = "\n\n".join(
        f"{name_path(comment.thread.path)}: {comment.text or 'A value is proposed.'}" for comment in comments
    )
    _notify_participants(revision, comments, f"{by.name} sent {count_text}:\n\n{comment_text}", by=by)


def _notify_participants(revision: Revision, comments: list[Comment], text: str, *, by: Person) -> None:
    """Notify those who are mentioned, the participants of these threads and the authors, each once."""
    review = revision.reviews.open().defer("document").first()
    target = review or build_path("design", revision.integration.slug)
    version_name = f"{revision.integration.name} {revision.version}"
    about = [revision.integration]
    informed_people = {by}
    for comment in comments:
        mentioned_people = mentions.find_people(comment.text) - informed_people
        title = f"{by.name} mentioned you on {version_name}"
        notify(
            mentioned_people,
            kinds.THREAD_MENTIONED,
            title,
            text,
            target,
            fragment=f"#thread-{comment.thread_id}",
            about=about,
        )
        informed_people |= mentioned_people
    thread_ids = [comment.thread_id for comment in comments]
    is_participant = Q(pk__in=Comment.objects.filter(thread__in=thread_ids).values("by"))
    is_author = Q(pk__in=Contribution.objects.filter(revision=revision).values("person")) | Q(pk=revision.created_by_id)
    if review:
        is_author |= Q(pk=review.submitted_by_id)
    people = set(Person.objects.filter(is_participant | is_author)) - informed_people
    notify(
        people,
        kinds.THREAD_MOVED,
        f"{by.name} on {version_name}",
        text,
        target,
        fragment=f"#thread-{thread_ids[0]}",
        about=about,
    )


def notify_comments_unsent(revision: Revision, comments: list[PendingComment], *, writer: Person) -> None:
    """Give a user the comments that they hadn't sent when someone else approved the version."""
    version_name = f"{revision.integration.name} {revision.version}"
    paragraphs = [f"{version_name} was approved before you sent these comments. Nobody else has read them."]
    for comment in comments:
        paragraph = f"{name_path(comment.path)}: {comment.text}"
        if comment.proposes:
            paragraph += f" (proposed: {json.dumps(comment.proposal, ensure_ascii=False)})"
        paragraphs.append(paragraph)
    title = f"Not sent: your comments on {version_name}"
    notify([writer], kinds.THREAD_MOVED, title, "\n\n".join(paragraphs), revision.reviews.latest("round"))
