"""Finds the queues for a person's inbox."""

from collections.abc import Iterator
from typing import Any

from django.db.models import Exists, F, OuterRef, Q, Subquery
from django.utils import timezone

from registry.models import DeadLetter, DeadLetterSource, Membership, Person
from registry.models.dead_letters.letters import select_open_since
from registry.models.monitoring.owners import OWNERS
from registry.models.sql import build_condition
from registry.monitoring import queue_states
from registry.monitoring.queue_counts import MAY_NEED_ATTENTION
from registry.monitoring.queue_states import QueueState
from registry.monitoring.server_readings import QUEUE_READING_LASTS
from registry.support.shortening import shorten

MAX_SOURCES = 200
"""A cheap query chooses up to so many candidates. Their exact states are then counted a few at a time."""
COUNTED_AT_ONCE = 10
_IS_OWNER = f"""EXISTS (
    SELECT FROM {OWNERS} WHERE (integration_id, environment_id) = ({{}}, {{}}) AND team_slug IN {{}})"""
"""Whether an integration, in an environment, has one of some teams among its owners.

OWNERS is a subquery with a row for each team that owns a part of an integration there. `build_condition` fills each {}
with its next argument.
"""
_IS_CANDIDATE = f"""{{}} IN (
    SELECT source.id FROM registry_deadlettersource source JOIN registry_broker broker ON broker.id = source.broker_id
    WHERE source.open_since IS NOT NULL
        OR source.mode <> 'counts' AND source.is_active AND broker.is_active AND {MAY_NEED_ATTENTION})"""  # noqa: S608
"""Whether a source has undecided messages, or is read and may have a problem.

MAY_NEED_ATTENTION tests the row `source` for signs such as an error, a backlog or a stuck redrive. It brings a second
{}: the time since which the source should have been read.
"""


def iter_urgent(by: Person, *, only_own: bool) -> Iterator[tuple[Any, QueueState]]:
    """Yield the sources that need a person or aren't read, those of the user's teams and the longest waiting first.

    Each source has `since`, the time at which its oldest undecided message failed, or None. Only as many queues are
    counted as the caller asks for.
    """
    candidates = _list_candidates(by, only_own=only_own)
    for start in range(0, len(candidates), COUNTED_AT_ONCE):
        sources = candidates[start : start + COUNTED_AT_ONCE]
        states = queue_states.load_all(source.pk for source in sources)
        for source in sources:
            state = states[source.pk]
            if state.needs_attention or state.is_overdue:
                yield source, state


def _list_candidates(by: Person, *, only_own: bool) -> list[Any]:
    is_candidate = build_condition(_IS_CANDIDATE, "pk", timezone.now() - QUEUE_READING_LASTS)
    oldest_first = DeadLetterSource.objects.filter(is_candidate).order_by("open_since", "pk")
    # Evaluated separately: in a join, PostgreSQL might read all sources before it applies the limit.
    keys = shorten(oldest_first.values_list("pk", flat=True), MAX_SOURCES, "sources of dead letters")
    if not keys:
        return []
    teams = Membership.objects.filter(person=by).values("team__slug")
    is_of_team = Exists(teams.filter(team=OuterRef("team")))
    is_owner = build_condition(_IS_OWNER, "integration", "broker__environment", Subquery(teams))
    sources: Any = DeadLetterSource.objects.select_related("integration", "team", "broker__environment")
    sources = sources.filter(pk__in=keys).annotate(since=select_open_since(), is_mine=is_owner | is_of_team)
    sources = sources.filter(Q(since__isnull=False) | ~Q(mode=DeadLetterSource.Mode.COUNTS))
    if only_own:
        sources = sources.filter(is_mine=True)
    oldest = DeadLetter.objects.filter(source=OuterRef("pk"), died_at=OuterRef("since"))
    # A message that doesn't say when it failed may have the time of its collection instead.
    sources = sources.annotate(is_since_collection=Exists(oldest.filter(harvested_at=F("died_at"))))
    owner_fields = ("integration__name", "integration__slug", "team__name", "team__slug")
    sources = sources.only("place", "created_at", *owner_fields, "broker__environment__name")
    return list(sources.order_by("-is_mine", "since", "pk"))
