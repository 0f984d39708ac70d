"""E-mails and webhook events that are overdue or were given up, with the page on which each can be mended."""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import timedelta

from django.db.models import Count, Exists, Min, OuterRef, Q, QuerySet, Subquery
from django.template.defaultfilters import pluralize
from django.utils import timezone

from registry.models import Delivery, DeliveryAttempt, OutboxMessage, Person, Webhook
from registry.notifications import outbox
from registry.support.ages import format_age
from registry.support.page_paths import build_path
from registry.support.shortening import shorten

OVERDUE_AFTER = timedelta(minutes=2)
GIVEN_UP_LISTED_FOR = timedelta(days=1)
MAX_OF_KIND = 10


@dataclass(frozen=True, slots=True)
class Problem:
    text: str
    fix: str
    path: str = ""
    stops_work: bool = False


def list_all() -> list[Problem]:
    return [*_describe_waiting_mail(), *_describe_refused_mail(), *_describe_webhooks()]


def find_refused_mail(person: Person) -> OutboxMessage | None:
    """Return the last e-mail to the person's present address, if it was given up."""
    return OutboxMessage.objects.given_up().filter(payload__to=person.email).last()


def has_late_mail(person: Person) -> bool:
    return OutboxMessage.objects.waiting().filter(_build_late_filter(), payload__to=person.email).exists()


def select_webhooks() -> QuerySet[Webhook]:
    """Return the webhooks with `is_failing`: an event waits for another attempt, or the newest was given up."""
    deliveries = Delivery.objects.filter(webhook=OuterRef("pk"))
    is_repeating = Exists(deliveries.filter(state=Delivery.State.WAITING, attempts__gt=0))
    webhooks = Webhook.objects.alias(newest_state=Subquery(deliveries.order_by("-id").values("state")[:1]))
    return webhooks.annotate(is_failing=is_repeating | Q(newest_state=Delivery.State.GIVEN_UP))


def find_webhook_error(webhook: Webhook) -> str:
    """Return the error of the oldest event that is being tried again, or else that of the newest event."""
    deliveries = Delivery.objects.filter(webhook=webhook).order_by("id").only("id")
    current = deliveries.filter(state=Delivery.State.WAITING, attempts__gt=0).first() or deliveries.last()
    return DeliveryAttempt.objects.filter(delivery=current).values_list("error", flat=True).last() or ""


def _describe_waiting_mail() -> Iterator[Problem]:
    mails = OutboxMessage.objects.waiting().filter(kind__in=outbox.KINDS_BY_DESTINATION[outbox.MAIL])
    oldest = mails.filter(_build_late_filter()).order_by("-attempts", "id").first()
    if oldest is None:
        return
    count = mails.count()
    text = f"{count:,} e-mail{pluralize(count, ' is,s are')} waiting. {_end_sentence(oldest.last_error)}".strip()
    if oldest.last_error:
        fix = "Check EMAIL_URL and the mail server. The registry keeps trying for five days."
        yield Problem(text, fix, stops_work=True)
    else:
        yield Problem(text, "Check the worker.")


def _describe_refused_mail() -> Iterator[Problem]:
    errors_by_address = dict(OutboxMessage.objects.given_up().values_list("payload__to", "last_error"))
    for person in shorten(
        Person.objects.filter(is_active=True, email__in=errors_by_address).order_by("pk"),
        MAX_OF_KIND,
        "failed deliveries",
    ):
        error = _end_sentence(errors_by_address[person.email])
        text = f"E-mail to {person.name} ({person.email}) was not delivered. {error}"
        yield Problem(text, "Correct the address.", build_path("person", person.pk))


def _describe_webhooks() -> Iterator[Problem]:
    now = timezone.now()
    is_overdue = Q(state=Delivery.State.WAITING, created_at__lt=now - OVERDUE_AFTER)
    is_given_up = Q(state=Delivery.State.GIVEN_UP, next_attempt_at__gt=now - GIVEN_UP_LISTED_FOR)
    deliveries = Delivery.objects.filter(is_overdue | is_given_up, webhook__is_active=True)
    groups = deliveries.values_list("webhook", "webhook__name", "state").annotate(Count("id"), Min("created_at"))
    for webhook_id, name, state, count, oldest_at in shorten(
        groups.order_by("webhook", "state"), MAX_OF_KIND, "failed deliveries"
    ):
        attempts = DeliveryAttempt.objects.filter(delivery__in=deliveries.filter(webhook=webhook_id, state=state))
        error = attempts.values_list("error", flat=True).last() or ""
        events = f"{count:,} event{pluralize(count)}"
        if state == Delivery.State.WAITING:
            text = f"The webhook {name} has {events} waiting, the oldest for {format_age(timezone.now() - oldest_at)}."
            fix = "Check its URL and its receiver." if error else "Check the worker."
        else:
            text = f"The webhook {name} didn't accept {events} in the last 24 hours."
            fix = "Check its URL and its receiver, then send them again."
        yield Problem(f"{text} {_end_sentence(error)}".strip(), fix, build_path("webhook", webhook_id))


def _build_late_filter() -> Q:
    return Q(attempts__gt=0) | Q(next_attempt_at__lt=timezone.now() - OVERDUE_AFTER)


def _end_sentence(error: str) -> str:
    """Other servers' answers have no full stop, and would run into the next sentence."""
    if not error or error.endswith((".", "!", "?")):
        return error
    return f"{error}."
