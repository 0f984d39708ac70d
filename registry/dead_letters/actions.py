"""Actions on individual dead letters: park, reopen, archive, discard, assign, and resolve an uncertain delivery."""

from collections.abc import Iterable
from datetime import timedelta
from typing import Any

from django.db import transaction
from django.db.models import Exists, OuterRef
from django.utils import timezone

from registry import permissions
from registry.dead_letters import ledger, masking, payloads
from registry.dead_letters.masking import Shown
from registry.errors import Conflict, NotAllowed
from registry.models import (
    DeadLetter,
    DeadLetterSource,
    LetterMove,
    LetterNote,
    Payload,
    Person,
    RedriveItem,
    RedriveJob,
)
from registry.services import locks
from registry.services.audit import events
from registry.services.text import MAX_REMARK_LENGTH, Validator, normalize_like_browser, truncate

MANY = 100
"""The number of messages above which a redrive, or the discards of one day, need a second user."""
A_DAY = timedelta(days=1)
MAX_NOTE_LENGTH = 5_000
MAX_PATH_LENGTH = 500
"""The maximum length of the path to a hidden value in the audit log. A longer path is cut, and its hash is added."""
MAX_TOLD = 100
"""The maximum number of messages an audit event lists. The event always states the total."""
State = DeadLetter.State
PARKS = (State.OPEN,)
REOPENS = (State.PARKED, State.ARCHIVED, State.PRESUMED_RESOLVED)
ARCHIVES = (State.OPEN, State.PARKED)
DISCARDS = (State.OPEN, State.PARKED, State.ARCHIVED)
Item = RedriveItem.State
SETTLED: dict[str, str] = {
    State.PUBLISHED: "counts as sent",
    State.QUEUED: "waits to be sent again",
    State.OPEN: "is open again",
}
"""Describes the state of a message after its uncertain delivery was resolved by hand."""


@transaction.atomic
def park(source: DeadLetterSource, keys: Iterable[int], *, why: str, by: Person) -> int:
    """Set open messages aside until they are reopened. Return how many were parked."""
    return _moved(source, keys, PARKS, State.PARKED, "letter.parked", why=why, by=by)


@transaction.atomic
def reopen(source: DeadLetterSource, keys: Iterable[int], *, why: str, by: Person) -> int:
    """Reopen parked, archived and presumably resolved messages whose content is stored. Return how many."""
    permissions.require_letter_editor(by)
    keys = set(keys)
    locks.lock_integration(source.integration_id)
    presumed = DeadLetter.objects.filter(source=source, pk__in=keys, state=State.PRESUMED_RESOLVED).order_by("pk")
    presumed_keys = set(presumed.select_for_update(no_key=True).values_list("pk", flat=True))
    deleted = presumed_keys - set(Payload.objects.filter(letter__in=presumed_keys).values_list("letter", flat=True))
    if deleted and deleted == keys:
        raise Conflict("The content was deleted when its retention period ended.", "There is nothing to send again.")
    keys -= deleted
    return _moved(source, keys, REOPENS, State.OPEN, "letter.reopened", why=why, by=by)


@transaction.atomic
def archive(source: DeadLetterSource, keys: Iterable[int], *, why: str, by: Person) -> int:
    """Close messages that need no further action. They can be reopened while their payload is kept. Return how many
    were archived.
    """
    return _moved(source, keys, ARCHIVES, State.ARCHIVED, "letter.archived", why=why, by=by)


@transaction.atomic
def discard(source: DeadLetterSource, keys: Iterable[int], *, why: str, by: Person, among: int = 0) -> int:
    """Discard messages and permanently delete their content. Return how many were discarded.

    Where two users are needed, one archives the messages and another discards them. `among` is the total number of
    messages if they are discarded in several batches.
    """
    keys = set(keys)
    permissions.require_letter_editor(by)
    # Hold the lock until the end, so that no message is reopened between the check and the discard.
    locks.lock_integration(source.integration_id)
    if because := needs_second(source, max(among, len(keys)), by=by):
        mine = DeadLetter.objects.filter(source=source, pk__in=keys).exclude(state=State.ARCHIVED)
        own = DeadLetter.objects.filter(source=source, pk__in=keys, state=State.ARCHIVED, moved_by=by)
        if mine.exists() or own.exists():
            raise Conflict(
                f"Discarding these messages requires two people: {because}.",
                "Archive them first. Then someone else can discard them.",
            )
    moved = _moved(source, keys, DISCARDS, State.DISCARDED, "letter.discarded", why=why, by=by)
    gone = DeadLetter.objects.filter(source=source, pk__in=keys, state=State.DISCARDED)
    payloads.forget(gone.values_list("pk", flat=True))
    return moved


def needs_second(source: DeadLetterSource, count: int, *, by: Person) -> str:
    """Return why this user may not discard so many messages of the source alone, or "" if they may."""
    if source.integration.is_critical:
        return f"{source.integration.name} is critical"
    if count > MANY:
        return f"there are more than {MANY}"
    if count + _discarded_alone(source, by) > MANY:
        return f"with those that {by.name} discarded alone in the last 24 hours, there are more than {MANY}"
    return ""


def _discarded_alone(source: DeadLetterSource, by: Person) -> int:
    """Count the messages of this source the user discarded in the last day and no other user had archived before."""
    since = timezone.now() - A_DAY
    gone = DeadLetter.objects.filter(source=source, state=State.DISCARDED, moved_by=by, moved_at__gt=since)
    before = LetterMove.objects.filter(letter=OuterRef("pk"), version=OuterRef("version") - 1)
    return gone.exclude(Exists(before.filter(became=State.ARCHIVED).exclude(by=by))).order_by()[: MANY + 1].count()


@transaction.atomic
def settle_uncertain(letter: DeadLetter, *, arrived: bool, why: str, by: Person) -> DeadLetter:
    """Record whether a message with uncertain delivery arrived.

    If it did not arrive, the message is queued again in its redrive, or reopened if the redrive has ended.
    """
    why = _reason(why, by)
    locks.lock_integration(letter.source.integration_id)
    of_letter = RedriveJob.objects.under_way().filter(items__letter=letter, items__state=Item.UNCERTAIN)
    job = of_letter.select_for_update(no_key=True, of=("self",)).first()
    held = DeadLetter.objects.select_for_update().get(pk=letter.pk)
    if held.state != State.UNCERTAIN:
        raise Conflict(
            f"It is {held.get_state_display().lower()}.",
            "Only messages with uncertain delivery can be marked as delivered or not delivered.",
        )
    now = timezone.now()
    became = Item.SENT if arrived else Item.WAITING if job else Item.REFUSED
    RedriveItem.objects.filter(letter=held, state=Item.UNCERTAIN).update(
        state=became, note=f"{by.name}: {why}"[:500], settled_at=None if became == Item.WAITING else now
    )
    ledger.move(held, State.PUBLISHED if arrived else State.OPEN, by=by, why=why, at=now)
    if job and not arrived:
        ledger.move(held, State.QUEUED, by=by, why=f"Redrive {job.pk}", at=now)
    _tell("letter.settled", held.source, [held.pk], by=by, why=why, arrived=arrived)
    return held


@transaction.atomic
def assign(source: DeadLetterSource, keys: Iterable[int], *, to: Person | None, by: Person) -> int:
    """Assign messages to a user, or to nobody. Return how many were assigned."""
    permissions.require_letter_editor(by)
    if to is not None and not to.is_active:
        raise Conflict(f"{to.name}'s account is disabled.", "Choose someone else.")
    locks.lock_integration(source.integration_id)
    found = DeadLetter.objects.filter(source=source, pk__in=set(keys))
    told = sorted(found.values_list("pk", flat=True))
    found.update(assignee=to)
    _tell("letter.assigned", source, told, by=by, to=to.username if to else None)
    return len(told)


@transaction.atomic
def note(letter: DeadLetter, *, text: str, by: Person) -> LetterNote:
    """Add a note to a message."""
    permissions.require_letter_editor(by)
    reading = Validator()
    text = reading.clean_text("text", text, max_length=MAX_NOTE_LENGTH)
    reading.done()
    locks.lock_integration(letter.source.integration_id)
    noted = LetterNote.objects.create(letter=letter, by=by, at=timezone.now(), text=text)
    # A note may quote hidden values, and the audit log is never deleted: log only the note's hash.
    told = {"letter": letter.pk, "note": noted.pk, "sha256": payloads.sha256(text.encode())}
    _tell_of(letter, "letter.noted", told, by=by)
    return noted


def shown(letter: DeadLetter, *, by: Person) -> Shown:
    """Return the content of the message, without the values its source hides."""
    permissions.require_message_reader(by, letter.source_id)
    try:
        return masking.shown(payloads.opened(letter), letter.source.masked)
    except Conflict as gone:
        return Shown(gone.message, "gone")


@transaction.atomic
def reveal(letter: DeadLetter, path: str, *, reason: str, by: Person) -> str:
    """Return one hidden value in clear text. The user and the reason are logged first, without the value."""
    reason = _revealing(reason, by)
    opened = payloads.opened(letter)
    hidden = masking.shown(opened, letter.source.masked).hidden
    # Browsers normalize line breaks, so the submitted path may differ from the header's name.
    found = (
        [path]
        if path in hidden
        else [each for each in hidden if normalize_like_browser(each) == normalize_like_browser(path)]
    )
    value = masking.value_at(opened, found[0]) if len(found) == 1 else None
    if value is None:
        raise Conflict("Nothing is hidden there.", "Choose one of the hidden values.")
    told = {"letter": letter.pk, "path": truncate(found[0], MAX_PATH_LENGTH), "reason": reason}
    if len(found[0]) > MAX_PATH_LENGTH:
        told["path_sha256"] = payloads.sha256(found[0].encode(errors="replace"))
    _tell_of(letter, "letter.revealed", told, by=by)
    return value


@transaction.atomic
def download(letter: DeadLetter, *, reason: str, by: Person) -> bytes:
    """Return the original body, including hidden values. The user and the reason are logged first."""
    return _downloaded(letter, _revealing(reason, by), by=by)


def _downloaded(letter: DeadLetter, reason: str, *, by: Person) -> bytes:
    body = payloads.opened(letter).body
    told = {"letter": letter.pk, "reason": reason, "sha256": payloads.sha256(body), "size": len(body)}
    _tell_of(letter, "letter.downloaded", told, by=by)
    return body


@transaction.atomic
def raw(letter: DeadLetter, *, by: Person) -> bytes:
    """Return the original body, if the source hides nothing. The user is logged first."""
    permissions.require_message_reader(by, letter.source_id)
    if not letter.source.masked:
        return _downloaded(letter, "", by=by)
    if permissions.may_reveal(by):
        raise Conflict("Values of these messages are hidden.", "Download it from its page, with a reason.")
    raise NotAllowed("Values of these messages are hidden.", "Ask the person on call.")


def _revealing(reason: str, by: Person) -> str:
    permissions.require_revealer(by)
    reading = Validator()
    reason = reading.line("reason", reason, max_length=MAX_REMARK_LENGTH)
    reading.done()
    return reason


def _tell_of(letter: DeadLetter, kind: str, told: dict[str, Any], *, by: Person) -> None:
    about = f"{subject(letter.source)}/letter/{letter.pk}"
    events.record(kind, by=by, integration=letter.source.integration, subject=about, data=told)


def _moved(
    source: DeadLetterSource,
    keys: Iterable[int],
    was: tuple[str, ...],
    to: str,
    kind: str,
    *,
    why: str,
    by: Person,
) -> int:
    why = _reason(why, by)
    locks.lock_integration(source.integration_id)
    found = DeadLetter.objects.filter(source=source, pk__in=set(keys)).order_by("pk")
    held = dict(found.filter(state__in=was).select_for_update().values_list("pk", "state"))
    if not held:
        raise Conflict(f"None of them is {' or '.join(State(each).label.lower() for each in was)}.", "Reload the page.")
    now = timezone.now()
    for state in was:
        ledger.move_all([key for key, each in held.items() if each == state], state, to, by=by, why=why, at=now)
    _tell(kind, source, sorted(held), by=by, why=why)
    return len(held)


def _reason(why: str, by: Person) -> str:
    permissions.require_letter_editor(by)
    reading = Validator()
    why = reading.line("why", why, max_length=MAX_REMARK_LENGTH)
    reading.done()
    return why


def _tell(kind: str, source: DeadLetterSource, keys: list[int], *, by: Person, **more: object) -> None:
    data = {"source": source.place, "topic": source.topic, "letters": keys[:MAX_TOLD], "count": len(keys), **more}
    events.record(kind, by=by, integration=source.integration, subject=subject(source), data=data)


def subject(source: DeadLetterSource) -> str:
    """Return the subject of audit events about this source."""
    return f"integration/{source.integration.slug}/{source.broker.environment.slug}/source/{source.pk}"
