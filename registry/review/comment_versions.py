"""People edit and delete their own comments. Only auditors still read the earlier text."""

import json
import re
from collections.abc import Iterable, Iterator
from itertools import islice
from typing import Any

from django.db import transaction
from django.db.models import Q
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.authoring.revisions import format_subject
from registry.design.record.documents import to_canonical_bytes
from registry.models import (
    ChangeSetEntry,
    Comment,
    CommentVersion,
    Delivery,
    Event,
    Integration,
    Notice,
    OutboxMessage,
    Person,
)
from registry.review import threads
from registry.support.errors import Conflict, NotAllowed
from registry.support.page_paths import build_path
from registry.support.validation import clean_text

HIDDEN = "(edited or deleted by its writer)"
KINDS_WITH_TEXT = ("thread.opened", "thread.answered", "proposal.taken", "proposal.declined")
BATCH_SIZE = 2_000


def edit(comment: Comment, *, text: str, by: Person) -> None:
    require_writer(comment, by)
    _add_version(comment, clean_text("text", text, max_length=5_000), "comment.edited", by)


def delete(comment: Comment, *, by: Person) -> None:
    """Delete a comment with its proposed value. The thread stays open or resolved, as it was."""
    require_writer(comment, by)
    _add_version(comment, "", "comment.deleted", by)


def require_writer(comment: Comment, by: Person) -> None:
    if comment.by_id != by.pk:
        raise NotAllowed("You can only change your own comments.", "An administrator can withhold a secret in it.")


@transaction.atomic
def _add_version(comment: Comment, text: str, kind: str, by: Person) -> None:
    integration, thread = threads.lock_thread(comment.thread)
    comment = Comment.objects.with_changes().get(pk=comment.pk)
    if comment.is_deleted:
        raise Conflict("This comment was deleted.", "Write a new one.")
    if text and text == comment.current_text:
        return
    CommentVersion.objects.create(comment=comment, text=text, at=timezone.now())
    if comment.current_text:
        _hide_in_notifications(comment, integration)
    _hide_in_deliveries(comment, integration)
    data = {"thread": thread.pk, "path": thread.path, "comment": comment.pk}
    events.record(kind, by=by, integration=integration, subject=format_subject(thread.revision), data=data)


def _hide_in_notifications(comment: Comment, integration: Integration) -> None:
    quotation = re.compile(rf"(:\n\n|: ){re.escape(comment.current_text)}(?=\n\n|\Z)")
    page = build_path("integration", integration.slug)
    is_about_record = Q(url__startswith=page)
    links_to_record = Q(payload__text__icontains=page)
    entries = ChangeSetEntry.objects.filter(review__revision=comment.thread.revision_id)
    for key in entries.values_list("change_set", flat=True):
        is_about_record |= Q(url=build_path("change-set", key))
        links_to_record |= Q(payload__text__icontains=build_path("change-set", key))
    notices = Notice.objects.filter(is_about_record, at__gte=comment.at)
    for notice in notices.filter(text__contains=comment.current_text):
        notice.text = quotation.sub(rf"\1{HIDDEN}", notice.text)
        notice.save(update_fields=("text",))
    mails = OutboxMessage.objects.waiting().filter(links_to_record, kind="mail")
    for mail in mails.select_for_update(skip_locked=True):
        mail.payload["text"], count = quotation.subn(rf"\1{HIDDEN}", mail.payload["text"])
        if count:
            mail.save(update_fields=("payload",))


def _hide_in_deliveries(comment: Comment, integration: Integration) -> None:
    own_events = Event.objects.filter(
        chain=integration.slug, kind__in=KINDS_WITH_TEXT, data__contains=f'"comment":{comment.pk},'
    )
    for delivery in Delivery.objects.filter(event_id__in=own_events.values("hash")):
        body = json.loads(delivery.body)
        if "data" in body:
            body["data"] = _hide(body["data"])
            delivery.body = json.dumps(body, ensure_ascii=False, separators=(",", ":"))
            delivery.save(update_fields=("body",))


def hide_earlier_texts(log: Iterable[Event], reader: Person) -> Iterator[Event]:
    """Yield the events, without the text of comments that were changed since. Their rows stay as they are."""
    remaining = iter(log)
    while batch := list(islice(remaining, BATCH_SIZE)):
        comment_ids = {event: event.details.get("comment") for event in batch if event.kind in KINDS_WITH_TEXT}
        versions = CommentVersion.objects.filter(comment__in=list(comment_ids.values()))
        changed_ids = set(versions.values_list("comment", flat=True))
        if changed_ids and not permissions.may_read_originals(reader):
            for event, comment_id in comment_ids.items():
                if comment_id in changed_ids:
                    event.data = to_canonical_bytes(_hide(event.details)).decode()
        yield from batch


def _hide(details: dict[str, Any]) -> dict[str, Any]:
    return details | dict.fromkeys(details.keys() & {"text", "proposal"}, HIDDEN)
