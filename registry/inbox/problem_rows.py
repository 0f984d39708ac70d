"""The rows that are both in the inbox and in Problems."""

from collections.abc import Iterable, Iterator
from typing import Any

from registry.access import permissions
from registry.inbox.action_rows import DISCUSSION, DUE, LATE, NOW, Task
from registry.models import Override, Person
from registry.monitoring.outage_words import name_outage
from registry.monitoring.outages import Outage
from registry.monitoring.queue_states import QueueState
from registry.notifications.task_kinds import TaskKind
from registry.support.page_paths import build_path


def describe_outages(outages: Iterable[Outage]) -> Iterator[Task]:
    for outage in outages:
        figures = [
            f"{caller.consumer.name}: {caller.reading.sentence} {caller.reading.period}." for caller in outage.callers
        ]
        yield Task(
            NOW,
            outage.since,
            "failures began",
            "error",
            name_outage(outage),
            outage.environment.name,
            " ".join([*outage.causes, *figures]),
            build_path("integration", outage.callers[0].integration.slug, environment=outage.environment.slug),
            "Show",
            kind=TaskKind.OUTAGE,
            subject_id=f"{outage.environment.pk}/{outage.group}",
        )


def describe_dead_letters(queues: Iterable[tuple[Any, QueueState]]) -> Iterator[Task]:
    for source, state in queues:
        moment, moment_word = source.since, "oldest collected" if source.is_since_collection else "oldest"
        if moment is None:
            moment, moment_word = state.read_at or source.created_at, "read" if state.read_at else "added"
        yield Task(
            LATE,
            moment,
            moment_word,
            "warning",
            f"Dead letters of {source.owner.name}",
            source.broker.environment.name,
            state.describe(),
            state.path,
            "Investigate",
            integration_slug=source.integration.slug if source.integration else "",
            kind=TaskKind.DEAD_LETTERS,
            # A redrive sends its own mails, and a worker that starts again finds every queue unread.
            is_mailed=source.since is not None,
        )


def describe_overrides(overrides: Iterable[Override], by: Person) -> Iterator[Task]:
    # The right is asked once for the user's own overrides, and once for those of others.
    may_review: dict[bool, bool] = {}
    for override in overrides:
        has_ended = override.ended_at is not None
        is_own = vars(override)["is_own"]
        if has_ended and is_own not in may_review:
            may_review[is_own] = permissions.may_review_override(by, override)
        yield Task(
            DISCUSSION if has_ended else DUE,
            override.ended_at or override.expires_at,
            "ended" if has_ended else "ends",
            "warning",
            f"Override of {override.integration.name}",
            override.environment.name,
            f"{override.begun_by.name}: {override.reason}",
            build_path("override", override.integration.slug, override.pk),
            "Review" if has_ended and may_review[is_own] else "Show",
            kind=TaskKind.REVIEW_OVERRIDE,
        )
