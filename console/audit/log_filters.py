"""Filters of the audit log as users type them: names or slugs, descriptions of events, and days."""

from datetime import UTC, date, datetime, time, timedelta

from django.db.models import BigIntegerField, Q, Subquery, Value
from django.db.models.functions import Coalesce, Concat
from django.http import QueryDict

from registry.models import Event, Integration, Person
from registry.models.audit import EventQuerySet
from registry.services.audit import event_names

FILTERS = ("chain", "kind", "actor", "subject", "request", "from", "to")
MAX_LENGTH = 300
MAX_MATCHES = 200
"""The most integrations that a name may match. With more, the name is too short to search by."""


def asked(query: QueryDict) -> dict[str, str]:
    """Return the filters as they were typed."""
    return {name: query.get(name, "").replace("\x00", "").strip()[:MAX_LENGTH] for name in FILTERS}


def events(given: dict[str, str]) -> EventQuerySet:
    """Return the matching events, newest first."""
    found = Event.objects.listing(subject=given["subject"], request=given["request"])
    if given["chain"]:
        found = found.filter(chain__in=chains(given["chain"]))
    if given["kind"]:
        found = found.filter(_of_kind(given["kind"]))
    if given["actor"]:
        found = found.filter(actor__in=_people(given["actor"]))
    if first := day(given["from"]):
        found = found.filter(at__gte=_midnight(first))
    if last := day(given["to"]):
        end = _midnight(last) + timedelta(days=1)
        found = found.filter(at__lt=end, pk__lte=_last_key_before(end))
    return found


def chains(text: str) -> list[str]:
    """Return the chain with exactly this name, or else the chains of integrations whose name contains the text."""
    if Event.objects.filter(chain=text).exists():
        return [text]
    named = Integration.objects.filter(name__icontains=text).order_by("name", "id")
    return list(named.values_list("slug", flat=True)[:MAX_MATCHES])


def day(text: str) -> date | None:
    """Parse a date as browsers send it; return None for anything else."""
    try:
        return date.fromisoformat(text)
    except ValueError:
        return None


def _last_key_before(end: datetime) -> Coalesce:
    """Return an upper bound for the primary keys of events before `end`.

    With this bound, the newest events of an old day are found without reading later ones. Keys increase with time,
    except between overlapping transactions, which take minutes at most.
    """
    later = Event.objects.filter(at__gte=end + timedelta(hours=1)).order_by("at").values("pk")[:1]
    return Coalesce(Subquery(later), Value(2**63 - 1), output_field=BigIntegerField())


def _midnight(of: date) -> datetime:
    # `date.max` has no next day.
    return datetime.combine(min(of, date(9999, 12, 30)), time(), UTC)


def _of_kind(text: str) -> Q:
    """Match a kind of event by the beginning of its technical name, or else by text in its description."""
    words = text.lower()
    said = [kind for kind, told in event_names.LABELS.items() if words in kind or words in told.lower()]
    is_beginning = any(kind.startswith(text) for kind in event_names.LABELS)
    return Q(kind__startswith=text) if is_beginning or not said else Q(kind__in=said)


def _people(text: str) -> list[int]:
    named = Person.objects.annotate(full=Concat("first_name", Value(" "), "last_name"))
    exact = named.filter(Q(username__iexact=text) | Q(full__iexact=text))
    found = exact if exact.exists() else named.filter(full__icontains=text)
    return list(found.values_list("pk", flat=True)[:MAX_MATCHES])
