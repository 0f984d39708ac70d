"""Lists and ends the browser sessions of a user."""

from django.contrib.sessions.models import Session
from django.db import transaction
from django.db.models import Exists, OuterRef, QuerySet
from django.utils import timezone

from registry.audit import events
from registry.models import Person, SignIn
from registry.support import origin
from registry.support.validation import truncate


def select_active(person: Person) -> QuerySet[SignIn]:
    return SignIn.objects.filter(_is_active(), person=person)


@transaction.atomic
def record_sign_in(*, by: Person, session_key: str, method: str, user_agent: str) -> None:
    """Record a sign-in, and forget the user's sessions that have ended."""
    SignIn.objects.filter(~_is_active(), person=by).delete()
    details = {"person": by, "method": method, "ip": origin.current.get().ip, "user_agent": truncate(user_agent, 300)}
    SignIn.objects.update_or_create(session_key=session_key, defaults=details)
    events.record("person.signed_in", by=by, subject=f"person/{by}", data={"method": method})


@transaction.atomic
def end(sign_ins: QuerySet[SignIn], *, by: Person) -> int:
    """End those of the chosen sessions that belong to the user, and return their number."""
    count = _delete(sign_ins.filter(person=by))
    if count:
        events.record("person.sessions_ended", by=by, subject=f"person/{by}", data={"sessions": count})
    return count


def end_all(person: Person) -> None:
    """Sign a user out everywhere, as part of a change that has its own event."""
    _delete(SignIn.objects.filter(person=person))


def _delete(sign_ins: QuerySet[SignIn]) -> int:
    keys = list(sign_ins.values_list("session_key", flat=True))
    SignIn.objects.filter(session_key__in=keys).delete()
    return Session.objects.filter(pk__in=keys).delete()[0]


def _is_active() -> Exists:
    return Exists(Session.objects.filter(pk=OuterRef("session_key"), expire_date__gt=timezone.now()))
