"""Delivers notices, in the console and optionally by e-mail. The modules `*_notices` write them."""

from collections.abc import Iterable, Sequence

from django.db.models import CharField, Func, Model, Value
from django.utils import timezone

from registry.access import scoping
from registry.design import secret_text
from registry.models import ChangeSet, ChangeSetEntry, Integration, Notice, Person, Review
from registry.notifications import kinds, mail_batches, outbox, review_links
from registry.notifications.kinds import NoticeKind
from registry.support.page_paths import build_path, find_integration_slug

PAGE = Func("url", Value("^[^?#]*"), function="substring", output_field=CharField())
"""The address of a notice without its query and fragment."""


def mark_read(person: Person, keys: Iterable[int] | None = None) -> int:
    """Mark a user's notices as read, either all, or these and the others about the same pages. Return how many were
    unread.
    """
    unread = Notice.objects.filter(person=person, read_at__isnull=True)
    if keys is not None:
        pages = Notice.objects.filter(person=person, pk__in=list(keys)).values(page=PAGE)
        unread = unread.alias(page=PAGE).filter(page__in=pages)
    return unread.update(read_at=timezone.now())


def mark_seen(person: Person, newest: Notice) -> None:
    """Mark a user's notices as read, except those that arrived after their inbox was loaded."""
    Notice.objects.filter(person=person, read_at=None, pk__lte=newest.pk).update(read_at=timezone.now())


def notify(
    people: Iterable[Person],
    kind: NoticeKind,
    title: str,
    text: str,
    target: str | Review,
    *,
    fragment: str = "",
    about: Sequence[Model] = (),
) -> None:
    """Store a notice for each of the people who may open its page, and queue their e-mails.

    `target` is the address of a page, or a round, to which each recipient has a link of their own.

    `about` is the subject: the rows that the functions of the kind look at. A round brings its integration.
    """
    notify_each(dict.fromkeys(people, text), kind, title, target, fragment=fragment, about=about)


def notify_each(
    texts: dict[Person, str],
    kind: NoticeKind,
    title: str,
    target: str | Review,
    *,
    fragment: str = "",
    about: Sequence[Model] = (),
) -> None:
    """Like `notify`, with a text for each person."""
    if isinstance(target, Review):
        about = [target.integration]
    if kinds.BY_NAME.get(kind.name) is not kind:
        raise ValueError(f"{kind.name} has no row in `kinds`")
    if kind.needs_subject and not about:
        raise ValueError(f"a notice of the kind {kind.name} needs a subject")
    candidates = sorted(texts, key=lambda person: person.pk)
    if not candidates:
        return
    if isinstance(target, Review):
        urls = review_links.build_for_people(target, candidates)
    else:
        urls = dict.fromkeys(candidates, target)
    urls = {person: url + fragment for person, url in urls.items() if may_open(person, url)}
    if isinstance(target, Review) and kind.leads_to_change_set:
        for key in ChangeSetEntry.objects.filter(review=target).values_list("change_set", flat=True):
            urls = dict.fromkeys(urls, build_path("change-set", key))
            about = [ChangeSet(pk=key)]
    subject = {row._meta.model_name: row.pk for row in about}
    title = secret_text.mask(title)
    texts = {person: secret_text.mask(text) for person, text in texts.items()}
    now = timezone.now()
    notices = Notice.objects.bulk_create(
        Notice(person=person, kind=kind.name, title=title[:300], text=texts[person], url=url, subject=subject, at=now)
        for person, url in urls.items()
    )
    if mails := mail_batches.build_payloads(notices):
        outbox.put("mail", *mails)


def delete_internal(person: Person) -> None:
    """Delete the notices of someone who becomes external, except those about integrations and dead letters.

    A notice about a change set or a reorganisation may name any record.
    """
    Notice.objects.filter(person=person).exclude(url__regex="^/(integrations|dead-letters)/").delete()


def may_open(person: Person, url: str) -> bool:
    """Whether the user can open the page of a notice. External users hear nothing more of a team that they left."""
    if person.is_active and person.is_restricted and (slug := find_integration_slug(url)):
        return Integration.objects.filter(slug=slug, pk__in=scoping.select_own_integrations(person)).exists()
    return person.is_active and not person.is_machine
