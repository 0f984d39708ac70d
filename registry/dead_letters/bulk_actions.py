"""Applies an action to all messages that match a filter: shows its effect first, then runs it in batches.

Each batch is one transaction with its own event, so that collecting and redriving only wait for one batch.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass

from django.db.models import Max, Q, QuerySet

from registry import permissions
from registry.dead_letters import actions
from registry.errors import Conflict
from registry.models import DeadLetter, DeadLetterSource, Person
from registry.models.letters import DeadLetterQuerySet

MAX_AT_ONCE = 10_000
"""The maximum number of messages one bulk action changes, which takes a few seconds."""
BATCH = 1_000
State = DeadLetter.State
Do = Callable[["Sweep", list[int], str, Person], int]


@dataclass(frozen=True, slots=True)
class Act:
    """A bulk action: the states it applies to, and the function that runs it."""

    takes: tuple[State, ...]
    do: Do
    needs_reason: bool = True


@dataclass(frozen=True, slots=True)
class Seen:
    """What the user saw before they confirmed an action. The action applies to nothing else, even if it is confirmed
    twice.
    """

    count: int
    newest: int
    """The newest message at that time. Messages collected later aren't changed."""
    last: int = 0
    """The last message, in their order, that the action applies to in one run; 0 if it applies to all."""


@dataclass(frozen=True, slots=True)
class Sweep:
    """The effect an action would have. A count above MAX_AT_ONCE means "more than that"."""

    source: DeadLetterSource
    act: str
    found: DeadLetterQuerySet
    """The messages the action would change, unordered."""
    states: Mapping[State, int]
    """The number of matching messages in each state the action applies to."""
    others: int
    """The number of matching messages in other states."""
    fitting: int
    count: int
    """The number of messages the action would change."""
    seen: Seen
    second_because: str = ""
    """Why a second user is needed; "" if none is."""

    @property
    def is_whole(self) -> bool:
        """Whether one run changes all matching messages."""
        return self.count <= MAX_AT_ONCE


@dataclass(frozen=True, slots=True)
class Swept:
    """The result of a bulk action."""

    done: int
    stopped: Conflict | None = None


ACTS: Mapping[str, Act] = {
    "archive": Act(actions.ARCHIVES, lambda sweep, keys, why, by: actions.archive(sweep.source, keys, why=why, by=by)),
    "park": Act(actions.PARKS, lambda sweep, keys, why, by: actions.park(sweep.source, keys, why=why, by=by)),
    "reopen": Act(actions.REOPENS, lambda sweep, keys, why, by: actions.reopen(sweep.source, keys, why=why, by=by)),
    "take": Act(
        (State.OPEN, State.PARKED, State.UNCERTAIN),
        lambda sweep, keys, why, by: actions.assign(sweep.source, keys, to=by, by=by),
        needs_reason=False,
    ),
    "discard": Act(
        actions.DISCARDS,
        lambda sweep, keys, why, by: actions.discard(sweep.source, keys, why=why, by=by, among=sweep.fitting),
    ),
}


def look(source: DeadLetterSource, rows: DeadLetterQuerySet, act: str, *, by: Person) -> Sweep:
    """Return the effect this action would have on these messages, without changing anything."""
    permissions.require_letter_editor(by)
    takes = ACTS[act].takes
    rows = rows.order_by()
    fit = rows.of_state(*takes)
    fitting = _counted(fit)
    second_because = actions.needs_second(source, fitting, by=by) if act == "discard" and fitting else ""
    if second_because:
        found = fit.of_state(State.ARCHIVED).exclude(moved_by=by)
    elif act == "reopen":
        found = fit.filter(payload__isnull=False)
    else:
        found = fit.exclude(assignee=by) if act == "take" else fit
    count = _counted(found)
    return Sweep(
        source=source,
        act=act,
        found=found,
        states={state: held for state in takes if (held := _counted(rows.of_state(state)))},
        others=_counted(rows.exclude(state__in=takes)),
        fitting=fitting,
        count=count,
        second_because=second_because,
        seen=Seen(
            count=min(count, MAX_AT_ONCE),
            newest=DeadLetter.objects.aggregate(newest=Max("pk"))["newest"] or 0,
            last=_keys(found)[MAX_AT_ONCE - 1 : MAX_AT_ONCE].first() or 0 if count > MAX_AT_ONCE else 0,
        ),
    )


def sweep(planned: Sweep, seen: Seen, *, why: str, by: Person) -> Swept:
    """Apply the action to the messages the user saw. Messages whose state has changed since are skipped."""
    found = planned.found.filter(pk__lte=seen.newest)
    if last := DeadLetter.objects.filter(pk=seen.last, source=planned.source).first():
        found = found.filter(Q(died_at__gt=last.died_at) | Q(died_at=last.died_at, pk__gte=last.pk))
    keys = list(_keys(found)[: min(max(seen.count, 0), MAX_AT_ONCE)])
    if not keys:
        raise Conflict("None of the selected messages can be changed this way.", "Reload the page.")
    do, done = ACTS[planned.act].do, 0
    for start in range(0, len(keys), BATCH):
        try:
            done += do(planned, keys[start : start + BATCH], why, by)
        except Conflict as stopped:
            if not done:
                raise
            return Swept(done, stopped)
    return Swept(done)


def _keys(rows: DeadLetterQuerySet) -> "QuerySet[DeadLetter, int]":
    """Return the keys in the order of the message list, which its indexes support."""
    return rows.order_by("-died_at", "-pk").values_list("pk", flat=True)


def _counted(rows: DeadLetterQuerySet) -> int:
    return rows[: MAX_AT_ONCE + 1].count()
