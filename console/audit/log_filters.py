"""Filters of the audit log as users type them: names or slugs, descriptions of events, and days."""

from datetime import UTC, date, datetime, time, timedelta

from django.db.models import BigIntegerField, Q, Subquery, Value
from django.db.models.functions import Coalesce, Concat
from django.http import QueryDict

from registry.audit import event_names, person_history
from registry.models import Event, Integration, Person, Token
from registry.models.audit import WITH_TOKEN, EventQuerySet
from registry.support.shortening import shorten

FILTERS = ("chain", "kind", "actor", "subject", "request", "about", "token", "from", "to")
MAX_LENGTH = 300
MAX_MATCHES = 200
"""The most integrations that a name may match. With more, the name is too short to search by."""


def parse(query: QueryDict) -> dict[str, str]:
    """Return the filters as they were typed."""
    return {name: query.get(name, "").replace("\x00", "").strip()[:MAX_LENGTH] for name in FILTERS}


def select_events(filters: dict[str, str]) -> EventQuerySet:
    """Return the matching events, newest first."""
    events = Event.objects.listing(subject=filters["subject"], request=filters["request"])
    if filters["chain"]:
        events = events.filter(chain__in=find_chains(filters["chain"]))
    if filters["kind"]:
        events = events.filter(_match_kind(filters["kind"]))
    if filters["actor"]:
        events = events.filter(actor__in=_find_people(filters["actor"]))
    if filters["about"]:
        person = Person.objects.filter(username=filters["about"]).first()
        events = events.filter(person_history.filter_about(person)) if person else events.none()
    if filters["token"]:
        events = events.filter(_match_token(filters["token"]))
    if first := parse_day(filters["from"]):
        events = events.filter(at__gte=_to_midnight(first))
    if last := parse_day(filters["to"]):
        end = _to_midnight(last) + timedelta(days=1)
        events = events.filter(at__lt=end, pk__lte=_find_last_key_before(end))
    return events


def find_chains(text: str) -> list[str]:
    """Return the chain with exactly this name, or else the chains of integrations whose name contains the text."""
    if Event.objects.filter(chain=text).exists():
        return [text]
    integrations = Integration.objects.filter(name__icontains=text).order_by("name", "id")
    return shorten(integrations.values_list("slug", flat=True), MAX_MATCHES, "matches")


def parse_day(text: str) -> date | None:
    """Parse a date as browsers send it; return None for anything else."""
    try:
        return date.fromisoformat(text)
    except ValueError:
        return None


def _find_last_key_before(end: datetime) -> Coalesce:
    """Return an upper bound for the primary keys of events before `end`.

    With this bound, the newest events of an old day are found without reading later ones. Keys increase with time,
    except between overlapping transactions, which take minutes at most.
    """
    later = Event.objects.filter(at__gte=end + timedelta(hours=1)).order_by("at").values("pk")[:1]
    return Coalesce(Subquery(later), Value(2**63 - 1), output_field=BigIntegerField())


def _to_midnight(day: date) -> datetime:
    # `date.max` has no next day.
    return datetime.combine(min(day, date(9999, 12, 30)), time(), UTC)


def _match_kind(text: str) -> Q:
    """Match a kind of event by the beginning of its technical name, or else by text in its description."""
    needle = text.lower()
    kinds = [
        kind for kind, description in event_names.LABELS.items() if needle in kind or needle in description.lower()
    ]
    is_beginning = any(kind.startswith(text) for kind in event_names.LABELS)
    return Q(kind__startswith=text) if is_beginning or not kinds else Q(kind__in=kinds)


def _match_token(text: str) -> Q:
    """Match what was done with a token, and to it. The text is its prefix, with or without `reg_`."""
    prefix = text.lower().removeprefix("reg_").partition("_")[0]
    condition = Q(subject=f"token/{prefix}")
    for token in Token.objects.filter(prefix=prefix):
        # The actor and the time let an index narrow the search.
        condition |= Q(
            person_history.filter_by_detail(WITH_TOKEN, prefix), actor=token.person_id, at__gte=token.created_at
        )
    return condition


def _find_people(text: str) -> list[int]:
    people = Person.objects.annotate(full=Concat("first_name", Value(" "), "last_name"))
    exact = people.filter(Q(username__iexact=text) | Q(full__iexact=text))
    matches = exact if exact.exists() else people.filter(full__icontains=text)
    return shorten(matches.values_list("pk", flat=True), MAX_MATCHES, "matches")
