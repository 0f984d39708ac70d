"""Finds the events about a person, also under their earlier usernames, and says what each one changed."""

from django.db.models import Q

from registry.design.record.documents import to_canonical_bytes
from registry.models import Event, Person

LABELS = {
    "groups": "Roles",
    "teams": "Teams",
    "leads": "Lead of",
    "permissions": "Permissions",
    "is_superuser": "Superuser",
    "is_staff": "Staff",
    "is_external": "External",
    "username": "Username",
    "name": "Name",
    "email": "E-mail address",
    "owner": "Owner",
}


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


def list_changes(event: Event) -> list[str]:
    details = event.details
    if event.kind.startswith("token."):
        return [f"{details.get('name', '')} (reg_{event.subject.removeprefix('token/')}_…)".strip()]
    if event.kind.startswith("delegation."):
        return [f"{details['delegate']} for {details['holder']}"]
    before, after = details.get("before", {}), details.get("after")
    if not isinstance(after, dict):
        return []
    lines = []
    for name, label in LABELS.items():
        if name in before and before[name] != after.get(name):
            lines.append(f"{label}: {_format(before[name])} → {_format(after.get(name))}")
        elif not before and after.get(name):
            lines.append(f"{label}: {_format(after[name])}")
    return lines


def _read_earlier_username(event: Event) -> str:
    return str(event.details.get("before", {}).get("username", ""))


def _format(logged: object) -> str:
    if isinstance(logged, bool):
        return "yes" if logged else "no"
    if isinstance(logged, list):
        return ", ".join(logged) or "none"
    return str(logged or "none")
