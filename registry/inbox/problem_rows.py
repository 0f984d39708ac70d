"""The rows that are both in the inbox and in Problems."""

from collections.abc import Iterable, Iterator
from typing import Any

from django.template.defaultfilters import pluralize

from registry.access import permissions
from registry.dead_letters import waiting_sources
from registry.inbox.action_rows import DISCUSSION, DUE, LATE, NOW, Task, TaskKind
from registry.models import Override, Person
from registry.services.monitoring.outage_words import name_outage
from registry.services.monitoring.outages import Outage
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


def describe_dead_letters(sources: Iterable[Any]) -> Iterator[Task]:
    for source in sources:
        counts = []
        if source.opened or not source.duplicates:
            counts.append(f"{_format_capped(source.opened)} open")
        if source.duplicates:
            counts.append(f"{_format_capped(source.duplicates)} possible duplicate{pluralize(source.duplicates)}")
        yield Task(
            LATE,
            source.since,
            "oldest collected" if source.is_since_collection else "oldest",
            "warning",
            f"Dead letters of {source.owner.name}",
            source.broker.environment.name,
            f"{' and '.join(counts).capitalize()} in {source.place}",
            build_path("source", source.pk),
            "Investigate",
            integration_slug=source.integration.slug if source.integration else "",
            kind=TaskKind.DEAD_LETTERS,
        )


def _format_capped(count: int) -> str:
    return f"more than {waiting_sources.MAX_COUNT:,}" if count > waiting_sources.MAX_COUNT else f"{count:,}"


def describe_overrides(overrides: Iterable[Override], by: Person) -> Iterator[Task]:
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
