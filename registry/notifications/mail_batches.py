"""Decides when a notification is mailed, and makes one mail of those that wait for the same person."""

from collections.abc import Iterable
from datetime import UTC, datetime, timedelta
from functools import cache
from itertools import chain
from typing import Any

from django.conf import settings
from django.utils import timezone

from registry.models import Integration, Notice, OutboxMessage, Person
from registry.notifications import briefings, kinds, open_requests, recipients

BURST = "burst"
DAILY = "daily"
QUIET_TIME = timedelta(seconds=30)
"""A burst has ended when nothing was added for this long."""
MAX_BURST = timedelta(minutes=5)
DAILY_HOUR_UTC = 6
MAX_IN_FULL = 20
MAX_MERGED = 2_000


def is_prompt(person: Person, kind: str) -> bool:
    """False for news that the person reads later or never."""
    return kinds.get_stored(kind).urgency != kinds.CAN_WAIT or person.news_mail == Person.NewsMail.AT_ONCE


def choose_batch(person: Person, kind: str) -> str | None:
    """Return the batch of a notification, or None if it isn't mailed."""
    if not (person.email and person.wants_mail):
        return None
    if is_prompt(person, kind):
        return BURST
    if person.news_mail == Person.NewsMail.DAILY:
        return DAILY
    return None


def build_payloads(notices: Iterable[Notice]) -> list[dict[str, Any]]:
    """Accounts that share an address get one e-mail for the same text."""
    mails: dict[tuple[str, str, str], dict[str, Any]] = {}
    describe_once = cache(_describe_integration)
    for notice in notices:
        if batch := choose_batch(notice.person, notice.kind):
            address = notice.person.email
            background = ""
            if kinds.get_stored(notice.kind).describes_integration:
                background = describe_once(notice.get_subject_id(Integration))
            text = briefings.join_paragraphs(notice.text, background, settings.PUBLIC_URL.rstrip("/") + notice.url)
            mail = {"to": address, "subject": notice.title, "text": text, "kind": notice.kind, "batch": batch}
            mails.setdefault((address, notice.title, text), {**mail, "notices": []})["notices"].append(notice.pk)
    return [mails[key] for key in sorted(mails)]


def _describe_integration(integration_id: int) -> str:
    integrations = Integration.objects.select_related("in_force", "current")
    return briefings.describe_integration(integrations.filter(pk=integration_id).first())


def compute_due_time(batch: str | None, now: datetime) -> datetime:
    if batch == BURST:
        return now + QUIET_TIME
    if batch == DAILY:
        morning = now.astimezone(UTC).replace(hour=DAILY_HOUR_UTC, minute=0, second=0, microsecond=0)
        if morning <= now:
            morning += timedelta(days=1)
        return morning
    return now


def gather(message: OutboxMessage) -> bool:
    """Merge the other mails of the batch into this one, which the caller has locked. Return False if the mail was
    postponed because more are still arriving.
    """
    batch = message.payload.get("batch")
    if batch is None or message.attempts:
        return True
    waiting = OutboxMessage.objects.waiting().filter(
        attempts=0, payload__to=message.payload["to"], payload__batch=batch
    )
    others = list(waiting.exclude(pk=message.pk).select_for_update(skip_locked=True)[:MAX_MERGED])
    if not others:
        return True
    messages = sorted([message, *others], key=lambda mail: mail.pk)
    ends_at = min(messages[-1].created_at + QUIET_TIME, messages[0].created_at + MAX_BURST)
    if batch == BURST and ends_at > timezone.now():
        OutboxMessage.objects.filter(pk__in=[mail.pk for mail in messages]).update(next_attempt_at=ends_at)
        return False
    message.payload = _merge([mail.payload for mail in messages])
    message.save(update_fields=("payload",))
    OutboxMessage.objects.filter(pk__in=[mail.pk for mail in others]).delete()
    return True


def keep_permitted(message: OutboxMessage) -> bool:
    """Take out what its reader may no longer get, or needn't do. If nothing is left, delete it and return False."""
    keys = message.payload.get("notices", ())
    notices = Notice.objects.filter(pk__in=keys).prefetch_related("person")
    permitted = [notice for notice in notices if recipients.may_be_mailed(notice, message.payload["to"])]
    permitted = open_requests.keep_open(permitted)
    is_unchanged = len(permitted) == len(keys)
    for notice in permitted:
        describe_news = kinds.get_stored(notice.kind).overtaken_by
        if describe_news and (news := describe_news(notice)):
            notice.text, is_unchanged = briefings.join_paragraphs(notice.text, news), False
    if is_unchanged:
        return True
    payloads = build_payloads(permitted)
    if not payloads:
        message.delete()
        return False
    message.payload = _merge(payloads) if len(payloads) > 1 else payloads[0]
    message.save(update_fields=("payload",))
    return True


def _merge(payloads: list[dict[str, Any]]) -> dict[str, Any]:
    """The most urgent gives the subject. After the first ones, each has only its subject and its link."""
    mails = sorted(payloads, key=lambda mail: kinds.get_stored(mail["kind"]).urgency)
    sections = [f"{mail['subject']}\n\n{mail['text']}" for mail in mails[:MAX_IN_FULL]]
    subjects_by_link: dict[str, list[str]] = {}
    for mail in mails[MAX_IN_FULL:]:
        subjects_by_link.setdefault(mail["text"].rpartition("\n")[2], []).append(mail["subject"])
    sections += ["\n".join([*subjects, link]) for link, subjects in subjects_by_link.items()]
    subject = f"{mails[0]['subject']} (and {len(mails) - 1:,} more)"
    if len({mail["kind"] for mail in mails}) > 1:
        subject = f"{mails[0]['subject']} (1 of {len(mails):,} notifications in this e-mail)"
    keys = list(chain.from_iterable(mail.get("notices", ()) for mail in mails))
    return {"to": mails[0]["to"], "notices": keys, "subject": subject, "text": "\n\n----------\n\n".join(sections)}
