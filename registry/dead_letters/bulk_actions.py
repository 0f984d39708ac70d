"""Applies an action to all messages that match a filter: shows its effect first, then runs it in batches.

Each batch is one transaction with its own event, so that collecting and redriving only wait for one batch.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Self

from django.core import signing
from django.db.models import Q, QuerySet
from django.utils import timezone

from registry.access import permissions
from registry.dead_letters import actions, duplicates, reasons, second_person
from registry.models import DeadLetter, DeadLetterSource, Person
from registry.models.dead_letters.letters import DeadLetterQuerySet
from registry.support.errors import Conflict

MAX_AT_ONCE = 10_000
"""The maximum number of messages one bulk action changes, which takes a few seconds."""
BATCH = 1_000
SALT = "bulk-action"
State = DeadLetter.State
ActionFunction = Callable[["BulkPreview", list[int], str, Person], int]


@dataclass(frozen=True, slots=True)
class BulkAction:
    """A bulk action: the states it applies to, and the function that runs it."""

    takes: tuple[State, ...]
    do: ActionFunction
    needs_reason: bool = True


@dataclass(frozen=True, slots=True)
class Confirmation:
    """What the user saw before they confirmed an action. The action applies to nothing else, even if it is confirmed
    twice.
    """

    versions: Mapping[int, int]
    """The version of each message, by its key."""
    shown_at: datetime

    @property
    def count(self) -> int:
        return len(self.versions)

    def encode(self) -> str:
        return signing.dumps([list(self.versions.items()), self.shown_at.isoformat()], salt=SALT, compress=True)

    @classmethod
    def decode(cls, text: str) -> Self:
        """A text that no page has shown confirms nothing."""
        try:
            versions, shown_at = signing.loads(text, salt=SALT)
        except signing.BadSignature:
            return cls({}, timezone.now())
        return cls(dict(versions), datetime.fromisoformat(shown_at))


@dataclass(frozen=True, slots=True)
class BulkPreview:
    """The effect an action would have. A count above MAX_AT_ONCE means "more than that"."""

    source: DeadLetterSource
    act: str
    letters: DeadLetterQuerySet
    """The messages the action would change, unordered."""
    states: Mapping[State, int]
    """The number of matching messages in each state the action applies to."""
    others: int
    """The number of matching messages in other states."""
    eligible_count: int
    count: int
    """The number of messages the action would change."""
    seen: Confirmation
    second_because: str = ""
    """Why a second user is needed; "" if none is."""

    @property
    def fits_one_run(self) -> bool:
        """Whether one run changes all matching messages."""
        return self.count <= MAX_AT_ONCE


@dataclass(frozen=True, slots=True)
class BulkOutcome:
    done: int
    error: Conflict | None = None


BULK_ACTIONS: Mapping[str, BulkAction] = {
    "archive": BulkAction(
        actions.ARCHIVABLE,
        lambda preview, keys, reason, by: actions.archive(preview.source, keys, reason=reason, by=by),
    ),
    "reopen": BulkAction(
        actions.REOPENABLE, lambda preview, keys, reason, by: actions.reopen(preview.source, keys, reason=reason, by=by)
    ),
    "take": BulkAction(
        (State.OPEN, State.PARKED, State.UNCERTAIN),
        lambda preview, keys, reason, by: actions.assign(preview.source, keys, to=by, by=by),
        needs_reason=False,
    ),
    "discard": BulkAction(
        actions.DISCARDABLE,
        lambda preview, keys, reason, by: actions.discard(
            preview.source, keys, reason=reason, by=by, batch_total=preview.eligible_count
        ),
    ),
}


def build_preview(source: DeadLetterSource, rows: DeadLetterQuerySet, action: str, *, by: Person) -> BulkPreview:
    """Return the effect this action would have on these messages, without changing anything."""
    permissions.require_letter_editor(by)
    from_states = BULK_ACTIONS[action].takes
    rows = rows.order_by()
    is_eligible = Q(state__in=from_states)
    if action == "discard":
        is_eligible &= duplicates.build_discardable_condition()
    elif action == "reopen":
        is_eligible &= Q(twin_id=None)
    eligible = rows.filter(is_eligible)
    eligible_count = _count_capped(eligible)
    second_because = (
        second_person.explain_for_discard(source, eligible_count, by=by)
        if action == "discard" and eligible_count
        else ""
    )
    if second_because:
        letters = eligible.of_state(State.ARCHIVED).exclude(moved_by=by)
    elif action == "reopen":
        letters = eligible.filter(payload__isnull=False)
    else:
        letters = eligible.exclude(assignee=by) if action == "take" else eligible
    count = _count_capped(letters)
    return BulkPreview(
        source=source,
        act=action,
        letters=letters,
        states={
            state: state_count for state in from_states if (state_count := _count_capped(eligible.of_state(state)))
        },
        others=_count_capped(rows.exclude(is_eligible).exclude(state=State.RETURNED)),
        eligible_count=eligible_count,
        count=count,
        second_because=second_because,
        seen=Confirmation(dict(_select_versions(letters)[:MAX_AT_ONCE]), timezone.now()),
    )


def apply(preview: BulkPreview, confirmation: Confirmation, *, reason: str, by: Person) -> BulkOutcome:
    """Apply the action to the messages the user saw, except those that have changed since."""
    letters = preview.letters.filter(pk__in=confirmation.versions)
    # These changes keep the version, but show that someone is working on the message.
    for changed_at in ("edits__at", "notes__at", "assigned_at"):
        letters = letters.exclude(**{f"{changed_at}__gt": confirmation.shown_at})
    keys = [key for key, version in _select_versions(letters) if version == confirmation.versions[key]]
    if not keys:
        raise Conflict("None of the selected messages can be changed this way.", "Reload the page.")
    if BULK_ACTIONS[preview.act].needs_reason and len(keys) > BATCH:
        # The reason of the first batch may quote a message of the last.
        reasons.store(preview.source, reasons.clean("why", reason, required=True), keys)
    run = BULK_ACTIONS[preview.act].do
    count = 0
    for start in range(0, len(keys), BATCH):
        try:
            count += run(preview, keys[start : start + BATCH], reason, by)
        except Conflict as error:
            if not count:
                raise
            return BulkOutcome(count, error)
    return BulkOutcome(count)


def _select_versions(rows: DeadLetterQuerySet) -> QuerySet[DeadLetter, tuple[int, int]]:
    """Return the keys and versions in the order of the message list, which its indexes support."""
    return rows.order_by("-died_at", "-pk").values_list("pk", "version")


def _count_capped(rows: DeadLetterQuerySet) -> int:
    return rows[: MAX_AT_ONCE + 1].count()
