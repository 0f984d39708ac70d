"""Asks colleagues to read a version, and takes their "Looks good". Neither is a signature, and neither blocks."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum, auto

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.authoring import descriptions
from registry.authoring.revisions import format_subject
from registry.design.record import documents
from registry.design.record.findings import Problem
from registry.models import Integration, Person, Reader, Revision, locks
from registry.notifications import reader_notices
from registry.support.errors import Conflict, Invalid, NotAllowed

MAX_READERS = 20


class State(StrEnum):
    ASKED = auto()
    REPLIED = auto()
    LOOKS_GOOD = auto()
    OUTDATED = auto()
    """An earlier text looked good."""


@dataclass(frozen=True, slots=True)
class ReaderStatus:
    person: Person
    asked_by: Person
    asked_at: datetime
    state: State


def hash_text(revision: Revision, content_hash: str = "") -> str:
    """Identify what a reader reads: the record, or its earlier text with `content_hash`, and the API descriptions."""
    return documents.hash_plain([content_hash or revision.content_hash, descriptions.load_hashes(revision)])


def list_statuses(revision: Revision, content_hash: str = "") -> list[ReaderStatus]:
    rows = revision.readers.with_answers().select_related("person", "asked_by").prefetch_related("agreements")
    readers = list(rows.order_by("pk"))
    text_hash = hash_text(revision, content_hash) if readers else ""
    return [
        ReaderStatus(reader.person, reader.asked_by, reader.asked_at, _judge(reader, text_hash)) for reader in readers
    ]


def _judge(reader: Reader, text_hash: str) -> State:
    agreements = reader.agreements.all()
    if any(agreement.text_hash == text_hash for agreement in agreements):
        return State.LOOKS_GOOD
    if any(agreement.at >= reader.asked_at for agreement in agreements):
        return State.OUTDATED
    return State.REPLIED if vars(reader)["has_replied"] else State.ASKED


def list_agreeing_names(statuses: Sequence[ReaderStatus]) -> tuple[str, ...]:
    """Return the names for "Also read by"."""
    return tuple(status.person.name for status in statuses if status.state == State.LOOKS_GOOD)


@transaction.atomic
def ask(revision: Revision, names: Sequence[str], *, by: Person) -> list[Person]:
    """Ask people by username or full name, and return those who get a new task. Their inbox tells them of it.

    Whoever still has the task, or has said that this text looks good, is left alone.
    """
    permissions.require_writer(by, revision.integration)
    integration, revision = locks.lock_revision(revision.pk)
    _require_open(integration, revision)
    candidates = permissions.list_possible_readers(integration, by=by)
    people = list(dict.fromkeys(_find_candidate(name, candidates) for name in names))
    states = {status.person: status.state for status in list_statuses(revision)}
    if len({*states, *people}) > MAX_READERS:
        raise Invalid(
            [Problem("readers", f"a version can have at most {MAX_READERS} readers", "Remove some readers first.")]
        )
    asked_people = [person for person in people if states.get(person) not in (State.ASKED, State.LOOKS_GOOD)]
    for person in asked_people:
        revision.readers.update_or_create(person=person, defaults={"asked_by": by, "asked_at": timezone.now()})
    if asked_people:
        _record("reader.asked", revision, {"people": [person.username for person in asked_people]}, by=by)
    return asked_people


def _find_candidate(name: str, candidates: list[Person]) -> Person:
    """An account that doesn't exist gets the same refusal as one without the right, so neither can be found out."""
    typed = name.strip().casefold()
    matches = [person for person in candidates if person.username.casefold() == typed]
    matches = matches or [person for person in candidates if person.name.casefold() == typed]
    if len(matches) != 1:
        fix = "Give the username of someone else who may read this record and comment on it."
        raise Invalid([Problem("readers", f"“{name[:150]}” can't be asked to read this", fix)])
    return matches[0]


@transaction.atomic
def agree(revision: Revision, *, seen_hash: str, by: Person) -> None:
    """Say "Looks good" to the text whose `hash_text` is `seen_hash`."""
    integration, revision = locks.lock_revision(revision.pk)
    reader = revision.readers.filter(person=by).first()
    if reader is None or not (permissions.may_comment(by) and permissions.may_act_on(by, integration)):
        raise NotAllowed(
            "Only a reader who was asked, and who may comment, can say that it looks good.", "Tell the author."
        )
    _require_open(integration, revision)
    if seen_hash != hash_text(revision):
        raise Conflict("The text has changed since you opened it.", "Read it again.")
    _, is_new = reader.agreements.update_or_create(text_hash=seen_hash, defaults={"at": timezone.now()})
    if is_new:
        _record("reader.agreed", revision, {"content_hash": revision.content_hash}, by=by)
        reader_notices.notify_agreed(reader, revision)


@transaction.atomic
def remove(revision: Revision, username: str, *, by: Person) -> None:
    """End a request, and take back its "Looks good". Readers can do so themselves."""
    integration, revision = locks.lock_revision(revision.pk)
    if username == by.username:
        permissions.require_changer(by)
    else:
        permissions.require_writer(by, integration)
    _require_open(integration, revision)
    deleted_count, _ = revision.readers.filter(person__username=username).delete()
    if not deleted_count:
        raise Conflict("This person isn't asked to read this version.", "No action is needed.")
    _record("reader.removed", revision, {"people": [username]}, by=by)


def is_open(integration: Integration, revision: Revision) -> bool:
    is_unapproved = revision.state in (Revision.State.DRAFT, Revision.State.IN_REVIEW)
    return is_unapproved and integration.state != Integration.State.RETIRED


def _require_open(integration: Integration, revision: Revision) -> None:
    if not is_open(integration, revision):
        raise Conflict(f"Version {revision.version} is no longer open.", "Only a draft or a review has readers.")


def _record(kind: str, revision: Revision, details: dict[str, object], *, by: Person) -> None:
    events.record(kind, by=by, integration=revision.integration, subject=format_subject(revision), data=details)
