"""Notices about change sets."""

from collections.abc import Iterable

from django.utils import timezone

from registry.design.diff.consequence import format_names
from registry.design.phrases import format_count, join_words
from registry.design.record.contracts import Deprecation
from registry.models import (
    ChangeSet,
    Integration,
    Notice,
    Person,
    Review,
    SignOff,
    Thread,
)
from registry.notifications import briefings, kinds, sign_requests
from registry.notifications.notices import may_open, notify, notify_each
from registry.support.page_paths import build_path


def notify_change_set_opened(change_set: ChangeSet, person: Person, requests: list[sign_requests.Request]) -> None:
    """Ask a user once for all the signatures that they can give in a set."""
    requests = [
        request for request in requests if may_open(person, build_path("review", request.review.integration.slug))
    ]
    if not requests:
        return
    lead_in = f"{change_set.created_by.name} asks you to sign {format_count(len(requests), 'record')}."
    reviews = [request.review for request in requests]
    open_count = Thread.objects.filter(
        revision__in=[review.revision_id for review in reviews], resolved_at=None
    ).count()
    text = briefings.join_paragraphs(
        lead_in,
        briefings.name_systems(review.record for review in reviews),
        change_set.reason and f"Note from the author: {change_set.reason}",
        sign_requests.describe(requests),
        f"Unresolved comments: {open_count:,}" if open_count else "",
        "Open the page, and read the changes. Then sign them there.",
    )
    page = build_path("change-set", change_set.pk)
    notify([person], kinds.REVIEW_OPENED, f"To sign: {change_set.title}", text, page, about=[change_set])


def notify_change_set_ended(change_set: ChangeSet) -> None:
    """One notice in place of those of each approval. A signer only learns of the records that they signed."""
    approved = Review.objects.filter(change_set_entry__change_set=change_set, state=Review.State.APPROVED)
    signatures = SignOff.objects.filter(review__in=approved).order_by("review")
    names: dict[int, dict[str, str]] = {}
    for person_id, slug, name in signatures.values_list(
        "person", "review__integration__slug", "review__integration__name"
    ):
        for reader_id in (person_id, change_set.author_id, change_set.created_by_id):
            names.setdefault(reader_id, {})[slug] = name
    remaining_count = change_set.entries.exclude(review__in=approved).exclude(preview__has_key="is_done").count()
    texts = {}
    for person in Person.objects.filter(pk__in=names):
        visible = [name for slug, name in names[person.pk].items() if may_open(person, build_path("design", slug))]
        if not visible:
            continue
        texts[person] = (
            f"Approved: {format_names(visible)}. The set's page shows what is live, and what waits for promotion."
        )
        if remaining_count and person.pk == change_set.author_id:
            texts[person] += (
                f"\n\nLeft out or sent back: {format_count(remaining_count, 'record')}. Continue on that page."
            )
    notify_each(
        texts, kinds.REVISION_APPROVED, f"Finished: {change_set.title}", build_path("change-set", change_set.pk)
    )


def notify_change_set_proposed(change_set: ChangeSet) -> None:
    text = f"{change_set.created_by.name} has prepared a change set, and asks you to submit it.\n\n{change_set.reason}"
    page = build_path("change-set", change_set.pk)
    notify(
        [change_set.author],
        kinds.CHANGE_SET_PROPOSED,
        f"To submit: {change_set.title}",
        text.strip(),
        page,
        about=[change_set],
    )


def notify_operation_deprecated(
    members: Iterable[Person], operation: str, deprecation: Deprecation, integrations: list[Integration]
) -> None:
    """Tell one team, with its own records that use the operation."""
    lines = [f"{operation} is deprecated.", ""]
    if deprecation.sunset:
        lines.append(f"Last day: {deprecation.sunset}")
    if deprecation.successor:
        lines.append(f"Successor: {deprecation.successor}")
    page = build_path("design", integrations[0].slug) + "#contracts"
    texts = {}
    for person in members:
        names = [own.name for own in integrations if may_open(person, build_path("design", own.slug))]
        texts[person] = "\n".join([*lines, f"Your team uses it in: {join_words(names)}"])
    notify_each(texts, kinds.OPERATION_DEPRECATED, f"Deprecated: {operation}", page)


def close_change_set_request(change_set: ChangeSet, by: Person) -> None:
    page = build_path("change-set", change_set.pk)
    Notice.objects.filter(person=by, url=page, read_at=None).update(read_at=timezone.now())
