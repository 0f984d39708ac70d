"""Finds the events about a person, also under their earlier usernames."""

from django.db.models import Q

from registry.design.record.documents import to_canonical_bytes
from registry.models import Event, Person


def filter_by_detail(key: str, text: str) -> Q:
    """Select the events whose data has this text under this key, at any depth."""
    return Q(data__contains=to_canonical_bytes({key: text}).decode()[1:-1])


def filter_about(person: Person) -> Q:
    """Select what happened to the account, its tokens, its delegations and its present groups."""
    subjects = [f"token/{prefix}" for prefix in person.tokens.values_list("prefix", flat=True)]
    subjects += [f"group/{name}" for name in person.groups.values_list("name", flat=True)]
    condition = Q(subject__in=subjects)
    username, period = person.username, Q()
    while True:
        is_delegate = Q(kind__in=("delegation.given", "delegation.ended")) & filter_by_detail("delegate", username)
        under_name = period & (Q(subject=f"person/{username}") | is_delegate)
        changes = Event.objects.filter(period, subject=f"person/{username}", kind="person.changed")
        renaming = next((event for event in changes if _read_earlier_username(event) not in ("", username)), None)
        if renaming is None:
            return (condition | under_name) & Q(at__gte=person.date_joined)
        condition |= under_name & Q(pk__gte=renaming.pk)
        username, period = _read_earlier_username(renaming), Q(pk__lt=renaming.pk)


def _read_earlier_username(event: Event) -> str:
    return str(event.details.get("before", {}).get("username", ""))
